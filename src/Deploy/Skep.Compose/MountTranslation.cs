using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>
/// Gives one service its volumes, folders and files. A cluster has no common disk. So files that lie in the project go to the nodes as configs; and what a container writes stays on one
/// node, in a volume.
/// </summary>
internal sealed class MountTranslation(Project project, IProjectFiles files, Findings findings, Dictionary<string, WantedFile> configs)
{
    /// <summary>What every host has at the same place.</summary>
    private static readonly string[] s_everywhere = ["/var/run/docker.sock", "/run/docker.sock", "/etc/localtime", "/etc/timezone", "/proc", "/sys", "/dev", "/lib/modules", "/etc/os-release", "/etc/machine-id", "/var/log", "/var/lib/docker"];

    /// <summary>Those that a cluster gives, and those that it gives anyway.</summary>
    private static readonly string[] s_tmpfsOptions = ["size", "mode", "exec", "noexec", "rw", "nosuid", "nodev"];

    /// <summary>Named in one note.</summary>
    private const int MostNames = 3;

    private readonly List<Docker.Types.Mount> _mounts = [];
    private readonly List<ConfigReference> _configs = [];
    private readonly List<string> _data = [];
    private readonly List<string> _readOnly = [];

    public IReadOnlyList<Docker.Types.Mount> Mounts => _mounts;

    public IReadOnlyList<ConfigReference> Configs => _configs;

    /// <summary>See <see cref="WantedService.Data"/>.</summary>
    public IReadOnlyList<string> Data => _data;

    public void Add(string key, Model.Service service)
    {
        foreach (var mounted in service.Volumes ?? [])
            Add($"services.{key}.volumes", mounted);
        if (_readOnly.Count > 0)
            findings.Note($"services.{key}.volumes", $"the service can read {string.Join(", ", _readOnly.Take(MostNames))}{(_readOnly.Count > MostNames ? $" and {_readOnly.Count - MostNames} more" : "")}, and not change it: nodes get copies. With ':ro' this is not said");
        foreach (var place in service.Tmpfs ?? [])
            AddTmpfs($"services.{key}.tmpfs", place);
        if (ComposeValue.Size(service.ShmSize) is { } shared)
            _mounts.Add(new() { Type = "tmpfs", Target = "/dev/shm", TmpfsOptions = new() { SizeBytes = shared, Mode = 0x3ff } }); // 1777
    }

    private void Add(string place, Mounted mounted)
    {
        switch (mounted.Type)
        {
            case "volume": AddVolume(place, mounted); break;
            case "bind": AddPath(place, mounted); break;
            case "tmpfs": _mounts.Add(new() { Type = "tmpfs", Target = mounted.Target, TmpfsOptions = new() { SizeBytes = ComposeValue.Size(mounted.Tmpfs?.Size) ?? 0, Mode = mounted.Tmpfs?.Mode ?? 0 } }); break;
            default: findings.Refuse(place, $"{mounted.Target} is of type {mounted.Type}, which a service cannot have: write a volume instead{(mounted.Type == "cluster" ? ", which x-backup saves and 'skep volume move' takes to other nodes" : "")}"); break;
        }
    }

    private void AddVolume(string place, Mounted mounted)
    {
        var mount = new Docker.Types.Mount { Type = "volume", Source = mounted.Source, Target = mounted.Target, ReadOnly = mounted.ReadOnly };
        if (mounted.Source.Length > 0 && project.Volumes?.GetValueOrDefault(mounted.Source) is { } volume)
        {
            mount.Source = volume.Name;
            // A driver of its own, or a share on the network, is on every node.
            var isShared = volume.Driver is { Length: > 0 } and not "local" || volume.DriverOpts?.GetValueOrDefault("type") is { } type && type.StartsWith("nfs", StringComparison.Ordinal) || volume.DriverOpts?.GetValueOrDefault("type") == "cifs";
            if (!isShared)
                _data.Add(volume.Name);
            if (volume.External && !isShared)
                findings.Note(place, $"the volume {volume.Name} is that of the node which gets this service, and made empty there if it is missing");
            if (!volume.External)
                mount.VolumeOptions = new() { Labels = Labels.Of(project.Name, volume.Labels), DriverConfig = volume.Driver is null && volume.DriverOpts is null ? null : new() { Name = volume.Driver ?? "local", Options = volume.DriverOpts is null ? null : new(volume.DriverOpts) } };
        }
        else if (mounted.Source.Length == 0)
        {
            findings.Note(place, $"{mounted.Target} has no volume with a name, so it is empty after each update");
        }
        if (mounted.Volume is { } options && (options.Nocopy || options.Subpath is { Length: > 0 }))
            (mount.VolumeOptions ??= new()).NoCopy = options.Nocopy;
        if (mounted.Volume?.Subpath is { Length: > 0 } subpath)
            (mount.VolumeOptions ??= new()).Subpath = subpath;
        _mounts.Add(mount);
    }

    private void AddPath(string place, Mounted mounted)
    {
        if (!IsInProject(mounted.Source) && !files.IsTextBeside(mounted.Source))
        {
            AddHostPath(place, mounted);
            return;
        }
        var name = Path.GetRelativePath(files.Folder, mounted.Source);
        var found = files.Look(mounted.Source);
        if (found is { Files.Count: > 0 })
        {
            if (!mounted.ReadOnly)
                _readOnly.Add(name);
            foreach (var (path, file) in found.Files)
                AddFile($"{project.Name}_{(path.Length == 0 ? name : $"{name}/{path}")}", path.Length == 0 ? mounted.Target : $"{mounted.Target.TrimEnd('/')}/{path}", file);
        }
        else if (found is { IsLarge: true })
        {
            findings.Refuse(place, $"{mounted.Source} holds more than a cluster can give to its nodes (1000 KB a file, 100 files): put it into the image, or write a volume and copy it there with 'skep cp'");
        }
        else
        {
            // Compose would make an empty folder here. What the service writes into it stays on its node.
            var volume = $"{project.Name}_{(name == "." ? "folder" : name.Replace('/', '_').TrimStart('.'))}";
            _data.Add(volume);
            findings.Note(place, $"the folder {name} is the volume {volume} on the service's node");
            _mounts.Add(new() { Type = "volume", Source = volume, Target = mounted.Target, ReadOnly = mounted.ReadOnly, VolumeOptions = new() { Labels = Labels.Of(project.Name) } });
        }
    }

    /// <summary>What lies outside of the project belongs to a node.</summary>
    private void AddHostPath(string place, Mounted mounted)
    {
        var isEverywhere = mounted.Source == "/" || s_everywhere.Any(path => mounted.Source == path || mounted.Source.StartsWith(path + "/", StringComparison.Ordinal));
        var isMade = !isEverywhere && mounted.Bind?.CreateHostPath == true;
        if (!isEverywhere)
        {
            _data.Add(mounted.Source);
            var label = mounted.Bind?.Selinux is { Length: > 0 } given ? $", without the SELinux label {given}" : "";
            findings.Note(place, $"{mounted.Source} is that of the node which gets this service{(isMade ? ", and made there if it is missing" : ", and must be there")}{label}");
        }
        var propagation = mounted.Bind?.Propagation ?? "";
        _mounts.Add(new() { Type = "bind", Source = mounted.Source, Target = mounted.Target, ReadOnly = mounted.ReadOnly, BindOptions = isMade || propagation.Length > 0 ? new() { CreateMountpoint = isMade, Propagation = propagation } : null });
    }

    private void AddFile(string name, string target, ProjectFile file)
    {
        // Managers take no empty config.
        var content = file.Content.Length == 0 ? "\n"u8.ToArray() : file.Content;
        var unique = ContentName.OfConfig(name, content);
        configs[unique] = new WantedFile(unique, content, Labels.Of(project.Name));
        _configs.Add(new() { ConfigName = unique, File = new() { Name = target, UID = "0", GID = "0", Mode = file.IsExecutable ? 0x16du : 0x124u } }); // 555 or 444
    }

    private bool IsInProject(string path) => path == files.Folder || path.StartsWith(files.Folder.TrimEnd('/') + "/", StringComparison.Ordinal);

    /// <param name="mounted">/run:size=16M,mode=1750,exec</param>
    private void AddTmpfs(string place, string mounted)
    {
        var (target, options) = mounted.Split(':', 2) is [var path, var given] ? (path, given.Split(',')) : (mounted, []);
        string? Option(string name) => options.FirstOrDefault(option => option.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];
        foreach (var option in options.Where(option => !s_tmpfsOptions.Contains(option.Split('=')[0])))
            findings.Note(place, $"{target} has no option {option} in a cluster");
        var execution = options.Where(option => option is "exec" or "noexec").Select(option => new List<string> { option }).ToList();
        _mounts.Add(new() { Type = "tmpfs", Target = target, TmpfsOptions = new() { SizeBytes = ComposeValue.Size(Option("size")) ?? 0, Mode = Option("mode") is { } mode ? Convert.ToUInt32(mode, 8) : 0, Options = execution.Count > 0 ? execution : null } });
    }
}
