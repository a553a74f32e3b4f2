using Skep.Client;
using Skep.Hosts;
using Skep.Operations.Clusters;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>Which hosts skep up makes managers.</summary>
public sealed class UpRolesTests
{
    [Theory]
    [InlineData("", "a b c d", "mmmw")]
    [InlineData("", "a b", "mw")]
    // The first try had a mistyped host, or too few.
    [InlineData("a:m b:m", "a b c", "m")]
    [InlineData("a:m b:w", "a b c d", "mm")]
    // Hosts are added.
    [InlineData("a:m b:w", "c d", "ww")]
    [InlineData("a:m b:m c:m", "a b c d", "w")]
    public void The_first_three_unless_a_cluster_gets_more_hosts(string present, string targets, string roles)
    {
        var known = present.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(host => new HostSpec(SshTarget.Parse(host[..1]), host.EndsWith('m') ? HostRole.Manager : HostRole.Worker)).ToList();
        var added = UpOperation.Roles(known.Count == 0
            ? null
            : new ClusterSpec { Name = "swarm", Hosts = known }, targets.Split(' ').Select(SshTarget.Parse), wanted: null);
        Assert.Equal(roles, string.Concat(added.Select(host => host.Role == HostRole.Manager ? 'm' : 'w')));
    }
}
