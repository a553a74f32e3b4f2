using Skep.Client;
using Skep.Simulation.Deployments.Cluster;
using Skep.Volumes.Helpers;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Simulation.Deployments.Files;

/// <summary>The files that containers keep beside a data file, and what helpers do with them.</summary>
internal sealed class SimulatedJournals(SimulatedCluster cluster)
{
    private readonly Dictionary<VolumeCopy, List<string>> _saved = [];
    private readonly HashSet<Container> _frozen = [];

    /// <summary>The rows in each container's own file system.</summary>
    public Dictionary<Container, List<string>> InContainers { get; } = [];

    /// <summary>The copies whose file no task can mount any more.</summary>
    public HashSet<VolumeCopy> Retired { get; } = [];

    public HashSet<(VolumeCopy File, VolumeCopy Folder)> Delivered { get; } = [];

    public bool IsFrozen(Container container) => _frozen.Contains(container);

    /// <summary>A helper does this when its command ends.</summary>
    public void Thaw() => _frozen.Clear();

    /// <param name="helper">Does the requests about other things, and takes the time for these.</param>
    public async Task<object?> AskAsync(HelperRequest request, Func<HelperRequest, Task<object?>> helper)
    {
        if (request is Finish)
            Thaw();
        if (request is not (FindFiles or PrepareFolder or Freeze or SaveJournals or RetireFiles or DeliverFile))
            return await helper(request);
        return await helper(new ClearStaging()) is null ? null : Apply(request);
    }

    private object Apply(HelperRequest request)
    {
        if (request is FindFiles find)
        {
            var hasJournal = InContainers.Keys.Any(one => one.IsRunning && one.Task.Spec.ServiceId == find.ServiceId);
            return find.Paths.Take(hasJournal ? 1 : 0).ToArray();
        }
        var host = cluster.Hosts.Single(one => one.Volumes.ContainsKey(NotesFile.FolderVolume));
        List<Container> UsersOf(IEnumerable<string> volumes) => cluster.Containers.FindAll(container =>
            container.IsRunning && container.Host == host && container.Volumes.Exists(copy => volumes.Contains(copy.Name)));
        switch (request)
        {
            case Freeze freeze:
                _frozen.UnionWith(UsersOf(freeze.Volumes));
                break;
            case SaveJournals { Volume: var volume } when !Retired.Contains(host.Volumes[volume]):
                _saved[host.Volumes[volume]] = [.. UsersOf([volume]).SelectMany(one => InContainers.GetValueOrDefault(one) ?? [])];
                break;
            case RetireFiles retire:
                if (UsersOf(retire.Volumes).Exists(container => !IsFrozen(container)))
                    throw new CommandException("a container has started meanwhile");
                Retired.UnionWith(retire.Volumes.Select(name => host.Volumes[name]));
                foreach (var container in UsersOf(retire.Volumes))
                {
                    container.Kill();
                    container.Report();
                }
                break;
            case DeliverFile { Place: var place }:
                var (file, folder) = (host.Volumes[place.Volume], host.Volumes[place.Folder]);
                if (Delivered.Add((file, folder)))
                {
                    folder.Writes.Clear();
                    folder.Writes.AddRange(file.Writes.Concat(_saved.GetValueOrDefault(file) ?? []));
                }
                return "";
        }
        return new Done();
    }
}
