using Google.Protobuf;
using Skep.Docker;
using Skep.State;

namespace Skep.Simulation.Clients;

/// <summary>Updates a service with a local volume, and creates, changes and deletes the record of that volume.</summary>
internal sealed class VolumeClient(World world)
{
    public const string Service = "db";

    private const int Number = 192;
    private const string Volume = "data";

    private static readonly string s_config = RecordLabels.NameOf(Volume, RecordLabels.Volume);

    private readonly Random _random = world.NewRandom("volumes");

    /// <summary>The ID of the node that the record names; null if there is no record.</summary>
    public static string? NodeIn(Wire.Config? config) => VolumeRecord.Parse(config?.Spec.Annotations.Labels)?.NodeId;

    /// <summary>Whether the service rightly waits, because its data is on a node that takes no tasks.</summary>
    public static bool MayWait(ClusterState state, Wire.Service service) =>
        service.Spec.Annotations.Name == Service && NodeIn(state.Configs.ByName(s_config)) is { } node
        && state.Nodes.GetValueOrDefault(node)?.Spec.Availability != Wire.NodeSpec.Types.Availability.Active;

    public Task RunAsync() => RandomRequests.RunAsync(world, Number, "volumes", _random, Next);

    private IMessage Next(ClusterState state)
    {
        var choice = _random.Next(10);
        if (state.ServiceByName(Service) is not { } service)
            return new Wire.CreateServiceRequest { Spec = NewService() };
        if (state.Configs.ByName(s_config) is not { } config)
            return new Wire.CreateConfigRequest { Spec = NewRecord() };
        return choice switch
        {
            0 => new Wire.RemoveConfigRequest { ConfigId = config.Id },
            < 4 => new Wire.UpdateConfigRequest { ConfigId = config.Id, ConfigVersion = config.Meta.Version, Spec = NewRecord() },
            _ => new Wire.UpdateServiceRequest
            {
                ServiceId = service.Id,
                ServiceVersion = service.Meta.Version,
                Spec = ServiceSpecs.Changed(service.Spec, choice, _random),
            },
        };
    }

    private Wire.ServiceSpec NewService()
    {
        var spec = ServiceSpecs.New(Service, 1, "", _random);
        spec.Task.Networks.Clear();
        (spec.Task.Resources, spec.Endpoint, spec.Replicated) = (null, new(), new() { Replicas = 2 });
        spec.Task.Restart.Condition = Wire.RestartPolicy.Types.RestartCondition.Any;
        spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = Volume, Target = "/data" });
        return spec;
    }

    private Wire.ConfigSpec NewRecord()
    {
        // One record in five names a node that is not in the cluster.
        var node = _random.Next(5) == 0 ? "gone" : world.Agents[_random.Next(world.Options.Agents)].NodeId;
        return new()
        {
            Annotations = new() { Name = s_config, Labels = { new VolumeRecord(Volume, "id", node, node).ToLabels() } },
            Data = ByteString.CopyFrom(VolumeRecord.Content),
        };
    }
}
