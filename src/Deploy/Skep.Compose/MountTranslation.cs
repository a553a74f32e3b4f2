using Skep.Compose.Folders;
using Skep.Compose.Model;
using Skep.Docker;
using Skep.Planning.Databases;
using Skep.Planning.Specs;
using Mount = Skep.Docker.Types.Mount;

namespace Skep.Compose;

/// <summary>Gives one service its volumes, folders and files. <see cref="ProjectFolders"/> says what each path is.</summary>
internal sealed class MountTranslation(ServiceContext context, ContainerSpec container)
{
    /// <summary>What every host has at the same place.</summary>
    private static readonly string[] s_everywhere = ["/var/run/docker.sock", "/run/docker.sock", "/etc/localtime", "/etc/timezone", "/proc", "/sys", "/dev", "/lib/modules", "/etc/os-release", "/etc/machine-id", "/var/log", "/var/lib/docker"];

    /// <summary>Those that a cluster gives, and those that it gives anyway.</summary>
    private static readonly string[] s_tmpfsOptions = ["size", "mode", "exec", "noexec", "rw", "nosuid", "nodev"];

    private readonly List<Mount> _mounts = container.Mounts = [];
    private readonly List<string> _data = [];
    private readonly List<VolumeSeed> _seeds = [];
    private readonly List<Mount> _unpinned = [];
    private readonly List<(string Path, string Remark)> _hostPaths = [];

    /// <summary>The volumes and paths that it writes to, and that do not tie it to a node.</summary>
    public IReadOnlyList<string> SharedWrites => [.. _unpinned.Where(mount => !mount.ReadOnly).Select(mount => mount.Source).Distinct()];

    /// <summary>The paths of x-shared that it uses.</summary>
    public IReadOnlyList<string> SharedPaths =>
        [.. _unpinned.Select(mount => SharedDeclaration.FolderOf(context.Project, mount.Source)).OfType<string>().Distinct()];

    /// <summary>See <see cref="WantedService.Data"/>.</summary>
    public IReadOnlyList<string> Data => [.. _data.Distinct()];

    public IReadOnlyList<VolumeSeed> Seeds => [.. _seeds.DistinctBy(seed => seed.Volume)];

    private IReadOnlyList<Mounted> Volumes => context.Service.Volumes ?? [];

    /// <summary>Whether the service mounts a single file at a path.</summary>
    public static bool IsFileAt(ServiceContext context, string target) =>
        context.Service.Volumes?.FirstOrDefault(mounted => mounted.Target.TrimEnd('/') == target) is { } mounted
            ? mounted.Type == "bind" && (context.Folders.Find(mounted.Source) is { } path
                ? path is ShippedPath { Content.IsFolder: false } or DataFile
                : Path.HasExtension(mounted.Source) || mounted.Source.StartsWith("/etc/", StringComparison.Ordinal))
            : FileTargets(context.Service).Contains(target) || (context.Service.Volumes ?? []).Any(outer => outer.Type == "bind"
                && context.Folders.DataBelow(outer.Source)
                    .Any(data => data.Folder is DataFile && $"{outer.Target.TrimEnd('/')}/{data.Path}" == target));

    public void AddAll()
    {
        var nested = context.IsLegacy ? [] : NestedFolders();
        List<string> targets =
        [
            .. Volumes.Concat(nested.Select(one => one.Mounted)).Select(mounted => mounted.Target),
            .. (context.Service.Tmpfs ?? []).Select(tmpfs => tmpfs.Split(':')[0]),
            .. FileTargets(context.Service),
            .. context.Image?.Volumes ?? context.Running?.Mounts().Where(UnprotectedVolumes.Is).Select(mount => mount.Target) ?? [],
        ];
        foreach (var mounted in Volumes)
            Add(mounted, targets);
        foreach (var paths in _hostPaths.Distinct().GroupBy(one => one.Remark, one => one.Path))
            context.Note("volumes", $"mounted from the service's node ({paths.Key}): {string.Join(", ", paths)}");
        foreach (var (mounted, folder) in nested)
            AddData(folder, mounted);
        foreach (var place in context.Service.Tmpfs ?? [])
            AddTmpfs(place);
        if (ComposeValue.Size(context.Service.ShmSize) is { } shared && context.Service.Ipc != "host")
            _mounts.Add(new() { Type = "tmpfs", Target = "/dev/shm", TmpfsOptions = new() { SizeBytes = shared, Mode = 0x3ff } }); // 1777
    }

    public static IEnumerable<string> FileTargets(Model.Service service) =>
        (service.Configs ?? []).Select(use => FileUses.PathOf(use, isSecret: false))
            .Concat((service.Secrets ?? []).Select(use => FileUses.PathOf(use, isSecret: true)));

    /// <summary>A service that mounts ./files also sees what another one writes to ./files/public.</summary>
    private List<(Mounted Mounted, DataFolder Folder)> NestedFolders()
    {
        var nested = new List<(Mounted, DataFolder)>();
        var targets = Volumes.Select(mounted => mounted.Target.TrimEnd('/')).ToHashSet();
        foreach (var outer in Volumes.Where(mounted => mounted.Type == "bind"))
        {
            var path = context.Folders.Find(outer.Source);
            foreach (var (below, folder) in path is null or NodePath ? [] : context.Folders.DataBelow(outer.Source))
            {
                var target = $"{outer.Target.TrimEnd('/')}/{below}";
                // The whole project folder is usually mounted for its code, and the data of all services is below it.
                if (path is ShippedPath { Name: "." } || !targets.Add(target))
                    continue;
                // The new mount would hide the service's data at that place, or move the service.
                if (context.State.Last(context.Name) is { } last && last.Mounts().All(mount => mount.Target != target))
                    context.Note("volumes", $"{target} does not show the data of {folder.Name}, "
                        + $"which is a separate volume. To share the data, mount {folder.Name} at {target} too");
                else
                    nested.Add((outer with { Target = target }, folder));
            }
        }
        return nested;
    }

    /// <summary>Compose reads d:/data as one Windows path, which is the target, or with :ro behind it the source.</summary>
    private char? DriveOf(Mounted mounted) =>
        (mounted.Source.Length == 0 ? mounted.Target : mounted.Source) is [var letter, ':', '/', ..]
        && (mounted.Source.Length == 0 || !mounted.Target.Contains('/', StringComparison.Ordinal))
        && context.Service.Platform?.StartsWith("windows", StringComparison.Ordinal) != true
            ? letter
            : null;

    private void Add(Mounted mounted, List<string> targets)
    {
        if (DriveOf(mounted) is { } drive)
        {
            context.Refuse("volumes", $"Compose takes {drive}: for a Windows drive. Give the volume {drive} a longer name");
            return;
        }
        switch (mounted.Type, mounted.Type == "bind" ? context.Folders.Find(mounted.Source) : null)
        {
            case (_, ShippedPath shipped):
                new ShippedFiles(context, container).Add(shipped, mounted, targets);
                break;
            case (_, DataFile { IsNewDatabase: true } file) when !mounted.ReadOnly:
                context.Refuse("volumes", DatabaseFiles.Refusal(file.Name, mounted.Target));
                break;
            case (_, DataFolder folder):
                AddData(folder, mounted);
                break;
            case (_, NodePath { Mount: var present } path):
                _data.Add(present.Source);
                context.Warn("volumes", $"{path.Name} is still mounted from {present.Source} on the service's node, "
                    + "and local edits are not deployed"
                    + (mounted.ReadOnly ? "" : ". If it is code, add :ro to deploy your local files"));
                _mounts.Add(new() { Type = "bind", Source = present.Source, Target = mounted.Target, ReadOnly = mounted.ReadOnly, BindOptions = present.BindOptions });
                break;
            case ("bind", _):
                AddHostPath(mounted);
                break;
            case ("volume", _):
                AddVolume(mounted);
                break;
            case ("tmpfs", _):
                _mounts.Add(new() { Type = "tmpfs", Target = mounted.Target, TmpfsOptions = new() { SizeBytes = ComposeValue.Size(mounted.Tmpfs?.Size) ?? 0, Mode = mounted.Tmpfs?.Mode ?? 0 } });
                break;
            default:
                context.Refuse("volumes", $"{mounted.Target} is of type {mounted.Type}, which Skep does not support. "
                    + "Use a volume instead"
                    + (mounted.Type == "cluster" ? ", which x-backup saves and 'skep volume move' takes to other nodes" : ""));
                break;
        }
    }

    private void AddVolume(Mounted mounted)
    {
        var mount = new Mount { Type = "volume", Source = mounted.Source, Target = mounted.Target, ReadOnly = mounted.ReadOnly };
        if (mounted.Source.Length > 0 && context.Project.Volumes?.GetValueOrDefault(mounted.Source) is { } volume)
        {
            mount.Source = volume.Name;
            if (volume is { Name.Length: 1, Driver: null or "" or "local" })
                context.Refuse("volumes", $"Docker needs at least two characters in a volume's name. Rename {volume.Name}");
            if (!volume.External)
                mount.VolumeOptions = new() { Labels = Labels.Of(context.Project.Name, volume.Labels), DriverConfig = volume.Driver is null && volume.DriverOpts is null ? null : new() { Name = volume.Driver ?? "local", Options = volume.DriverOpts is null ? null : new(volume.DriverOpts) } };
            if (SharedDeclaration.HasVolume(context.Project, mounted.Source))
                ((mount.VolumeOptions ??= new()).Labels ??= [])[MountStorage.Label] = "true";
            Classify(mount, mounted.Source, volume);
        }
        if (mounted.Volume is { } options && (options.Nocopy || options.Subpath is { Length: > 0 }))
            (mount.VolumeOptions ??= new()).NoCopy = options.Nocopy;
        if (mounted.Volume?.Subpath is { Length: > 0 } subpath)
            (mount.VolumeOptions ??= new()).Subpath = subpath;
        _mounts.Add(mount);
    }

    private void Classify(Mount mount, string key, Model.Volume volume)
    {
        var storage = MountStorage.Of(mount);
        // Most plugins exist to let a task change nodes.
        var isPinned = storage == StorageKind.Local || (storage == StorageKind.Unknown && !MountStorage.IsPlugin(volume.Driver));
        if (isPinned)
            _data.Add(volume.Name);
        else
            _unpinned.Add(mount);

        if (storage == StorageKind.Unknown)
        {
            var effect = isPinned ? $"{context.Key} stays on one node, and waits if that node is lost" : "its node cannot be drained";
            context.Note("volumes", $"{volume.Name} may be local, so {effect}. "
                + $"If every node reaches the same data, add this at the top level: {MountStorage.ComposeKey}: [{key}]");
        }
        else if (volume.External)
        {
            context.Note("volumes", isPinned
                ? $"{volume.Name} is a local volume of the service's node. It is created empty if that node lacks it"
                : $"a node that lacks the volume {volume.Name} creates an empty local one. To check all nodes: skep doctor");
        }
    }

    private void AddData(DataFolder folder, Mounted mounted)
    {
        var mount = new Mount
        {
            Type = "volume",
            Source = folder.Volume,
            Target = mounted.Target,
            ReadOnly = mounted.ReadOnly,
            VolumeOptions = new()
            {
                Labels = Labels.Of(context.Project.Name),
                Subpath = folder is DataFile ? VolumeLabels.SingleFile : "",
            },
        };
        if (folder.Note is { } note)
            context.Warn("volumes", note);
        var last = context.State.Last(context.Name)?.Mounts().FirstOrDefault(other => other.Source == folder.Volume && other.Target == mounted.Target);
        // Docker gives an empty volume the image's owner. That is better than the owner of a checkout, and not than a chosen one.
        var isChosen = folder.Seed?.Root is { } root && (folder is DataFile || root.Uid != context.Owner.Uid
            || (root.Mode & ~0b010_000u) != ProjectEntry.UsualFolderMode || context.Service.User is { Length: > 0 });
        if ((isChosen || folder.Seed?.Entries.Count > 1 || context.Image?.RunsAsRoot == false)
            && FileService.SeedOf(context, folder, mount) is { } seed)
        {
            _seeds.Add(seed);
            mount.VolumeOptions.NoCopy = isChosen;
        }
        if (last is not null || folder is DataFile)
            mount.VolumeOptions.NoCopy = folder is DataFile || last?.VolumeOptions?.NoCopy == true;
        _data.Add(folder.Volume);
        _mounts.Add(mount);
    }

    /// <summary>What lies outside of the project belongs to a node.</summary>
    private void AddHostPath(Mounted mounted)
    {
        var isEverywhere = mounted.Source == "/" || s_everywhere.Any(path => mounted.Source == path || mounted.Source.StartsWith(path + "/", StringComparison.Ordinal));
        var shared = SharedDeclaration.FolderOf(context.Project, mounted.Source);
        // A node that has not mounted the shared file system must reject the task, and not write to its own disk.
        var isMade = !isEverywhere && shared is null && (mounted.Bind?.CreateHostPath ?? !IsDeployedAsExisting(mounted.Source));
        if (shared is not null)
        {
            context.Note("volumes", $"{mounted.Source} is shared, and must exist. To check that all nodes mount {shared}: skep doctor");
        }
        else if (!isEverywhere)
        {
            _data.Add(mounted.Source);
            var label = mounted.Bind?.Selinux is { Length: > 0 } given ? $", without the SELinux label {given}" : "";
            _hostPaths.Add((mounted.Source, (isMade ? "created if missing" : "must exist") + label));
        }
        else if (mounted.Source.EndsWith("/docker.sock", StringComparison.Ordinal))
        {
            context.Note("volumes", $"{mounted.Source} belongs to whichever node runs the task, and shows only that node's containers. "
                + "For the cluster's API, add the constraint node.role==manager");
        }
        var propagation = mounted.Bind?.Propagation ?? "";
        _mounts.Add(new() { Type = "bind", Source = mounted.Source, Target = mounted.Target, ReadOnly = mounted.ReadOnly, BindOptions = isMade || propagation.Length > 0 ? new() { CreateMountpoint = isMade, Propagation = propagation } : null });
        if (shared is not null)
            _unpinned.Add(_mounts[^1]);
    }

    /// <summary>Release 0.3.0 did not create the source of a long mount. A service keeps that form, and so its version.</summary>
    private bool IsDeployedAsExisting(string source) =>
        context.Running?.Mounts().Any(mount => mount.Source == source && mount.BindOptions?.CreateMountpoint != true) == true;

    /// <param name="mounted">/run:size=16M,mode=1750,exec</param>
    private void AddTmpfs(string mounted)
    {
        var (target, options) = mounted.Split(':', 2) is [var path, var given] ? (path, given.Split(',')) : (mounted, []);
        string? Option(string name) => options.FirstOrDefault(option => option.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];
        foreach (var option in options.Where(option => !s_tmpfsOptions.Contains(option.Split('=')[0])))
            context.Note("tmpfs", $"the mount option {option} of {target} is not supported in a cluster, and is ignored");
        var execution = options.Where(option => option is "exec" or "noexec").Select(option => new List<string> { option }).ToList();
        _mounts.Add(new() { Type = "tmpfs", Target = target, TmpfsOptions = new() { SizeBytes = ComposeValue.Size(Option("size")) ?? 0, Mode = Option("mode") is { } mode ? ComposeValue.Octal(mode) : 0, Options = execution.Count > 0 ? execution : null } });
    }
}
