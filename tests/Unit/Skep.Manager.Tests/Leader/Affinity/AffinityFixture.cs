using Google.Protobuf;
using Skep.Api.Swarm;
using Skep.Api.Swarm.View;
using Skep.Docker;
using Skep.Leader.Rebalancing;
using Skep.Manager;
using Skep.UnitTests.Leader.Automation;
using Skep.UnitTests.Leader.Namespaces;

namespace Skep.UnitTests.Leader.Affinity;

/// <summary>The nodes a1 and a2 in site a, b1 and b2 in site b, and one overlay network.</summary>
public abstract class AffinityFixture
{
    protected AffinityFixture()
    {
        foreach (var id in (string[])["a1", "a2", "b1", "b2"])
            Cluster.AddNode(id, node => node.Spec.Annotations.Labels["site"] = id[..1]);
        Network = Cluster.CreateNetwork("inside");
    }

    protected LoopHarness Cluster { get; } = new(ManagerRules.Create);

    protected string Network { get; }

    protected static Action<Wire.ServiceSpec> On(string node) => spec => spec.Task.Placement = new() { Constraints = { $"node.id=={node}" } };

    protected static void HasData(Wire.ServiceSpec spec) =>
        spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = spec.Annotations.Name, Target = "/data" });

    protected void Attached(Wire.ServiceSpec spec) => spec.Task.Networks.Add(new Wire.NetworkAttachmentConfig { Target = Network });

    /// <param name="labels">Like a=1;b=2. Those without a dot are affinity labels.</param>
    protected string Start(string name, ulong replicas, string labels = "", params Action<Wire.ServiceSpec>[] changes)
    {
        var spec = Specs.Replicated(name, replicas, spec => Array.ForEach(changes, change => change(spec)));
        foreach (var label in labels.Split(';', StringSplitOptions.RemoveEmptyEntries))
            spec.Labelled(label.Split('=')[0].Contains('.', StringComparison.Ordinal) ? label : $"skep.affinity.{label}");
        var id = Cluster.CreateService(spec);
        Cluster.Settle();
        return id;
    }

    protected void Record(string volume, string node)
    {
        var record = new VolumeRecord(volume, "id", node, node);
        var spec = new Wire.ConfigSpec
        {
            Annotations = new() { Name = record.ConfigName, Labels = { record.ToLabels() } },
            Data = ByteString.CopyFrom(VolumeRecord.Content),
        };
        Cluster.Call<Wire.CreateConfigResponse>(new Wire.CreateConfigRequest { Spec = spec });
    }

    /// <summary>Plans and makes moves, and returns them.</summary>
    /// <param name="isAsked">False for the moves that the managers make by themselves.</param>
    protected IReadOnlyList<PlannedMove> Rebalance(bool isAsked = true)
    {
        var plan = RebalancePlan.Of(Cluster.State, Cluster.State.Services.Values, new Dictionary<string, Amount>(), _ => isAsked);
        foreach (var moves in plan.GroupBy(move => move.Task.ServiceId))
            Cluster.Call(new MoveTasks(Cluster.State.Services[moves.Key], [.. moves]));
        Cluster.Advance(TimeSpan.FromMinutes(2));
        return plan;
    }

    protected IReadOnlyList<Skep.View.Health.Problem> Why(string service) =>
        new StatePicture(Cluster.State.Clone(), SwarmStatus.Inactive, Cluster.Now).Why(service);
}
