using Skep.Planning.Specs;

namespace Skep.Planning.Databases;

/// <summary>Finds the path at which a service expects a data file that it no longer mounts.</summary>
internal static class FileDestination
{
    private static readonly char[] s_separators = [' ', '\t', '\n', '=', ':', ';', ',', '?', '"', '\''];

    /// <returns>Null unless that path is in a local volume.</returns>
    public static (Mount Folder, string Target)? Of(Mount file, ServiceSpec former, ServiceSpec wanted)
    {
        var candidates = ChangedSettings(file.Target, former, wanted).Append(file.Target).Concat(InNewFolder(file, former, wanted));
        foreach (var path in candidates.Where(IsPlain))
        {
            if (DatabaseFiles.FolderAround(wanted, path) is { } folder && IsFolder(folder)
                && wanted.Mounts().All(mount => mount.Target != path))
                return (folder, path);
        }
        return null;
    }

    private static bool IsFolder(Mount mount) =>
        !mount.ReadOnly && VolumeLabels.IsNamed(mount) && VolumeRecord.AppliesTo(mount) && !DatabaseFiles.IsDataFile(mount);

    private static bool IsPlain(string path) => path.Split('/') is ["", .. var names] && names.All(name => name is not ("" or "." or ".."));

    private static List<string> SettingsOf(ServiceSpec spec) => spec.TaskTemplate.ContainerSpec is { } container
        ? [.. container.Env ?? [], .. container.Command ?? [], .. container.Args ?? []]
        : [];

    /// <summary>DB=/app/app.db has become DB=/data/shop.db.</summary>
    private static IEnumerable<string> ChangedSettings(string path, ServiceSpec former, ServiceSpec wanted)
    {
        var (before, after) = (SettingsOf(former), SettingsOf(wanted));
        return
            from old in before.Except(after)
            let at = old.IndexOf(path, StringComparison.Ordinal)
            where at >= 0 && old[(at + path.Length)..].Split(s_separators)[0].Length == 0
            from setting in after.Except(before)
            where setting.StartsWith(old[..at], StringComparison.Ordinal)
            select setting[at..].Split(s_separators)[0];
    }

    /// <summary>
    /// A database among the program's own files needs another path, which the image or a config may set. It keeps its
    /// name in the only new volume: where a setting mentions that name, or else at the top.
    /// </summary>
    private static IEnumerable<string> InNewFolder(Mount file, ServiceSpec former, ServiceSpec wanted)
    {
        var added = wanted.Mounts().Where(mount => IsFolder(mount) && !former.TaskTemplate.Sources().Contains(mount.Source)).ToList();
        if (added is not [var only] || !DatabaseFiles.IsNamedAsDatabase(file))
            return [];
        var (folder, name) = ($"{only.Target.TrimEnd('/')}/", Path.GetFileName(file.Target));
        return SettingsOf(wanted).SelectMany(setting => setting.Split(s_separators)).Select(word => $"/{word.TrimStart('/')}")
            .Where(path => path.StartsWith(folder, StringComparison.Ordinal))
            .Where(path => Path.GetFileName(path) == name || DatabaseFiles.HasDatabaseName(path))
            .OrderBy(path => Path.GetFileName(path) != name)
            .Append(folder + name);
    }
}
