using Google.Protobuf;
using Skep.Docker;
using Skep.State;

namespace Skep.Simulation.Clients;

/// <summary>
/// Pauses, updates and rolls back two services, while others wait for their nodes. All of them reserve only memory, so that
/// the services of the other clients still find room.
/// </summary>
internal sealed class PauseClient(World world)
{
    /// <summary>It has a volume, so it is never evicted.</summary>
    public const string Store = "store";

    public const string Cache = "cache";

    /// <summary>Its priority is higher than that of the others.</summary>
    public const string Urgent = "urgent";

    private const int Number = 197;
    private const string Queue = "queue";
    private const long GiB = 1L << 30;

    private static readonly string[] s_names = [Store, Cache, Queue, Urgent];

    private readonly Random _random = world.NewRandom("pauses");

    /// <summary>Together they reserve more than the cluster has.</summary>
    public static bool MayWait(Wire.Service service) => s_names.Contains(service.Spec.Annotations.Name);

    public static bool IsPaused(Wire.ServiceSpec spec) => spec.Annotations.Labels.ContainsKey(PauseLabelOf(spec));

    public Task RunAsync() => RandomRequests.RunAsync(world, Number, "pauses", _random, Next);

    public IMessage Next(ClusterState state)
    {
        if (Array.Find(s_names, name => state.ServiceByName(name) is null) is { } missing)
            return new Wire.CreateServiceRequest { Spec = NewService(missing) };
        var service = state.ServiceByName(_random.GetItems([Store, Store, Store, Cache, Cache, Queue, Urgent], 1)[0])!;
        var spec = service.Spec.Clone();
        var request = new Wire.UpdateServiceRequest { ServiceId = service.Id, ServiceVersion = service.Meta.Version, Spec = spec };
        if (spec.Annotations.Name is Queue or Urgent)
            spec.Replicated.Replicas = _random.Next(2) == 0 ? 0 : (ulong)(world.Options.Agents + world.Options.MovingAgents);
        else if (IsPaused(spec) || _random.Next(3) == 0)
            TogglePause(spec);
        else if (service.PreviousSpec is not null && spec.Task.Resources.Reservations.MemoryBytes != 5 * GiB)
            request.Rollback = Wire.UpdateServiceRequest.Types.Rollback.Previous;
        else
            Update(spec);
        return request;
    }

    private static string PauseLabelOf(Wire.ServiceSpec spec) =>
        spec.Annotations.Name == Store ? VolumeLabels.Pause : VolumeLabels.DataRollback;

    private static void TogglePause(Wire.ServiceSpec spec)
    {
        if (!spec.Annotations.Labels.Remove(PauseLabelOf(spec)))
            spec.Annotations.Labels[PauseLabelOf(spec)] = spec.Annotations.Name == Store ? "store\n1\n\n" : "1,1,";
        spec.Replicated.Replicas = IsPaused(spec) ? 0UL : 1;
    }

    /// <summary>To a smaller reservation, to the same, or to one that no node has.</summary>
    private void Update(Wire.ServiceSpec spec)
    {
        spec.Task.Resources.Reservations.MemoryBytes = _random.GetItems([1, 5, 16], 1)[0] * GiB;
        spec.Task.ForceUpdate++;
    }

    private Wire.ServiceSpec NewService(string name)
    {
        var spec = ServiceSpecs.New(name, 1, "", _random);
        spec.Task.Networks.Clear();
        spec.Task.Resources.Reservations = new() { MemoryBytes = (name is Store or Cache ? 5 : 4) * GiB };
        (spec.Endpoint, spec.Replicated) = (new(), new() { Replicas = name is Store or Cache ? 1UL : 0 });
        spec.Update = new() { FailureAction = (Wire.UpdateConfig.Types.FailureAction)_random.Next(3) };
        if (name is Store or Cache)
            spec.Task.Placement = new() { Constraints = { $"node.id=={world.Agents[name == Store ? 0 : 2].NodeId}" } };
        if (name == Store)
            spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = Store, Target = "/data" });
        if (name == Urgent)
            spec.Annotations.Labels[PriorityLabel.Name] = "5";
        return spec;
    }
}
