using Google.Protobuf;
using Skep.State;
using Availability = Skep.Wire.NodeSpec.Types.Availability;

namespace Skep.Simulation.Clients;

/// <summary>Fills the cluster with a service of low priority, so that all others run only by evicting it.</summary>
internal sealed class PlacementClient(World world)
{
    private const int Number = 196;
    private const string Filler = "filler";
    private const string Shop = "shop";
    private const long FillerCpus = 1_000_000_000;

    private readonly Random _random = world.NewRandom("placement");

    /// <summary>Whether the service rightly waits, because no node has room for it.</summary>
    public static bool MayWait(ClusterState state, Wire.Service service) => service.Spec.Annotations.Name == Filler
        && state.Nodes.Values
            .Where(node => state.IsNodeFor(service.Spec.Annotations, node) && node.Spec.Availability == Availability.Active)
            .All(node => node.Description.Resources.NanoCpus - FillerCpus < state.Tasks.OnNode(node.Id)
                .Where(task => task is { IsWanted: true, IsTerminal: false })
                .Sum(task => task.Spec.Spec.Resources?.Reservations?.NanoCpus));

    public Task RunAsync() => RandomRequests.RunAsync(world, Number, "placement", _random, Next);

    /// <summary>
    /// Also turns packing on and off, and empties a node. With packing a global service may find its node full, so this is
    /// for runs that do not expect every service to run in the end.
    /// </summary>
    public IMessage NextWithPacking(ClusterState state)
    {
        var (choice, node) = (_random.Next(8), state.Nodes[world.Agents[1].NodeId]);
        if (choice == 0)
        {
            var spec = state.Cluster!.Spec.Clone();
            spec.Annotations.Labels["skep.packing"] = $"{_random.Next(4) > 0}";
            return new Wire.UpdateClusterRequest { ClusterId = state.Cluster.Id, ClusterVersion = state.Cluster.Meta.Version, Spec = spec };
        }
        if (choice > 2)
            return Next(state);
        var marked = node.Spec.Clone();
        marked.Availability = marked.Availability == Availability.Pause ? Availability.Active : Availability.Pause;
        (marked.Annotations ??= new()).Labels[Docker.DockerLabels.Emptying] = "true";
        return new Wire.UpdateNodeRequest { NodeId = node.Id, NodeVersion = node.Meta.Version, Spec = marked };
    }

    private IMessage Next(ClusterState state)
    {
        var name = _random.Next(2) == 0 ? Filler : Shop;
        var service = state.ServiceByName(name);
        var spec = service?.Spec.Clone() ?? NewService(name);
        spec.Replicated.Replicas = (ulong)(name == Shop ? _random.Next(4) : _random.Next(3) == 0 ? 3 : 4 * world.Options.Agents);
        if (name == Shop)
            spec.Task.ForceUpdate += (ulong)_random.Next(2);
        return service is null
            ? new Wire.CreateServiceRequest { Spec = spec }
            : new Wire.UpdateServiceRequest { ServiceId = service.Id, ServiceVersion = service.Meta.Version, Spec = spec };
    }

    private Wire.ServiceSpec NewService(string name)
    {
        var spec = ServiceSpecs.New(name, 1, "", _random);
        spec.Task.Networks.Clear();
        (spec.Endpoint, spec.Replicated) = (new(), new());
        spec.Task.Resources.Reservations.NanoCpus = name == Shop ? 500_000_000 : FillerCpus;
        spec.Annotations.Labels["skep.priority"] = name == Shop ? "10" : "-10";
        return spec;
    }
}
