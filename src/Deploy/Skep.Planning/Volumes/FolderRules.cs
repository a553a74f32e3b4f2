using Skep.Planning.Projects;
using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Which host folders may be backed up and restored, as far as the specs tell. Their node checks the rest.</summary>
public static class FolderRules
{
    /// <summary>Ends the name of the job that creates a service's host folders, and mounts / for that.</summary>
    public const string CreationJobSuffix = "-folders";

    /// <summary>The names of staging volumes and lock files are longer, and all must fit into 255 bytes.</summary>
    private const int MaxNameLength = 200;

    /// <summary>With all that is above and below them.</summary>
    private static readonly string[] s_systemFolders =
    [
        "/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/libx32", "/proc", "/run", "/sbin", "/snap", "/sys", "/usr",
        "/var/lock", "/var/log", "/var/run", "/var/spool/cron", "/var/lib/apt", "/var/lib/dpkg", "/var/lib/rpm", "/var/lib/systemd",
        "/var/lib/containerd", "/var/lib/docker", "/var/lib/skep",
    ];

    /// <returns>Null if the path is acceptable.</returns>
    public static string? PathFault(SavedFolder folder)
    {
        ArgumentNullException.ThrowIfNull(folder);
        // Home folders hold the keys that open the host.
        var names = folder.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (names is ["root" or "home" or "tmp"] or ["home", _] || names.Contains(".ssh") || s_systemFolders.Any(folder.Overlaps))
            return $"{folder.Path} is a system folder, which Skep neither backs up nor restores. Keep the data below /srv, for example";
        if (folder.Path.Contains("{{", StringComparison.Ordinal))
            return $"{folder.Path} differs from task to task, and cannot be backed up. Mount a fixed path";
        return folder.Volume.Length > MaxNameLength ? $"the path {folder.Path} is too long for a backup. Mount a shorter one" : null;
    }

    /// <summary>A backup would not stop such a service, and a restore would replace its files.</summary>
    /// <param name="node">The node with the folder; null for any.</param>
    /// <returns>Null unless a service that may run there mounts the folder without saving it, or a path above or below.</returns>
    public static string? Conflict(SavedFolder folder, Node? node, IEnumerable<ServiceSpec> services) => (
        from service in services
        where !VolumeLabels.IsSkeps(service.Labels) && (node is null || service.Fits(node))
        // Volume commands wait for the project's own skep run.
        where !service.IsOneOff() || service.Labels!.GetValueOrDefault(OneOff.ProjectLabel) != folder.Project
        from mount in service.Mounts()
        let path = HostPathOf(mount)
        where folder.Overlaps(path) && SavedFolder.Of(service, mount) != folder && !IsWholeHost(service, mount)
        select Describe(folder, service, SavedFolder.Clean(path))).FirstOrDefault();

    /// <summary>A user may abandon a saved folder by its path or by its volume name.</summary>
    public static IReadOnlySet<string> WithNames(IReadOnlySet<string> abandoned, Deployment deployment)
    {
        var named = abandoned.Concat(abandoned.Select(Departure.StorageOf)).ToHashSet();
        return deployment.Services
            .SelectMany(service => SavedFolder.AllOf(service.Spec), (_, folder) => new[] { folder.Path, folder.Volume })
            .Where(named.Overlaps).SelectMany(names => names).Concat(named).ToHashSet();
    }

    /// <summary>Gives the spec of a rollback the choice that is deployed now, for each path that is still mounted.</summary>
    internal static void KeepChoice(ServiceSpec spec, IReadOnlyList<ServiceSpec> present)
    {
        var paths = SavedNow(spec, present).Select(folder => folder.Path).ToList();
        if (paths.ToHashSet().SetEquals(SavedFolder.AllOf(spec).Select(folder => folder.Path)))
            return;
        spec.Labels?.Remove(SavedFolder.Label);
        if (paths.Count > 0)
            (spec.Labels ??= [])[SavedFolder.Label] = string.Join(MountStorage.PathSeparator, paths);
    }

    /// <summary>The folders of an earlier spec that are saved now, or were saved then and are not mounted now.</summary>
    public static IEnumerable<SavedFolder> SavedNow(ServiceSpec spec, IReadOnlyList<ServiceSpec> present) => (
        from mount in spec.Mounts()
        where mount.Type == "bind"
        let uses = present.SelectMany(other => other.Mounts(), (other, its) => (Spec: other, Mount: its))
            .Where(use => use.Mount.Type == "bind" && SavedFolder.Clean(use.Mount.Source) == SavedFolder.Clean(mount.Source))
        from use in uses.DefaultIfEmpty((Spec: spec, Mount: mount))
        select SavedFolder.Of(use.Spec, use.Mount)).OfType<SavedFolder>().Distinct();

    /// <summary>A volume's options can bind a host folder too.</summary>
    private static string HostPathOf(Mount mount) => mount switch
    {
        { Type: "bind" } => mount.Source,
        { VolumeOptions.DriverConfig.Options: { } options } when options.GetValueOrDefault("o", "").Split(',').Any(IsBind) =>
            options.GetValueOrDefault("device", ""),
        _ => "",
    };

    private static bool IsBind(string option) => option is "bind" or "rbind";

    /// <summary>Monitoring agents read /, and would otherwise rule out every folder.</summary>
    private static bool IsWholeHost(ServiceSpec service, Mount mount) => mount is { Type: "bind", Source: "/" }
        && (mount.ReadOnly || (service.IsJob() && service.Name.EndsWith(CreationJobSuffix, StringComparison.Ordinal)));

    private static string Describe(SavedFolder folder, ServiceSpec service, string path)
    {
        var isOwn = (service.Stack() ?? service.Name) == folder.Project;
        if (isOwn && path == folder.Path)
            return $"{service.Name} also mounts {path}, but does not list it under x-backup's folders. Deploy the whole project";
        var relation = path == folder.Path ? "" : $", which is {(path.Length < folder.Path.Length ? "above" : "below")} {folder.Path}";
        return $"{service.Name}{(isOwn ? "" : " of another project")} mounts {path}{relation}, so {folder.Project} cannot back up or "
            + $"restore {folder.Path}. Remove that mount, or remove the folder from x-backup";
    }
}
