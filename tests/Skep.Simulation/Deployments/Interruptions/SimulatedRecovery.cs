using Skep.Docker;
using Skep.Docker.Access;
using Skep.Errands.Recovery;
using Skep.Leader.Errands;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;
using Skep.Stacks.Engine;
using Skep.State;
using Skep.View.Health;
using Skep.Volumes.Moving;

namespace Skep.Simulation.Deployments.Interruptions;

/// <summary>Gives the leader its real background job for killed commands, and stands for the skep that this job starts.</summary>
internal sealed class SimulatedRecovery : IRecovery, IErrand
{
    private readonly SimulatedCluster _cluster;
    private readonly InMemoryApi _api;
    private ResolveAbandoned _job;

    public SimulatedRecovery(SimulatedCluster cluster, InMemoryApi api)
    {
        (_cluster, _api, _job) = (cluster, api, new(this, cluster.Clock.ForProcess(() => true)));
        cluster.Errands = [.. cluster.Errands, this];
        _ = api.Store.Subscribe(changes => Notes.AddRange(
            from change in changes.OfType<ErrandRecordChange>()
            where change.New is not null
            select RecoveryNote.Parse(change.New!.Content.ToStringUtf8())!));
    }

    public string Name => _job.Name;

    /// <summary>While it is false, the leader is one without this job.</summary>
    public bool IsEnabled { get; set; } = true;

    public bool IsRevoked { get; set; }

    /// <summary>Null if no volume command is simulated.</summary>
    public VolumeWorld? Volumes { get; init; }

    public Interceptor? Interceptor { get; set; }

    /// <summary>Runs in the place of a rollback, which it gets.</summary>
    public Func<DeployContext, Func<Task<RecoveryOutcome>>, Task<RecoveryOutcome>> Around { get; set; } = (_, attempt) => attempt();

    /// <summary>The write after which an attempt is killed; 0 for none.</summary>
    public int KilledAfter { get; set; }

    public List<CommandProcess> Attempts { get; } = [];

    public bool IsBusy { get; private set; }

    /// <summary>What the history gets.</summary>
    public List<RecoveryNote> Notes { get; } = [];

    /// <summary>What skep status reports about a project and its services.</summary>
    public IReadOnlyList<Problem> ProblemsOf(string project) =>
    [
        .. new Api.Swarm.View.StatePicture(_cluster.State, _api.Status, _cluster.Clock.Wall).HealthReport.Conditions
            .Where(condition => condition.Application == project).SelectMany(condition => condition.Causes),
    ];

    /// <summary>Each term has new background jobs.</summary>
    public void BeginTerm() => _job = new(this, _cluster.Clock.ForProcess(() => true));

    public bool IsWokenBy(Change change) => _job.IsWokenBy(change);

    public Task<TimeSpan> RunAsync(ErrandRun run) => IsEnabled ? _job.RunAsync(run) : Task.FromResult(TimeSpan.FromSeconds(1));

    public bool HasAccess(string credential) => !IsRevoked;

    public async Task<RecoveryOutcome> RollBackAsync(Permit permit, string project, string digest, CancellationToken cancellation)
    {
        var process = new CommandProcess(_cluster, _api, "the leader")
        {
            Permit = permit,
            Interceptor = Interceptor,
            StoppedAfter = KilledAfter,
        };
        Attempts.Add(process);
        RecoveryOutcome? outcome = null;
        IsBusy = true;
        await process.RunAsync(async context => outcome = await Around(
            context, () => new ReleaseRecovery(context with { IsRecovery = true }, project).RunAsync(digest, CancellationToken.None)));
        IsBusy = false;
        return outcome ?? throw new ErrandException(process.Error?.Message ?? "killed");
    }

    public async Task<RecoveryOutcome> StartServicesAsync(IReadOnlyList<string> volumes, CancellationToken cancellation)
    {
        var process = new VolumeProcess(Volumes!, "the leader");
        RecoveryOutcome? outcome = null;
        await process.RunAsync(async (context, stop) => outcome = await new PauseRecovery(
            context with { Deploy = context.Deploy with { IsRecovery = true } }).RunForLeaderAsync(volumes.ToHashSet(), stop));
        return outcome ?? throw new ErrandException(process.Error);
    }
}
