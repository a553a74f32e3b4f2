using Google.Protobuf;
using Skep.Leader;
using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Clients;

/// <summary>An admin who makes and removes namespaces and moves nodes between them, and teams that each have a service web on port 80.</summary>
internal sealed class NamespaceClient(World world)
{
    private const int Number = 191;
    private const string Shared = "shared";

    private static readonly string[] s_spaces = ["red", "blue", Shared];

    private readonly Random _random = world.NewRandom("namespaces");

    public async Task RunAsync()
    {
        while (true)
        {
            await world.Loop.Delay(TimeSpan.FromSeconds(12) * _random.NextDouble());
            if (world.ClientsRest || world.Managers[_random.Next(world.Managers.Count)] is not { Process: { } process } host)
                continue;
            var (request, connection) = (process.Store.Read(Next), world.Connect(Number, host, process));
            try
            {
                await connection.CallAsync(_ => process.Service.SubmitAsync(new ControlCall(request), CancellationToken.None), TimeSpan.FromSeconds(15));
            }
            catch (Exception e) when (e is ConnectionLostException or ControlException { Error: not ControlError.Internal })
            {
                world.Trace.Note($"namespaces: {e.Message}");
            }
            connection.Break();
        }
    }

    public IMessage Next(ClusterState state)
    {
        var (space, choice) = (s_spaces[_random.Next(s_spaces.Length)], _random.Next(10));
        if (!state.Namespaces.ContainsKey(space))
            return new Wire.PutNamespaceRequest { Name = space, Spec = new() { OwnNodes = space != Shared } };
        if (choice < 5 && state.Nodes.TryGetValue(world.Agents[world.Options.Agents + _random.Next(world.Options.MovingAgents)].NodeId, out var node))
            return new Wire.UpdateNodeRequest { NodeId = node.Id, NodeVersion = node.Meta.Version, Spec = new(node.Spec) { Annotations = space == Shared ? new() : new() { Labels = { [Wire.FullName.Label] = space } } } };
        if (state.ServiceByName(Wire.FullName.Of("web", space)) is not { } service)
            return choice == 5 ? new Wire.RemoveNamespaceRequest { Name = space } : new Wire.CreateServiceRequest { Spec = Web(space) };
        return choice == 5 ? new Wire.RemoveServiceRequest { ServiceId = service.Id }
            : new Wire.UpdateServiceRequest { ServiceId = service.Id, ServiceVersion = service.Meta.Version, Spec = ServiceSpecs.Changed(service.Spec, choice, _random) };
    }

    private Wire.ServiceSpec Web(string space)
    {
        var spec = ServiceSpecs.New(Wire.FullName.Of("web", space), 1, "", _random);
        spec.Task.Networks.Clear();
        (spec.Task.Resources, spec.Endpoint) = (null, new() { Ports = { new Wire.PortConfig { PublishedPort = 80, TargetPort = 80 } } });
        return spec;
    }
}
