using System.Text.Json;
using Skep.Compose.Model;
using Skep.Planning.Databases;
using Skep.Planning.Nodes;
using Skep.Planning.Specs;

namespace Skep.Compose.Folders;

/// <summary>Decides for each mounted path of a project whether it is code or data. A choice in the cluster stands.</summary>
internal sealed class ProjectFolders
{
    private const string DataKey = Translation.DataFoldersKey;

    /// <summary>Git keeps no empty folder.</summary>
    private static readonly string[] s_placeholders = [".gitkeep", ".keep", ".gitignore", ".placeholder", ".empty", ".DS_Store"];

    /// <summary>What a local docker compose up leaves of PostgreSQL, Redis, MySQL, MongoDB and Elasticsearch.</summary>
    private static readonly string[] s_databaseFiles = ["PG_VERSION", "dump.rdb", "appendonlydir", "ibdata1", "WiredTiger", "node.lock"];

    private static readonly ProjectPath s_empty = new([new("", EntryKind.Folder, ProjectEntry.UsualFolderMode, 0, 0, [])]);

    private readonly Project _project;
    private readonly IProjectFiles _files;
    private readonly ProjectState _state;
    private readonly ILookup<string, Use> _uses;
    private readonly HashSet<string> _declared;
    private readonly FolderVolumes _volumes;
    private readonly Dictionary<string, MountedPath> _paths = [];

    public ProjectFolders(Project project, IProjectFiles files, ProjectState state, Findings findings)
    {
        (_project, _files, _state) = (project, files, state);
        _uses = (
            from service in project.Services
            from mounted in service.Value.Volumes ?? []
            where mounted.Type == "bind"
            let adopted = state.FindFromCompose(service.Key, mounted.Target, DataKind.BindMount)
            let use = new Use(service.Key, service.Value, mounted, state.Last(ClusterName.Of(project.Name, service.Key)), adopted?.Source)
            // Compose leaves .. in an absolute path. Release 0.3.0 ignored it, and the volumes that it made for that stay.
            let path = use.LastMount is { Type: "volume" } ? mounted.Source : Path.GetFullPath(mounted.Source, files.Folder)
            where IsInProject(path) || files.IsBeside(path)
            select use)
            .ToLookup(use => use.Mounted.Source);
        _volumes = new(project, _uses.Select(uses => NameOf(uses.Key)), state);
        _declared = Declared(findings);
        // A folder's content does not include the data folders in it, so these come first.
        foreach (var uses in _uses.OrderByDescending(uses => uses.Key.Length))
        {
            _paths[uses.Key] = Choose(uses.Key, [.. uses]);
            if (_paths[uses.Key] is not NodePath && !IsDeclared(uses.Key))
                CheckMissing(_paths[uses.Key], uses, findings);
        }
        _volumes.Check(_paths.Values.OfType<DataFolder>(), findings);
    }

    /// <returns>Null if it is a path of the node.</returns>
    public MountedPath? Find(string source) => _paths.GetValueOrDefault(source);

    /// <summary>The data folders below a path, by their paths relative to it.</summary>
    public IEnumerable<(string Path, DataFolder Folder)> DataBelow(string source) =>
        from path in _paths
        where path.Value is DataFolder && IsBelow(path.Key, source)
        orderby path.Key
        select (Path.GetRelativePath(source, path.Key), (DataFolder)path.Value);

    private static bool IsBelow(string path, string folder) =>
        path.StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal) && path.TrimEnd('/') != folder.TrimEnd('/');

    private static bool IsPartOfDatabase(ProjectEntry file) =>
        s_placeholders.Contains(file.Name) || DatabaseFiles.IsJournal(file.Name) || DatabaseFiles.IsDatabase(file.Content, file.Name);

    private bool IsInProject(string path) => path == _files.Folder || IsBelow(path, _files.Folder);

    private string NameOf(string source) => Path.GetRelativePath(_files.Folder, source);

    private HashSet<string> Declared(Findings findings)
    {
        if (_project.Others?.TryGetValue(DataKey, out var list) != true)
            return [];
        if (list.ValueKind != JsonValueKind.Array || list.EnumerateArray().Any(item => item.ValueKind != JsonValueKind.String))
        {
            findings.Refuse(DataKey, $"it must be a list of folders, such as {DataKey}: [./uploads]");
            return [];
        }
        var paths = new HashSet<string>();
        foreach (var name in list.EnumerateArray().Select(item => item.GetString()!))
        {
            var path = name.Contains('\0', StringComparison.Ordinal) ? "" : Path.GetFullPath(name, _files.Folder).TrimEnd('/');
            if (!paths.Add(path) || _uses.Contains(path))
                continue;
            findings.Note(DataKey,
                $"no service mounts {name}. Correct the path, or remove it from the list");
        }
        return paths;
    }

    private bool IsDeclared(string source) => _declared.Any(folder => folder == source || IsBelow(source, folder));

    private ProjectPath? Look(string source) => _files.Look(source, [.. DataBelow(source).Select(data => data.Path)]);

    /// <summary>Compose mounts an empty folder for a missing path. Here, one checkout would do that to everybody's code.</summary>
    private void CheckMissing(MountedPath path, IGrouping<string, Use> uses, Findings findings)
    {
        var needing = uses.Where(use => path is ShippedPath || use.HasShippedFiles || use.MustExist).ToList();
        if (needing.Count == 0 || Look(uses.Key) is not null)
            return;
        foreach (var use in needing)
        {
            var (place, problem) = ($"services.{use.Key}.volumes", $"{path.Name} does not exist here");
            if (use.HasShippedFiles)
            {
                findings.Refuse(place, $"{problem}, and an empty folder would replace the files at {use.Mounted.Target}. "
                    + "Restore the missing path, or remove the mount. To deploy an empty folder, create it");
            }
            else if (use.MustExist)
            {
                findings.Refuse(place, $"{problem}. Create it, or set bind.create_host_path to true");
            }
            else
            {
                findings.Note(place, $"{problem}, so {use.Mounted.Target} is an empty folder");
            }
        }
    }

    private MountedPath Choose(string source, List<Use> uses)
    {
        var name = NameOf(source);
        var isWritable = uses.Exists(use => !use.Mounted.ReadOnly);
        var mounts = uses.Select(use => use.LastMount).OfType<Mount>().ToList();
        if (FindOnNode(source, mounts, isWritable) is { } onNode)
            return new NodePath(name, onNode);

        var (volume, exists) = _volumes.Of(name, mounts);
        var (isListed, isShipped) = (_declared.Contains(source), uses.Exists(use => use.HasShippedFiles));
        var targets = uses.Select(use => use.Target);
        if (new DataFiles(name, volume, _state).Find(() => Look(source), isListed, isWritable && !isShipped, targets) is { } file)
            return file;

        var isMounted = ProjectState.MountsOf(volume, _state.Running).Any();
        var isDeclared = IsDeclared(source);
        if (isMounted && isDeclared)
            return new DataFolder(name, volume, Note: null, Seed: null);

        var found = Look(source);
        var isEmpty = found is null
            || (found is { IsFolder: true, Problem: null } && found.Files.All(file => s_placeholders.Contains(file.Name)));
        var isDatabase = found?.Entries.Any(entry => s_databaseFiles.Contains(entry.Name) && entry.Path.Count('/') <= 2) == true;
        var notCopied = found?.Problem ?? (isDatabase ? "it holds a local database" : null);
        DataFolder Data(string why, ProjectPath? seed) => new(name, volume, $"{name} is the volume {volume}: {why}", seed);
        if (isMounted && isWritable)
        {
            return isEmpty || notCopied is not null
                ? new DataFolder(name, volume, Note: null, Seed: null)
                : Data($"the folder's local files are not deployed. If they are data, list the folder under {DataKey}. "
                    + "If they are code, add :ro", null);
        }
        if (found is { IsFolder: false })
            return new ShippedPath(name, found);

        var (owner, import) = (found is null ? null : new ProjectPath([found.Root]), $"skep volume import {volume} {name}");
        if (isDeclared)
        {
            return found?.Problem is { } problem
                ? Data($"a new volume starts empty, because {problem}. To copy the folder: {import}", owner)
                : Data("a new volume starts with the folder's files, and later edits are not deployed",
                    isEmpty ? owner : found);
        }
        // Who follows the advice to mount a database's folder may well have put the file there.
        if (isWritable && !isEmpty && notCopied is null && !uses.Exists(use => use.WasShipped) && found!.Files.All(IsPartOfDatabase))
        {
            return Data("it is treated as data, because it holds only a database. A new volume starts with its files, "
                + "and later edits are not deployed", found);
        }
        // A failed first deployment leaves the record of a volume that is still to get its files.
        if (exists && !isEmpty && notCopied is null && uses.Exists(IsImageVolume))
            return Data("Skep mounts it in place of your local folder, "
                + "and copies the folder's files only if the volume is empty", found);
        if (exists && (isWritable || isEmpty))
            return isMounted ? new DataFolder(name, volume, null, null) : Data("the folder's files are not deployed", owner);
        if (isEmpty && (isWritable || IsBelowWritable(source)))
        {
            return Data(uses.Exists(use => use.WasShipped)
                ? $"it starts empty. To keep what the running task has written there, first copy it with skep service cp, then run: {import}"
                : $"{(found is null ? "the folder does not exist here" : "the folder is empty")}, so it is treated as data", owner);
        }
        if (!isWritable || uses.Exists(use => use.WasShipped))
            return new ShippedPath(name, found ?? s_empty);

        if (notCopied is { } reason)
            return Data(
                $"it is treated as data and starts empty, because {reason}. To copy the folder first: {import}", owner);
        return uses.Exists(IsImageVolume)
            ? Data("it is treated as data, because the image declares a VOLUME there. It starts with the folder's "
                + "files, and later edits are not deployed. To deploy it as code instead, add :ro", found)
            : new ShippedPath(name, found!);
    }

    /// <summary>docker stack deploy mounts the project's paths from the node, and so did release 0.2.0 for those outside.</summary>
    private Mount? FindOnNode(string source, List<Mount> mounts, bool isWritable)
    {
        var binds = _state.Running.Values.Concat(_state.Released.Values).SelectMany(spec => spec.Mounts())
            .Concat(_state.FromCompose.Where(data => data.Kind == DataKind.BindMount)
                .Select(data => new Mount { Type = "bind", Source = data.Source }));
        var sameFolder = binds.Where(mount => mount.Type == "bind" && IsSameFolder(source, mount.Source));
        return mounts.Concat(isWritable ? sameFolder : [])
            .FirstOrDefault(mount => mount.Type == "bind" && ((isWritable && !mount.ReadOnly) || !IsInProject(source)));
    }

    /// <summary>
    /// The node's checkout is seldom at the same path as this one. So its path need only end alike, if no other mount of
    /// the file stands for it.
    /// </summary>
    private bool IsSameFolder(string source, string onNode) => onNode == source
        || (onNode.EndsWith($"/{NameOf(source).Replace("../", "", StringComparison.Ordinal)}", StringComparison.Ordinal)
            && !_project.Services.Values.Any(service => service.Volumes?.Any(mounted => mounted.Source == onNode) == true)
            && !_uses.Any(uses => uses.Key != source && uses.Any(use => use.LastMount?.Source == onNode)));

    /// <summary>Whether another service may write to it through a folder above.</summary>
    private bool IsBelowWritable(string source) =>
        _uses.Any(uses => IsBelow(source, uses.Key) && uses.Key != _files.Folder && uses.Any(use => !use.Mounted.ReadOnly));

    private bool IsImageVolume(Use use) => !use.Mounted.ReadOnly
        && _state.Images.GetValueOrDefault(use.Service.Image ?? "")?.Volumes.Any(path => path.TrimEnd('/') == use.Target) == true;

    /// <param name="Last">The service in the cluster.</param>
    /// <param name="Adopted">The path on the node from which docker compose has mounted it.</param>
    private sealed record Use(string Key, Model.Service Service, Mounted Mounted, ServiceSpec? Last, string? Adopted)
    {
        public string Target => Mounted.Target.TrimEnd('/');

        public Mount? LastMount => Last?.Mounts().FirstOrDefault(mount => mount.Target.TrimEnd('/') == Target)
            ?? (Adopted is null ? null : new() { Type = "bind", Source = Adopted });

        /// <summary>Once it is deployed, the folder is in the cluster, and a checkout need not have it.</summary>
        public bool MustExist => Mounted.Bind is { CreateHostPath: false } && LastMount is null;

        public bool WasShipped => LastMount is { } mount
            ? mount is { Type: "tmpfs", ReadOnly: true } || Docker.VolumeLabels.IsFiles(mount.Source)
            : Last?.TaskTemplate.ContainerSpec?.Configs?.Any(config => IsBelow(config.File?.Name ?? "", Target)) == true;

        /// <summary>Whether the service has files there that none of its other mounts explains.</summary>
        public bool HasShippedFiles => Last?.TaskTemplate.ContainerSpec is { } container
            && (container.Configs ?? []).Select(config => config.File).Concat((container.Secrets ?? []).Select(secret => secret.File))
                .Select(file => file?.Name ?? "")
                .Except(MountTranslation.FileTargets(Service))
                .Any(file => MountWith(file) == Mounted);

        private Mounted? MountWith(string file) => Service.Volumes!
            .Where(mounted => file == mounted.Target || IsBelow(file, mounted.Target))
            .MaxBy(mounted => mounted.Target.Length);
    }
}
