using Google.Protobuf.Collections;
using Skep.Wire;

namespace Skep.State.Namespaces;

/// <summary>What a namespace may know of its volumes' backups: when they were made, and whether they failed.</summary>
/// <param name="Labels">Those of each volume's backup secret, without anything about the storage.</param>
public sealed record NamespaceBackups(bool HasScheduler, IReadOnlyList<IReadOnlyDictionary<string, string>?> Labels)
{
    private const string Prefix = "skep.backup.";
    private const string VolumeLabel = $"{Prefix}volume";

    private static readonly string[] s_figures = ["saved", "size", "away", "due", "verified"];
    private static readonly string[] s_failures = ["failure", "verify-failure"];

    internal static NamespaceBackups Of(ClusterState state, string space)
    {
        var volumes = FullName.VolumesOf(space);
        return new(state.Services.ByName("skep-volumes_scheduler") is not null,
        [
            .. from secret in state.Secrets.Values
               let labels = secret.Spec.Annotations.Labels
               where labels.GetValueOrDefault(VolumeLabel)?.StartsWith(volumes, StringComparison.Ordinal) == true
               select Narrow(labels, labels[VolumeLabel][volumes.Length..]),
        ]);
    }

    private static Dictionary<string, string> Narrow(MapField<string, string> labels, string volume)
    {
        var narrow = new Dictionary<string, string> { [VolumeLabel] = volume };
        foreach (var key in s_figures.Concat(s_failures))
        {
            // A failure is its time and a reason, which may name the storage.
            if (labels.TryGetValue(Prefix + key, out var value))
                narrow[Prefix + key] = s_failures.Contains(key) ? $"{value.Split(' ')[0]} an admin can see why" : value;
        }
        return narrow;
    }
}
