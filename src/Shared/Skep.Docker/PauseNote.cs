using System.Globalization;

namespace Skep.Docker;

/// <summary>What a service's label says while it is stopped for its data, so that whoever finds it can start it again.</summary>
/// <param name="Volume">The volume that is worked on. Services with the same one belong together.</param>
/// <param name="Replicas">How many tasks it had.</param>
/// <param name="To">The id of the node to which it moves; empty if it stays.</param>
/// <param name="Before">The constraints that keep it where it was.</param>
public sealed record PauseNote(string Volume, ulong Replicas, string To, IReadOnlyList<string> Before)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Volume}\n{Replicas}\n{To}\n{string.Join('\n', Before)}");

    /// <returns>Null if the service has none.</returns>
    public static PauseNote? Of(Types.Service service) => Of(service.Spec.Labels);

    /// <inheritdoc cref="Of(Types.Service)"/>
    public static PauseNote? Of(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(VolumeLabels.Pause)?.Split('\n') is [var volume, var replicas, var to, .. var before]
        && ulong.TryParse(replicas, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? new(volume, count, to, before is [""] ? [] : before)
            : null;

    /// <summary>See <see cref="VolumeLabels.Restoring"/>.</summary>
    public static bool IsMixed(Types.Service service) => service.Spec.Labels?.ContainsKey(VolumeLabels.Restoring) == true;

    /// <summary>Whether the service has been started on the other node.</summary>
    public bool HasStarted(Types.Service service)
    {
        ArgumentNullException.ThrowIfNull(service);
        return service.Spec.TaskTemplate.Placement?.Constraints?.Contains(NodeConstraint.Pin(To)) == true;
    }
}
