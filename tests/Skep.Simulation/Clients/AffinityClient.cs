using Google.Protobuf;
using Skep.State;

namespace Skep.Simulation.Clients;

/// <summary>Creates and updates two services, of which one forbids the other's node.</summary>
internal sealed class AffinityClient(World world)
{
    private const int Number = 193;
    private const string Left = "left";
    private const string Right = "right";

    private readonly Random _random = world.NewRandom("affinity");

    /// <returns>Null for any other service.</returns>
    public static string? RivalOf(string service) => service switch { Left => Right, Right => Left, _ => null };

    /// <summary>Whether the service rightly waits, because its rival is on each node that takes tasks.</summary>
    public static bool MayWait(ClusterState state, Wire.Service service) =>
        RivalOf(service.Spec.Annotations.Name) is { } name && state.ServiceByName(name) is { } rival
        && state.Nodes.Values
            .Where(node => state.IsNodeFor(service.Spec.Annotations, node) && node.Spec.Availability == Wire.NodeSpec.Types.Availability.Active)
            .All(node => state.Tasks.OnNode(node.Id).Any(task => task.ServiceId == rival.Id && task.IsWanted));

    public Task RunAsync() => RandomRequests.RunAsync(world, Number, "affinity", _random, Next);

    private IMessage Next(ClusterState state)
    {
        var name = _random.Next(2) == 0 ? Left : Right;
        if (state.ServiceByName(name) is not { } service)
            return new Wire.CreateServiceRequest { Spec = NewService(name) };
        var spec = service.Spec.Clone();
        spec.Task.ForceUpdate++;
        return new Wire.UpdateServiceRequest { ServiceId = service.Id, ServiceVersion = service.Meta.Version, Spec = spec };
    }

    private Wire.ServiceSpec NewService(string name)
    {
        var spec = ServiceSpecs.New(name, 1, "", _random);
        spec.Task.Networks.Clear();
        (spec.Task.Resources, spec.Endpoint, spec.Replicated) = (null, new(), new() { Replicas = 2 });
        spec.Task.Restart.Condition = Wire.RestartPolicy.Types.RestartCondition.Any;
        if (name == Left)
            spec.Annotations.Labels["skep.affinity.forbid"] = Right;
        return spec;
    }
}
