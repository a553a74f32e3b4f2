using System.Globalization;
using Skep.Compose.Model;
using Skep.Planning.Databases;

namespace Skep.Compose.Folders;

/// <summary>
/// Brings a file or folder of the project into a container, read-only. A small folder is configs and secrets in a tmpfs
/// if that shows it exactly. Any other is a <see cref="FileVolume"/>.
/// </summary>
internal sealed class ShippedFiles(ServiceContext context, ContainerSpec container)
{
    /// <summary>Docker's limits.</summary>
    internal const int MaxConfigBytes = 1000 * 1024 - 1;
    internal const int MaxSecretBytes = 500 * 1024 - 1;

    /// <summary>Every manager keeps each config in memory.</summary>
    private const int MaxConfigs = 100;

    private const uint Permissions = 0b111_111_111;

    /// <summary>Whether it must not be in a config or an image, which others can read.</summary>
    internal static bool IsPrivate(ProjectEntry entry, string name) => entry is { Kind: EntryKind.File, Content.Length: > 0 }
        && (!entry.IsPublic || entry.IsDecrypted
            || Path.GetFileName(entry.Path.Length > 0 ? entry.Path : name).StartsWith(".env", StringComparison.Ordinal)
            || entry.Content.AsSpan(0, Math.Min(entry.Content.Length, 16 << 10)).IndexOf("PRIVATE KEY-----"u8) >= 0);

    /// <param name="nested">The targets of the container's other mounts.</param>
    public void Add(ShippedPath shipped, Mounted mounted, IReadOnlyCollection<string> nested)
    {
        var (name, target) = (shipped.Name, mounted.Target.Length > 1 ? mounted.Target.TrimEnd('/') : mounted.Target);
        if (shipped.Content.Problem is { } problem)
        {
            context.Refuse("volumes", $"{name} cannot be copied to the cluster, because {problem}. Put it into the "
                + $"image, or list it under {Translation.DataFoldersKey} and copy it with skep volume import");
            return;
        }
        if (context.IsLegacy)
        {
            AddLegacy(shipped, mounted);
            return;
        }
        if (!mounted.ReadOnly)
        {
            var isDatabase = !shipped.Content.IsFolder && DatabaseFiles.IsDatabase(shipped.Content.Root.Content, name, target);
            var remedy = isDatabase ? "mount its folder" : $"add this at the top level: {Translation.DataFoldersKey}: [{Listed(name)}]";
            context.Note("volumes", $"{name} is mounted read-only, and your edits to it are deployed. Add :ro to confirm that. If the "
                + $"service writes there, {remedy}");
        }
        var below = nested.Where(path => path.StartsWith($"{target}/", StringComparison.Ordinal))
            .Select(path => path[(target.Length + 1)..].Trim('/')).Where(path => path.Length > 0).ToList();
        var content = context.AsOwned(shipped.Content);
        // What another mount covers is never seen.
        content = content with
        {
            Entries = [.. content.Entries.Where(entry => !below.Exists(path => $"{entry.Path}/".StartsWith($"{path}/", StringComparison.Ordinal)))],
        };
        var fits = content.Files.Count() <= MaxConfigs
            && content.Files.All(file => file.Content.Length <= (IsPrivate(file, name) ? MaxSecretBytes : MaxConfigBytes));
        if (fits && (!content.IsFolder || IsExactAsConfigs(content, below)))
            AddConfigs(name, target, content);
        else if (!TryAddVolume(name, target, content, below, out var obstacle))
            AddInexact(name, target, content, fits, obstacle);
    }

    private static string Listed(string name) => name is "." or ".." or ['.', '.', '/', ..] ? name : $"./{name}";

    /// <summary>The runtime makes the folders of a tmpfs, for root and only where something is mounted.</summary>
    private static bool IsExactAsConfigs(ProjectPath content, List<string> below)
    {
        var paths = content.Files.Select(file => file.Path).Concat(below).ToList();
        return content.Entries.All(entry => entry.Kind == EntryKind.Folder
            ? entry is { Uid: 0, Gid: 0, Mode: ProjectEntry.UsualFolderMode }
                && (entry.Path.Length == 0 || paths.Exists(path => path.StartsWith($"{entry.Path}/", StringComparison.Ordinal)))
            : entry is { Kind: EntryKind.File, Content.Length: > 0, Mode: <= Permissions });
    }

    private void AddInexact(string name, string target, ProjectPath content, bool fits, string obstacle)
    {
        if (!fits)
        {
            context.Refuse("volumes", $"{name} cannot be copied to the cluster: "
                + $"configs hold {MaxConfigs} files of 1000 KB at most, and {obstacle}");
            return;
        }
        context.Note("volumes", $"{name} is copied to the cluster without symlinks, "
            + $"empty folders and the owners of folders, and an empty file gets a newline: {obstacle}");
        AddConfigs(name, target, content);
    }

    private void AddConfigs(string name, string target, ProjectPath content)
    {
        if (content.IsFolder)
            container.Mounts!.Add(new() { Type = "tmpfs", Target = target, ReadOnly = true, TmpfsOptions = new() { Mode = ProjectEntry.UsualFolderMode } });
        else if (content.Root.Content.Length == 0)
            context.Note("volumes", $"{name} is empty, so Skep adds a newline: a config cannot be empty");
        foreach (var file in content.Entries.Where(entry => entry.Kind == EntryKind.File))
            AddFile(name, target, file, IsPrivate(file, name));
    }

    private bool TryAddVolume(string name, string target, ProjectPath content, List<string> below, out string obstacle)
    {
        var volume = FileVolume.Of(context, name, WithMountPoints(content, target, below));
        context.WantsSystemImage |= !volume.IsDeployed;
        obstacle = volume.Obstacle ?? "";
        if (volume.Obstacle is not null)
            return false;
        context.FileVolumes.Add(volume);
        var mount = volume.MountAt(target);
        (mount.ReadOnly, mount.VolumeOptions!.Subpath) = (true, content.IsFolder ? "" : Docker.VolumeLabels.SingleFile);
        container.Mounts!.Add(mount);
        // The runtime cannot make a mount point in a read-only volume. So no task starts before this file is there.
        if (volume.LastFile is { } last && content.IsFolder)
            AddFile(name, target, last, IsPrivate(last, name));
        return true;
    }

    /// <summary>Adds what other mounts need, as Docker would in the folder itself.</summary>
    private ProjectPath WithMountPoints(ProjectPath content, string target, List<string> below)
    {
        var entries = content.Entries.ToList();
        var known = entries.Select(entry => entry.Path).ToHashSet();
        foreach (var path in below.Order(StringComparer.Ordinal))
        {
            var parts = path.Split('/');
            for (var length = 1; length <= parts.Length; length++)
            {
                var isFile = length == parts.Length && MountTranslation.IsFileAt(context, $"{target}/{path}");
                if (string.Join('/', parts[..length]) is var missing && known.Add(missing))
                    entries.Add(new(missing, isFile ? EntryKind.File : EntryKind.Folder, ProjectEntry.UsualFolderMode, 0, 0, []));
            }
        }
        return content with { Entries = entries };
    }

    private void AddLegacy(ShippedPath shipped, Mounted mounted)
    {
        if (shipped.Content.IsFolder)
        {
            context.Note("volumes", $"for now, {mounted.Target} also shows the image's files, and what the service "
                + "writes there is lost with its task. From the service's next change on, "
                + $"{shipped.Name} is read-only, unless you list it under {Translation.DataFoldersKey}");
        }
        foreach (var file in shipped.Content.Files.Take(MaxConfigs + 1))
        {
            var mode = (file.Mode & 0b001_000_000) != 0 ? 0b101_101_101u : 0b100_100_100u;
            AddFile(shipped.Name, mounted.Target, file with { Uid = 0, Gid = 0, Mode = mode }, isSecret: false);
        }
    }

    private void AddFile(string name, string target, ProjectEntry file, bool isSecret)
    {
        var prefix = $"{context.Project.Name}_{(file.Path.Length == 0 ? name : $"{name}/{file.Path}")}";
        var content = file.Content.Length == 0 ? "\n"u8.ToArray() : file.Content;
        var wanted = new WantedFile(
            isSecret ? ContentName.OfSecret(prefix, content) : ContentName.OfConfig(prefix, content), content, Labels.Of(context.Project.Name));
        var place = new FileTarget
        {
            Name = file.Path.Length == 0 ? target : $"{target.TrimEnd('/')}/{file.Path}",
            UID = file.Uid.ToString(CultureInfo.InvariantCulture),
            GID = file.Gid.ToString(CultureInfo.InvariantCulture),
            Mode = file.Mode & Permissions,
        };
        (isSecret ? context.Secrets : context.Configs).Add(wanted);
        if (isSecret)
            container.Secrets!.Add(new() { SecretName = wanted.Name, File = place });
        else
            container.Configs!.Add(new() { ConfigName = wanted.Name, File = place });
    }
}
