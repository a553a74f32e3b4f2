using Skep.Docker;
using Skep.Planning.Specs;

namespace Skep.Compose.Folders;

/// <summary>Decides whether a mounted path is a single file with data, such as app.db. The rules are those of folders.</summary>
/// <param name="name">The path in the project.</param>
/// <param name="volume">The name that its volume has, or would get.</param>
internal sealed class DataFiles(string name, string volume, ProjectState state)
{
    private const string DataKey = Translation.DataFoldersKey;

    private static readonly ProjectEntry s_empty = new("", EntryKind.File, 0b110_100_100, 0, 0, []);

    /// <param name="look">Reads the local path.</param>
    /// <param name="isListed">Whether the project lists it as data.</param>
    /// <param name="mayBeData">Whether a service mounts it writable, and none has it as code.</param>
    /// <returns>Null if it is a folder, or code.</returns>
    public DataFile? Find(Func<ProjectPath?> look, bool isListed, bool mayBeData)
    {
        var mounts = MountsIn(state.Running).Concat(MountsIn(state.Released)).ToList();
        var wasFile = mounts.Exists(mount => mount.VolumeOptions?.Subpath == VolumeLabels.SingleFile);
        if (!(isListed || mayBeData) || (mounts.Count > 0 && !wasFile))
            return null;

        var local = look() is { IsFolder: false, Problem: null } found ? found.Root : null;
        var isEmpty = local is null or { Content.Length: 0 };
        if (!wasFile && (local is null || !(isListed || isEmpty || state.Volumes.Contains(volume))))
            return null;

        string Note(string why) => $"{name} is the volume {volume}: {why}";
        var empty = local is null ? s_empty : new("", EntryKind.File, local.Mode, local.Uid, local.Gid, []);
        var isDeployed = MountsIn(state.Running).Any();
        var (note, seed) = (isListed, isEmpty, isDeployed) switch
        {
            (true, _, true) or (_, true, true) => (null, empty),
            (true, _, false) => (Note("a new volume starts with the local file, and later edits are not deployed"), local ?? empty),
            (_, true, false) => (Note("the file is empty, so it is treated as data"), empty),
            _ => (Note($"the local file is not deployed. If it is data, list it under {DataKey}. If it is code, add :ro"), empty),
        };
        return new(name, volume, note, new([seed]), isDeployed);
    }

    private IEnumerable<Mount> MountsIn(IReadOnlyDictionary<string, ServiceSpec> services) =>
        services.Values.SelectMany(spec => spec.Mounts()).Where(mount => mount.Source == volume);
}
