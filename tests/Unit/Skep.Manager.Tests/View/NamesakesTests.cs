using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class NamesakesTests
{
    private const string Shared = "shared";

    private static readonly NetworkUse s_web = new("1", "wiki_web", "wiki", "wiki_default", ["web"], IsSearched: false);
    private static readonly NetworkUse s_routedWeb = s_web with { NetworkId = Shared, Aliases = [] };
    private static readonly NetworkUse s_api = new("2", "wiki_api", "wiki", "wiki_default", ["api"], IsSearched: false);
    private static readonly NetworkUse s_standalone = new("3", "api", null, Shared, [], IsSearched: false);
    private static readonly NetworkUse s_stack = new("4", "shop_api", "shop", Shared, ["API"], IsSearched: false);

    [Fact]
    public void A_service_or_alias_on_the_shared_network_is_reported()
    {
        Assert.StartsWith("In wiki_web, the name api may resolve to api instead of wiki_api",
            Assert.Single(Of(s_web, s_routedWeb, s_api, s_standalone)).Text, StringComparison.Ordinal);
        Assert.Contains("to shop_api instead", Assert.Single(Of(s_web, s_routedWeb, s_api, s_stack)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Names_that_cannot_be_mixed_up_are_not()
    {
        Assert.Empty(Of(s_web, s_api, s_standalone));
        Assert.Empty(Of(s_web with { IsSearched = true }, s_routedWeb, s_api, s_standalone));
        Assert.Empty(Of(s_web, s_routedWeb, s_api, s_api with { NetworkId = Shared }));
        Assert.Empty(Of(s_web, s_routedWeb, s_api, s_stack with { NetworkId = "shop_default" }));
    }

    private static IEnumerable<Problem> Of(params NetworkUse[] attachments) =>
        Namesakes.Of(attachments, new HashSet<string> { Shared });
}
