using Skep.Routes;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class NamesakesTests
{
    private const string Shared = "shared";

    private static readonly NetworkUse s_web = new("1", "wiki_web", "wiki", "wiki_default", ["web"]);
    private static readonly NetworkUse s_routedWeb = s_web with { Network = Shared, Aliases = [] };
    private static readonly NetworkUse s_api = new("2", "wiki_api", "wiki", "wiki_default", ["api"]);
    private static readonly NetworkUse s_standalone = new("3", "api", null, Shared, []);
    private static readonly NetworkUse s_stack = new("4", "shop_api", "shop", Shared, ["API"]);

    [Fact]
    public void A_service_or_alias_on_the_shared_network_is_reported()
    {
        Assert.StartsWith("In wiki_web, the name api may resolve to api instead of wiki_api",
            Assert.Single(Of(s_web, s_routedWeb, s_api, s_standalone)).Text, StringComparison.Ordinal);
        Assert.Contains("to shop_api instead", Assert.Single(Of(s_web, s_routedWeb, s_api, s_stack)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("wiki", true)]
    [InlineData("shop", false)]
    public void A_collision_comes_before_the_outage_of_its_own_application(string failing, bool isFirst)
    {
        Problem outage = new(Cause.RequestsFail, Severity.Critical, Subject.Service("9", "web"), "Requests fail.", Remedy.None);
        Condition bad = new("", "", Condition.Bad, "", At: null);
        var report = new HealthReport(
        [
            bad with { Application = failing, Causes = [outage] },
            bad with { Application = "wiki", Causes = [.. Of(s_web, s_routedWeb, s_api, s_standalone)] },
        ]);
        Assert.Equal(isFirst ? Cause.NameCollision : Cause.RequestsFail, report.Problems[0].Cause);
    }

    [Fact]
    public void Names_that_cannot_be_mixed_up_are_not()
    {
        Assert.Empty(Of(s_web, s_api, s_standalone));
        Assert.Empty(Of(s_web with { Search = ["wiki_default"] }, s_routedWeb, s_api, s_standalone));
        Assert.Empty(Of(s_web, s_routedWeb, s_api, s_api with { Network = Shared }));
        Assert.Empty(Of(s_web, s_routedWeb, s_api, s_stack with { Network = "shop_default" }));
    }

    [Fact]
    public void A_search_domain_does_not_help_on_the_same_network() => Assert.Contains("rename one",
        $"{Assert.Single(Of(s_routedWeb with { Search = [Shared] }, s_api with { Network = Shared }, s_stack)).Remedy}");

    [Fact]
    public void A_hostname_is_a_name_too() =>
        Assert.Single(Of(s_web, s_routedWeb, s_api, s_stack with { Aliases = [], Hostname = "api" }));

    private static IEnumerable<Problem> Of(params NetworkUse[] attachments) => Namesakes.Of(attachments);
}
