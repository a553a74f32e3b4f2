using Skep.Docker;
using Skep.Planning;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Asks the nodes whether they have a volume, without running anything. A global job bind-mounts the volume's folder
/// and names an image that cannot exist. An engine checks the mounts first, so the error with which it rejects the task
/// is the answer.
/// </summary>
public sealed class VolumeProbe(DeployContext context, Leases leases)
{
    private const string DefaultDataRoot = "/var/lib/docker";

    private static readonly string Name = VolumeLabels.ProbePrefix[$"{VolumeLabels.Stack}_".Length..];

    /// <summary>Engines do not try to pull an image ID.</summary>
    private static readonly string s_noImage = $"sha256:{new string('0', 64)}";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>An older probe was left by a command that was killed.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    private readonly DockerApi _api = context.Api;

    /// <returns>By volume. Nodes that take no tasks cannot answer, and none does if the user may not mount host paths.</returns>
    public async Task<Dictionary<string, VolumeSearch>> SearchAsync(
        IReadOnlyList<string> volumes, ClusterFacts cluster, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(volumes);
        ArgumentNullException.ThrowIfNull(cluster);
        var answers = volumes.ToDictionary(volume => volume, _ => new Dictionary<string, bool>());
        try
        {
            // The volumes of a namespace have other names on the nodes.
            if (cluster.Namespace.Length == 0)
                await AskAsync(answers, cluster, cancellation);
        }
        catch (DockerException e) when (e.IsForbidden)
        {
            // The plan says which nodes were not asked.
        }
        static HashSet<string> Nodes(Dictionary<string, bool> answers, bool hasVolume) =>
            [.. answers.Keys.Where(node => answers[node] == hasVolume)];
        return answers.ToDictionary(
            volume => volume.Key, volume => new VolumeSearch(Nodes(volume.Value, true), Nodes(volume.Value, false)));
    }

    /// <param name="answers">By volume and node ID: whether the node has it.</param>
    private async Task AskAsync(
        Dictionary<string, Dictionary<string, bool>> answers, ClusterFacts cluster, CancellationToken cancellation)
    {
        // The manager's own engine answers directly, also while it is drained.
        var engine = await _api.InfoAsync(cancellation);
        foreach (var (volume, nodes) in answers.Where(_ => cluster.FindNode(engine.Swarm.NodeID) is not null))
        {
            if (SavedFolder.Parse(volume) is null && await IsOnManagerAsync(volume, cancellation) is { } isThere)
                nodes[engine.Swarm.NodeID] = isThere;
        }

        var active = cluster.Nodes.Where(node => node.TakesTasks()
            && DockerLabels.NamespaceOf(node) is null)
            .Select(node => node.ID)
            .ToList();
        await NodeJob.RemoveLeftoversAsync(_api, VolumeLabels.ProbePrefix, context.Clock.GetUtcNow() - MaxAge, cancellation);
        var wait = new TaskWait(context, Timeout, leases);
        foreach (var root in DataRootsOf(engine))
        {
            if (answers.Where(volume => !active.TrueForAll(volume.Value.ContainsKey)).ToDictionary() is { Count: > 0 } open)
                await ProbeAsync(root, open, active, wait, cancellation);
        }
    }

    /// <returns>Null if the manager has no engine that answers.</returns>
    private async Task<bool?> IsOnManagerAsync(string volume, CancellationToken cancellation)
    {
        try
        {
            return await _api.Volumes.FindAsync(volume, cancellation) is not null;
        }
        catch (DockerException e) when (e.Status >= 500)
        {
            return null;
        }
    }

    /// <summary>Managers do not know the nodes' data roots. Most are like the manager's, with their own hostname in it.</summary>
    private static IEnumerable<string> DataRootsOf(Types.SystemInfo engine)
    {
        var parts = engine.DockerRootDir.Split('/')
            .Select(part => part.Length > 0 && part == engine.Name ? "{{.Node.Hostname}}" : part);
        return new[] { string.Join('/', parts), DefaultDataRoot }.Where(root => root.Length > 0).Distinct();
    }

    private async Task ProbeAsync(
        string root, Dictionary<string, Dictionary<string, bool>> answers, List<string> nodes, TaskWait wait,
        CancellationToken cancellation)
    {
        var jobs = new Dictionary<string, NodeJob>();
        try
        {
            foreach (var volume in answers.Keys)
                jobs[volume] = await NodeJob.StartAsync(_api, VolumeLabels.Stack, Name + context.NewId(), SpecOf(root, volume), null);
            List<string> ids = [.. jobs.Values.Select(job => job.Id)];
            var (open, names) = (jobs.Keys.ToHashSet(), string.Join(", ", jobs.Keys.Except([VolumeLabels.GenerationsVolume])));
            do
            {
                context.Progress.Waiting(names.Length > 0 ? $"searching the nodes for {names}" : "asking the nodes about their data");
                var tasks = await wait.NextAsync(() => _api.Tasks.ListAnyAsync(Filter.Service, ids, cancellation), cancellation);
                foreach (var (volume, job) in jobs)
                {
                    var rejected = tasks.Where(task => task.ServiceID == job.Id && task.HasFailed()).ToList();
                    foreach (var task in rejected)
                    {
                        if (AnswerOf(task, volume) is { } hasVolume)
                            answers[volume].TryAdd(task.NodeID, hasVolume);
                    }
                    if (!nodes.Except(answers[volume].Keys).Except(rejected.Select(task => task.NodeID)).Any())
                        open.Remove(volume);
                }
            }
            while (open.Count > 0 && !wait.HasTimedOut);
        }
        finally
        {
            foreach (var job in jobs.Values)
                await job.DisposeAsync();
        }
    }

    /// <returns>Null if the node has another data root.</returns>
    private static bool? AnswerOf(Types.Task task, string volume) => task.Error() switch
    {
        TaskError.MissingImage => true,
        // The error ends with the path that is missing.
        TaskError.MissingBindSource when task.Status.Err.TrimEnd().EndsWith(PathOf("", volume), StringComparison.Ordinal) => false,
        _ => null,
    };

    private static Types.ServiceSpec SpecOf(string root, string volume) => new()
    {
        Mode = new() { GlobalJob = new() },
        TaskTemplate = new()
        {
            ContainerSpec =
                new() { Image = s_noImage, Mounts = [MountOf($"{root}/volumes", "/all"), MountOf(PathOf(root, volume), "/one")] },
        },
    };

    private static string PathOf(string root, string volume) => SavedFolder.Parse(volume)?.Path ?? $"{root}/volumes/{volume}";

    /// <summary>An engine allows no other propagation for its own folders.</summary>
    private static Types.Mount MountOf(string source, string target) =>
        new() { Type = "bind", Source = source, Target = target, ReadOnly = true, BindOptions = new() { Propagation = "rslave" } };
}
