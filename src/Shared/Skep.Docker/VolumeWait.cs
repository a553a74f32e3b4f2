using System.Text.RegularExpressions;

namespace Skep.Docker;

/// <summary>Why a task is pending although its volume has a record. The scheduler writes this into the task's error.</summary>
/// <param name="Hostname">The host that the record names.</param>
/// <param name="Obstacle">Why that host cannot run the task, in words that follow its name: "is down".</param>
public sealed partial record VolumeWait(string Volume, string Hostname, string Obstacle)
{
    /// <summary>The words by which such errors are recognized.</summary>
    public const string Marker = "has its data on";

    public const string NodeRemoved = "is no longer in the cluster";
    public const string NodeForeign = "is not a node of this namespace";

    /// <summary>See <see cref="VolumeRecord.IsHeld"/>.</summary>
    public const string Held = "skep volume is copying";

    /// <summary>See <see cref="VolumeRecord.Doubt"/>.</summary>
    public const string InDoubt = "may have an old copy";

    /// <summary>The owner of a replicated volume cannot mount it yet.</summary>
    public const string NotServing = "does not serve it yet";

    public bool IsHeld => Obstacle is Held or InDoubt or NotServing;

    public bool IsNodeRemoved => Obstacle == NodeRemoved;

    public bool IsNodeForeign => Obstacle == NodeForeign;

    /// <param name="blocking">See <see cref="VolumeRecord.BlocksTasks"/>.</param>
    public static VolumeWait Of(VolumeRecord blocking) =>
        new(blocking.Volume, blocking.Hostname, blocking.IsHeld ? Held : blocking.IsReplicated ? NotServing : InDoubt);

    /// <returns>Null if the task's error is of another kind.</returns>
    public static VolumeWait? Parse(string error) => Pattern().Match(error) is { Success: true } match
        ? new(match.Groups[1].Value, match.Groups[2].Value, match.Groups[3].Value)
        : null;

    public override string ToString() => $"volume {Volume} {Marker} {Hostname}, which {Obstacle}";

    [GeneratedRegex($@"^no suitable node \(volume (\S+) {Marker} (\S*), which (.+)\)\z")]
    private static partial Regex Pattern();
}
