using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Volumes;

/// <summary>A volume whose record must be compared with the nodes' copies.</summary>
/// <param name="Volume">Its name on the engines.</param>
/// <param name="IsUrgent">Whether its services wait for nothing else.</param>
/// <param name="IsBusy">Whether a command works on it, which may make the check needless.</param>
public sealed record PendingCheck(string Volume, bool IsUrgent, bool IsBusy)
{
    private const NodeStatus.Types.State Down = NodeStatus.Types.State.Down;

    /// <summary>A command renews its lease every few seconds.</summary>
    private static readonly TimeSpan s_leaseAge = TimeSpan.FromSeconds(30);

    /// <param name="returned">The IDs of nodes that were down, and may have come back with an older disk.</param>
    public static IReadOnlyList<PendingCheck> In(ClusterState state, IReadOnlySet<string> returned, DateTimeOffset now)
    {
        // A recovery gives every volume a node itself.
        if (state.Cluster?.Spec.Annotations.Label(VolumeLabels.Recovery) is not null)
            return [];
        var usable = new Lazy<HashSet<string?>>(() => [.. state.Nodes.Values.Where(IsUsable).Select(node => node.Description?.Hostname)]);
        bool IsDue(VolumeRecord record) => record.Doubt == VolumeDoubt.Unconfirmed
            || (record.IsStamped && returned.Contains(record.NodeId) && IsUsable(state.Nodes.GetValueOrDefault(record.NodeId)))
            || record.Unchecked.Names.Any(host => usable.Value.Contains(host))
            || (record.Source is null && !state.Nodes.ContainsKey(record.NodeId) && usable.Value.Contains(record.Hostname));
        return
        [
            .. from config in state.Configs.Values
               let record = RecordIn(config)
               where record is not null && IsDue(record)
               let space = config.Spec.Annotations.Namespace
               let volume = space.Length == 0 ? record.Volume : FullName.VolumesOf(space) + record.Volume
               let lease = state.Configs.ByName(RecordLabels.NameOf(volume, $"data.{RecordLabels.Lease}"))
               select new PendingCheck(
                   volume,
                   IsUrgent: record.Doubt == VolumeDoubt.Unconfirmed
                       && (record.Source is not null || IsUsable(state.Nodes.GetValueOrDefault(record.NodeId))),
                   IsBusy: now - lease?.Meta?.UpdatedAt?.ToDateTimeOffset() < s_leaseAge),
        ];
    }

    /// <returns>The ID of a node that was down until this change; null for any other change.</returns>
    public static string? ReturnedBy(Change change) =>
        change is NodeChange { Old.Status.State: Down, New: { Status.State: not Down } node } ? node.Id : null;

    public static bool MakesNodeUsable(Change change) => change is NodeChange node && IsUsable(node.New) && !IsUsable(node.Old);

    public static bool MayBeCausedBy(Change change) => change is NodeChange { New: null }
        || (change is ConfigChange { New: { } config } && RecordIn(config) is { Unchecked.Text: not null });

    /// <summary>A node that is only reconnecting, as after a manager's restart, has not been away.</summary>
    public static bool IsUsable(Node? node) =>
        node is { Description: not null, Spec.Availability: NodeSpec.Types.Availability.Active, Status.State: not Down };

    private static VolumeRecord? RecordIn(Config config) =>
        VolumeRecord.Parse(config.Spec.Annotations.Labels) is { } record && RecordLabels.IsPlainName(record.Volume)
        && record.ConfigName == FullName.Short(config.Spec.Annotations.Name)
            ? record
            : null;
}
