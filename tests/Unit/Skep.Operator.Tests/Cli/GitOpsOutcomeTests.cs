using Skep.Operations.GitOps;
using Xunit;
using static Skep.Wire.FollowedRepository;

namespace Skep.UnitTests.Cli;

public sealed class GitOpsOutcomeTests
{
    [Fact]
    public void The_status_line_has_the_warnings_but_not_the_notes_of_the_plan()
    {
        const string Stored = "shop_web updated; warning: PW is not set; note: services.web.image: cannot look up box:1";
        var followed = Of(new() { Name = $"{Prefix}shop", Labels = { [AddressLabel] = "", [StateLabel] = Deployed, [WhyLabel] = Stored } });
        Assert.EndsWith("deployed (shop_web updated; warning: PW is not set)", followed!.Describe(), StringComparison.Ordinal);
        Assert.Equal(Stored, followed.Outcome);
    }

    [Fact]
    public void Paths_are_relative_to_the_repository()
    {
        using var checkout = new Checkout(new("/srv/shop.git", "main", [], null, null, null));
        Assert.Equal("validating app/compose.yaml", checkout.WithoutFolder($"validating {checkout.Folder}/app/compose.yaml"));
    }
}
