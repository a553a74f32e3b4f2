using Skep.Docker;
using Skep.Planning.Databases;

namespace Skep.Compose.Folders;

/// <summary>Decides whether a mounted path is a single file with data, such as acme.json. The rules are those of folders.</summary>
/// <param name="name">The path in the project.</param>
/// <param name="volume">The name that its volume has, or would get.</param>
internal sealed class DataFiles(string name, string volume, ProjectState state)
{
    private const string DataKey = Translation.DataFoldersKey;

    private static readonly ProjectEntry s_empty = new("", EntryKind.File, 0b110_100_100, 0, 0, []);

    /// <param name="look">Reads the local path.</param>
    /// <param name="isListed">Whether the project lists it as data.</param>
    /// <param name="mayBeData">Whether a service mounts it writable, and none has it as code.</param>
    /// <param name="targets">Where services mount it.</param>
    /// <returns>Null if it is a folder, or code.</returns>
    public DataFile? Find(Func<ProjectPath?> look, bool isListed, bool mayBeData, IEnumerable<string> targets)
    {
        var running = ProjectState.MountsOf(volume, state.Running).ToList();
        var wasFile = running.Concat(ProjectState.MountsOf(volume, state.Released))
            .FirstOrDefault()?.VolumeOptions?.Subpath == VolumeLabels.SingleFile;
        if (!(isListed || mayBeData) || (running.Count > 0 && !wasFile))
            return null;

        var local = look() is { IsFolder: false, Problem: null } found ? found.Root : null;
        var isEmpty = local is null or { Content.Length: 0 };
        if (!wasFile && (local is null || !(isListed || isEmpty || state.Volumes.Contains(volume))))
            return null;

        var empty = local is null ? s_empty : new("", EntryKind.File, local.Mode, local.Uid, local.Gid, []);
        var (why, seed) = (isListed, isEmpty, IsMounted: running.Count > 0) switch
        {
            (true, _, true) or (_, true, true) => (null, empty),
            (true, _, false) => ("a new volume starts with the local file, and later edits are not deployed", local ?? empty),
            (_, true, false) => ($"the file is {(local is null ? "missing here" : "empty")}, so it is treated as data", empty),
            _ => ($"the local file is not deployed. If it is data, list it under {DataKey}. If it is code, add :ro", empty),
        };
        return new(name, volume, why is null ? null : $"{name} is the volume {volume}: {why}", new([seed]))
        {
            IsNewDatabase = !wasFile && !state.Volumes.Contains(volume) && DatabaseFiles.IsDatabase(local?.Content, targets.Append(name)),
        };
    }
}
