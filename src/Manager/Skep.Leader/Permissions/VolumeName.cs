using System.Text.RegularExpressions;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>The name of a mounted volume, as far as the managers know it. The engine fills in its templates.</summary>
public readonly partial record struct VolumeName(string Text)
{
    public bool HasTemplate => Text.Contains("{{", StringComparison.Ordinal);

    /// <summary>What comes before the first template. {{- and -}} remove the spaces beside them.</summary>
    public string Beginning => HasTemplate ? Text[..Text.IndexOf("{{", StringComparison.Ordinal)].TrimEnd() : Text;

    /// <summary>Each change of a shipped folder has a new name, which anybody with the sources can predict.</summary>
    public string AnyVersion => HasTemplate ? Text : Docker.VolumeLabels.AnyVersionOf(Text);

    private string End => HasTemplate ? Text[(Text.LastIndexOf('}') + 1)..].TrimStart() : Text;

    public static IEnumerable<(VolumeName Name, Mount Mount)> In(ServiceSpec? spec) =>
        from mount in spec?.Task?.Container?.Mounts ?? []
        where mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0 }
        let service = FullName.Short(spec!.Annotations.Name)
        select (new VolumeName(mount.Source.Replace("{{.Service.Name}}", service, StringComparison.Ordinal)), mount);

    /// <summary>Whether it has a template that the service's writer can turn into any text, as one that reads a label.</summary>
    public static bool IsSteerable(string source) => FixedField().Replace(source, "").Contains("{{", StringComparison.Ordinal);

    /// <summary>Whether both can mean the same volume, or versions of one service's shipped folders.</summary>
    public bool Overlaps(VolumeName other) => (HasTemplate, other.HasTemplate) switch
    {
        (false, false) => AnyVersion == other.AnyVersion,
        (true, false) => Frames(other),
        (false, true) => other.Frames(this),
        _ => (other.Beginning.StartsWith(Beginning, StringComparison.Ordinal)
                || Beginning.StartsWith(other.Beginning, StringComparison.Ordinal))
            && (other.End.EndsWith(End, StringComparison.Ordinal) || End.EndsWith(other.End, StringComparison.Ordinal)),
    };

    /// <summary>As a namespace calls it. All volumes of its services are its own.</summary>
    public VolumeName Within(string space) =>
        FullName.OwnerOfVolume(Text) is var (owner, inner) && owner == space ? new(inner) : this;

    public override string ToString() => FullName.OwnerOfVolume(Text)?.Volume ?? Text;

    private bool Frames(VolumeName plain) =>
        plain.Text.StartsWith(Beginning, StringComparison.Ordinal) && plain.Text.EndsWith(End, StringComparison.Ordinal);

    [GeneratedRegex(@"\{\{ *\.(Service\.(ID|Name)|Task\.(ID|Name|Slot)|Node\.(ID|Hostname|Platform\.(Architecture|OS))) *\}\}")]
    private static partial Regex FixedField();
}
