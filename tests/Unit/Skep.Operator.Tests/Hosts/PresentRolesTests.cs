using Skep.Client;
using Skep.Hosts;
using Skep.Operations.Clusters;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>skep up without a cluster.yaml. A letter is a host: m for a manager, w for a worker, and a dot for a bare one.</summary>
public sealed class PresentRolesTests
{
    [Theory]
    [InlineData("....", "mmmw")]
    [InlineData("mww", "mww")]
    [InlineData("wwwm", "wwwm")]
    [InlineData("mw.", "mww")]
    [InlineData("m...", "mmmw")]
    [InlineData("...m", "mmwm")]
    [InlineData(".mmmmm", "wmmmmm")]
    public void Members_keep_their_roles(string present, string wanted)
    {
        var targets = present.Select((_, index) => SshTarget.Parse($"h{index}")).ToList();
        var facts = targets.Zip(present).ToDictionary(host => host.First, host => new HostFacts
        {
            Engine = host.Second == '.' ? SwarmPart.None : new("active", "id", IsManager: false, ""),
            Skepd = host.Second == 'm' ? new("active", "id", IsManager: true, "cluster") : SwarmPart.None,
        });
        var hosts = PresentRoles.Keep(UpOperation.Roles(present: null, targets, wanted: null), facts);
        Assert.Equal(wanted, string.Concat(hosts.Select(host => host.Role == HostRole.Manager ? 'm' : 'w')));
    }
}
