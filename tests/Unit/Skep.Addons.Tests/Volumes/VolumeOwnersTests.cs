using Skep.Docker;
using Skep.Volumes;
using Xunit;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Volumes;

public sealed class VolumeOwnersTests
{
    /// <param name="uses">Each is a project, with :ro and :external where they apply.</param>
    [Theory]
    [InlineData("own idx:ro:external", null, "own")]
    [InlineData("own idx:external", "idx", "own")]
    [InlineData("own:ro idx", null, "own")]
    [InlineData("idx:ro:external", "own", "own")]
    [InlineData("idx:ro", "own", "own")]
    [InlineData("idx:ro:external", null, null)]
    [InlineData("idx:ro", null, null)]
    [InlineData("idx:external", "own", null)]
    [InlineData("idx:external", null, "idx")]
    [InlineData("renamed", "own", "renamed")]
    [InlineData("renamed idx", "renamed", "renamed")]
    [InlineData("one two", null, null)]
    [InlineData("one:external two:external", null, null)]
    [InlineData("one:external two", null, "two")]
    [InlineData("", "own", "own")]
    public void A_volume_has_at_most_one_owner(string uses, string? remembered, string? owner)
    {
        var services = uses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(use => ServiceOf(use, "own_data")).ToList();
        var former = remembered is null ? null : new Dictionary<string, string> { ["own_data"] = remembered };
        Assert.Equal(owner, new VolumeOwners(services, former).Of("own_data"));
        Assert.Equal(owner, new VolumeOwners([.. Enumerable.Reverse(services)], former).Of("own_data"));
    }

    [Fact]
    public void A_volume_of_a_namespace_belongs_to_the_project_that_it_is_named_after()
    {
        const string Volume = "ns.team.own_data";
        Assert.Equal("own@team", new VolumeOwners([ServiceOf("idx@team", Volume), ServiceOf("own@team", Volume)]).Of(Volume));
    }

    private static Types.Service ServiceOf(string use, string volume)
    {
        var words = use.Split(':');
        Dictionary<string, string> labels = new() { [DockerLabels.Stack] = words[0] };
        var mount = VolumeUse.Plain(volume);
        (mount.ReadOnly, mount.VolumeOptions) = (words.Contains("ro"), words.Contains("external") ? null : new() { Labels = labels });
        return new()
        { Spec = new() { Name = words[0], Labels = labels, TaskTemplate = new() { ContainerSpec = new() { Mounts = [mount] } } } };
    }
}
