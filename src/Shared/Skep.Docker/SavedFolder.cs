using System.Text;
using System.Text.RegularExpressions;

namespace Skep.Docker;

/// <summary>
/// A host folder that an admin has listed under x-backup. Backups, restores and records know it as a volume, whose name
/// contains its path. So the name is enough to restore it, also in a cluster that has never run the project.
/// </summary>
/// <param name="Project">For a service without a project, the service's name.</param>
public sealed partial record SavedFolder(string Project, string Path)
{
    /// <summary>
    /// Of a service: the paths, separated by colons. It is not below <see cref="VolumeLabels.Policy"/>, where a scheduler
    /// of 0.4.0 would reject it and stop backing up the service's volumes.
    /// </summary>
    public const string Label = "skep.backup-folders";

    /// <summary>The type of <see cref="MountAt"/>. Managers accept no such type, so no service can claim to have one.</summary>
    public const string MountType = "folder";

    private const string Infix = "_skep-folder";

    /// <summary>Such as shop_skep-folder.srv.pg. A slash is a dot, and a byte that names cannot have is "..HEX".</summary>
    public string Volume => Project + Infix + string.Concat(Encoding.UTF8.GetBytes(Path).Select(value => (char)value switch
    {
        '/' => ".",
        var letter when char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' => $"{letter}",
        _ => $"..{value:x2}",
    }));

    /// <returns>
    /// Null for any other volume. The names of Skep's staging and test volumes contain those of folders, and a namespace
    /// chooses its own.
    /// </returns>
    public static SavedFolder? Parse(string? volume)
    {
        if (volume?.IndexOf($"{Infix}.", StringComparison.Ordinal) is not (> 0 and var end)
            || volume.StartsWith(VolumeLabels.Stack, StringComparison.Ordinal) || NamespaceVolumes.Split(volume) is not null)
            return null;
        var bytes = Escape().Replace(volume[(end + Infix.Length)..],
            found => found.Length == 1 ? "/" : $"{(char)Convert.ToByte(found.Value[2..], 16)}");
        var folder = new SavedFolder(volume[..end], Clean(Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes))));
        return folder.Volume == volume ? folder : null;
    }

    /// <summary>The paths in a service's label, as they were written.</summary>
    public static string[] ListedIn(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(Label)?.Split(MountStorage.PathSeparator) ?? [];

    /// <returns>Null unless the service saves the folder of this bind mount.</returns>
    public static SavedFolder? Of(string service, IReadOnlyDictionary<string, string>? labels, string source)
    {
        if (!ListedIn(labels).Any(path => path.StartsWith('/') && Clean(path) == Clean(source)))
            return null;
        var folder = new SavedFolder(labels!.GetValueOrDefault(DockerLabels.Stack) ?? service, Clean(source));
        // The names of a namespace's services have an @.
        return RecordLabels.IsPlainName(service) && RecordLabels.IsPlainName(folder.Project) ? Parse(folder.Volume) : null;
    }

    /// <returns>Null unless the mount is a folder that the service saves.</returns>
    public static SavedFolder? Of(Types.ServiceSpec service, Types.Mount mount) =>
        service is not null && mount is { Type: "bind" } ? Of(service.Name, service.Labels, mount.Source) : null;

    public static IEnumerable<SavedFolder> AllOf(Types.ServiceSpec? service) =>
        (service?.TaskTemplate.ContainerSpec?.Mounts ?? []).Select(mount => Of(service!, mount)).OfType<SavedFolder>().Distinct();

    /// <summary>The named volumes of a service, and its saved folders as volumes.</summary>
    /// <remarks>A real volume with the name of a folder is left out, or its deployer could reach the folder's backups.</remarks>
    public static IEnumerable<Types.Mount> WithVolumes(Types.ServiceSpec service) =>
        from mount in service?.TaskTemplate.ContainerSpec?.Mounts ?? []
        let folder = Of(service!, mount)
        where folder is not null || (VolumeLabels.IsNamed(mount) && Parse(mount.Source) is null)
        select folder?.MountAt(mount.Target, mount.ReadOnly) ?? mount;

    /// <summary>The path as an engine reads it: without ".", ".." and extra slashes.</summary>
    public static string Clean(string path)
    {
        var names = new Stack<string>();
        foreach (var name in (path ?? "").Split('/').Where(name => name is not ("" or ".")))
        {
            if (name == "..")
                names.TryPop(out _);
            else
                names.Push(name);
        }
        return $"/{string.Join('/', names.Reverse())}";
    }

    /// <summary>Whether another path is this folder, or is above or below it.</summary>
    public bool Overlaps(string path) => path?.StartsWith('/') == true && Clean(path).TrimEnd('/') is var other
        && (MountStorage.IsWithin(other, Path.TrimEnd('/')) || MountStorage.IsWithin(Path, other));

    public Types.Mount MountAt(string target, bool isReadOnly = false) => new()
    {
        Type = MountType,
        Source = Volume,
        Target = target,
        ReadOnly = isReadOnly,
        VolumeOptions = new() { Labels = new() { [DockerLabels.Stack] = Project } },
    };

    /// <summary>In a run of three dots, the first is a slash.</summary>
    [GeneratedRegex(@"\.\.[0-9a-f]{2}|\.")]
    private static partial Regex Escape();
}
