using Skep.Docker;
using Skep.Hosts;
using Skep.Hosts.Replicas;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed partial class ClusterPlanTests
{
    [Theory]
    [InlineData("wireguard: true", true, "", "install DRBD's tools and the agent")]
    [InlineData("", true, "", "need a cluster with 'wireguard: true'")]
    [InlineData("wireguard: true", true, $"replicas.volumes=1\nreplicas.tag={WrapperTag}", "reinstall DRBD's tools")]
    [InlineData("wireguard: true", true, $"replicas.volumes=1\nreplicas.tag={WrapperTag}\nreplicas.running=true", "nothing")]
    [InlineData("wireguard: true", false, "replicas.volumes=1", "it has a copy of a replicated volume")]
    [InlineData("wireguard: true", false, "replicas.volumes=0", "remove the agent")]
    public void Only_hosts_that_opt_in_have_the_agent_for_replicated_volumes(string mesh, bool optsIn, string inspection, string change)
    {
        var text = $"{mesh}\nhosts: [{{ssh: m1, role: manager}}, {{ssh: w1, {ReplicaLabels.FileKey}: {(optsIn ? "true" : "false")}}}]";
        var spec = ClusterFile.Parse(text, "f", _ => null) with { SystemImage = OptedIn.SystemImage };
        var (seen, facts) = (Cluster(spec), HostFacts.Parse(new($"architecture=x86_64\n{inspection}\nmesh-self=198.18.0.2 1420")));
        var hosts = seen.Hosts.ToDictionary(host => host.Key, host => host.Key.Host == "w1" ? facts : host.Value);
        var changes = ReplicaHostPlan.Changes(spec, seen with { Hosts = hosts }, spec.Hosts).ToList();
        Assert.All(changes, one => Assert.Equal("w1", one.Host.Target.Host));
        Assert.Contains(change, changes.SingleOrDefault()?.Text ?? "nothing", StringComparison.Ordinal);
        Assert.Equal(optsIn && inspection.Length > 0, ReplicaHostPlan.LabelsOf(spec.Hosts[1], facts).ContainsValue("198.18.0.2"));
    }
}
