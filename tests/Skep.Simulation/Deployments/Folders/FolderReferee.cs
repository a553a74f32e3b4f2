using System.Text.RegularExpressions;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;

namespace Skep.Simulation.Deployments.Folders;

/// <summary>Reads only the disks, the snapshots, and the plans that the user has seen.</summary>
internal sealed partial class FolderReferee(VolumeWorld world, Violated violated)
{
    private readonly HashSet<string> _expected = [];
    private readonly HashSet<string> _acknowledged = [];
    private readonly Dictionary<string, VolumeCopy> _foreign = [];
    private bool _isReplacing;
    private int _writes;

    public void Write(VolumeCopy folder)
    {
        if (_expected.Except(folder.Writes).FirstOrDefault() is { } missing)
            violated(Invariant.CurrentWrites, $"{folder.Name} is used on {folder.Host.Name} without {missing}");
        if (folder.Writes.Contains(SimulatedDisks.Torn))
            violated(Invariant.CurrentWrites, $"{folder.Name} is used half restored on {folder.Host.Name}");
        folder.Writes.Add($"w{++_writes}");
        world.Disks.StateOf(folder).Changed = world.Cluster.Clock.Wall;
        _acknowledged.Add(folder.Writes[^1]);
        if (!_isReplacing)
            _expected.Add(folder.Writes[^1]);
    }

    /// <summary>Puts a file into a folder that is not the project's to back up or replace.</summary>
    /// <returns>What removes it again.</returns>
    public Action AddForeignFile(VolumeCopy folder)
    {
        var file = $"foreign{++_writes}";
        folder.Writes.Add(file);
        _foreign[file] = folder;
        return () => _ = _foreign.Remove(file) && folder.Writes.Remove(file);
    }

    /// <summary>With --replace, the files of this folder need only stay in a kept copy.</summary>
    public void AllowReplacing(VolumeCopy folder)
    {
        foreach (var file in folder.Writes.Where(_foreign.Remove))
            _acknowledged.Add(file);
    }

    /// <summary>A plan may give up what its snapshot lacks.</summary>
    /// <param name="volume">The name under which the deployed project saves its folder.</param>
    public void Read(string line, string volume)
    {
        if (Restore().Match(line) is not { Success: true, Groups: var found })
            return;
        if (found["volume"].Value != volume)
        {
            if (found["volume"].Value == FolderFile.Volume)
                violated(Invariant.OwnFolders, $"the plan restores the folder of the project's former name: {line}");
            return;
        }
        _expected.IntersectWith(found["id"].Success
            ? world.Storage.SnapshotsOf(volume).Single(stored => stored.Snapshot.ShortId == found["id"].Value).Writes
            : world.Disks.Kept.First(kept => (kept.Key.Volume, kept.Key.Name) == (volume, found["kept"].Value)).Value);
        _isReplacing = true;
    }

    public void Settle() => _isReplacing = false;

    public void CheckStart(Container container)
    {
        if (container.Service.StartsWith(Docker.VolumeLabels.Stack, StringComparison.Ordinal)
            && container.Volumes.Find(copy => copy.Name == FolderFile.Path) is { } live)
            violated(Invariant.OwnFolders, $"{container} starts on the live folder {live.Name}");
    }

    public void CheckDisks()
    {
        var saved = world.Helpers.SelectMany(helper => helper.Volumes).Distinct().SelectMany(world.Storage.SnapshotsOf)
            .SelectMany(stored => stored.Writes).ToHashSet();
        foreach (var (file, folder) in _foreign)
        {
            if (folder.IsDestroyed || !folder.Writes.Contains(file))
                violated(Invariant.OwnFolders, $"{file} is gone from {folder.Name} on {folder.Host.Name}");
            if (saved.Contains(file))
                violated(Invariant.OwnFolders, $"{file} of {folder.Name} on {folder.Host.Name} is in a backup");
        }
        var copies = world.Helpers.SelectMany(helper => helper.Volumes).Append(FolderFile.Path).Distinct().SelectMany(world.Disks.CopiesOf);
        if (_acknowledged.Except(copies.SelectMany(copy => copy)).FirstOrDefault() is { } lost)
            violated(Invariant.KeptWrites, $"{lost} is neither in a folder nor in a kept copy");
    }

    [GeneratedRegex(@"^restore +(?<volume>\S+) .*?from (snapshot (?<id>\w+)|(?<kept>kept-\S+))")]
    private static partial Regex Restore();
}
