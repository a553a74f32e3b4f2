using Google.Protobuf;
using Skep.Docker;
using Skep.Leader;
using Skep.Simulation.Clients;
using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Donors;

/// <summary>A careless admin: services opt in and out, gain and lose secrets and roll back, and donors are relabelled and promoted.</summary>
internal sealed class DonorClient(World world)
{
    public static readonly string[] Planted = ["config", "credential", "label", "log option", "secret", "variable"];

    private const int Number = 192;

    private readonly Random _random = world.NewRandom("donors");

    public static string Marker(string kind) => $"planted {kind}";

    public async Task RunAsync()
    {
        while (true)
        {
            await world.Loop.Delay(TimeSpan.FromSeconds(2) * _random.NextDouble());
            if (world.Managers[_random.Next(world.Managers.Count)] is not { Process: { } process } host)
                continue;
            var (request, connection) = (Next(world.Witness.State), world.Connect(Number, host, process));
            try
            {
                await connection.CallAsync(ended => process.Service.SubmitAsync(new ControlCall(request), ended), TimeSpan.FromSeconds(15));
            }
            catch (Exception e) when (e is ConnectionLostException or ControlException { Error: not ControlError.Internal })
            {
                world.Trace.Note($"donors: {e.Message}");
            }
            connection.Break();
        }
    }

    private IMessage Next(ClusterState state)
    {
        var named = new Wire.Annotations { Name = "private" };
        if (state.Secrets.Count == 0)
            return new Wire.CreateSecretRequest { Spec = new() { Annotations = named, Data = ByteString.CopyFromUtf8(Marker("secret")) } };
        if (state.Configs.Count == 0)
            return new Wire.CreateConfigRequest { Spec = new() { Annotations = named, Data = ByteString.CopyFromUtf8(Marker("config")) } };
        if (state.Cluster is { Spec.TaskDefaults: null or { LogDriver: null } } cluster)
        {
            var driver = new Wire.Driver { Name = "splunk", Options = { ["splunk-token"] = Marker("log option") } };
            var spec = new Wire.ClusterSpec(cluster.Spec) { TaskDefaults = new() { LogDriver = driver } };
            return new Wire.UpdateClusterRequest { ClusterId = cluster.Id, ClusterVersion = cluster.Meta.Version, Spec = spec };
        }
        var (name, choice) = ($"app{_random.Next(4)}", _random.Next(8));
        if (choice == 0)
            return Edit(state.Nodes[DonorRun.Donors[_random.Next(DonorRun.Donors.Length)]]);
        if (state.ServiceByName(name) is not { } service)
            return new Wire.CreateServiceRequest { Spec = Plant(state, ServiceSpecs.New(name, 0, world.NetworkId, _random)) };
        return choice == 1 ? new Wire.RemoveServiceRequest { ServiceId = service.Id } : new Wire.UpdateServiceRequest
        {
            ServiceId = service.Id,
            ServiceVersion = service.Meta.Version,
            Spec = Plant(state, ServiceSpecs.Changed(service.Spec, choice, _random)),
            Rollback = choice == 2 ? Wire.UpdateServiceRequest.Types.Rollback.Previous : default,
        };
    }

    private Wire.UpdateNodeRequest Edit(Wire.Node node)
    {
        var spec = new Wire.NodeSpec(node.Spec) { Availability = Wire.NodeSpec.Types.Availability.Active };
        switch (_random.Next(3))
        {
            case 0: spec.Annotations.Labels.Clear(); break;
            case 1: spec.DesiredRole = Wire.NodeRole.Manager; break;
            default: spec.Annotations.Labels["rack"] = $"{_random.Next(3)}"; break;
        }
        return new() { NodeId = node.Id, NodeVersion = node.Meta.Version, Spec = spec };
    }

    private Wire.ServiceSpec Plant(ClusterState state, Wire.ServiceSpec spec)
    {
        string[] constraints =
            [NodeTrust.OptIn, $"node.labels.{NodeTrust.UntrustedLabel}!=false", "node.hostname==node00", $"node.id=={DonorRun.Untrusted}"];
        var choice = _random.Next(constraints.Length + 2);
        var optsIn = choice < 2;
        bool Sometimes() => _random.Next(optsIn ? 10 : 2) == 0;
        spec.Annotations.Labels["note"] = Marker("label");
        spec.Annotations.Labels[Wire.FullName.EverywhereLabel] = _random.Next(4) == 0 ? "true" : "false";
        spec.Task.Placement = new() { Constraints = { constraints.Skip(choice).Take(1) } };
        var container = spec.Task.Container = new() { Image = "app:1", PullOptions = new() { RegistryAuth = Marker("credential") } };
        if (!optsIn)
            container.Env.Add($"PASSWORD={Marker("variable")}");
        if (Sometimes())
            container.Secrets.Add(new Wire.SecretReference { SecretId = state.Secrets.Keys.First(), SecretName = "private", File = File("s") });
        if (Sometimes())
            container.Configs.Add(new Wire.ConfigReference { ConfigId = state.Configs.Keys.First(), ConfigName = "private", File = File("c") });
        spec.Task.Networks.Clear();
        if (Sometimes())
            spec.Task.Networks.Add(new Wire.NetworkAttachmentConfig { Target = world.NetworkId });
        spec.Endpoint = Sometimes() ? new() { Ports = { new Wire.PortConfig { TargetPort = 80 } } } : new();
        return spec;
    }

    private static Wire.FileTarget File(string name) => new() { Name = name };
}
