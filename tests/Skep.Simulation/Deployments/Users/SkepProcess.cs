using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Docker;
using Skep.Planning;
using Skep.Simulation.Deployments.Cluster;
using Skep.Stacks.Engine;

namespace Skep.Simulation.Deployments.Users;

/// <summary>
/// Runs one command with the real engine and the real API client, notes its writes, and injects its faults.
/// </summary>
internal sealed class SkepProcess(SimulatedCluster cluster, InMemoryApi api, Command command,
    Mutant mutant) : IDeployProgress
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _killed = new();
    private readonly DiagnosisFilter _diagnosis = new();
    private bool _hasLocked;

    public event Action? PlanShown;

    /// <summary>Raised at its first successful write to a config, with which it takes the project's lease.</summary>
    public event Action? Locked;

    public event Action<ServiceWrite>? ServiceWritten;

    private bool IsAlive => !_killed.Task.IsCompleted;

    /// <summary>Returns when the command has ended or was killed.</summary>
    public async Task RunAsync()
    {
        var run = ExecuteAsync();
        await await Task.WhenAny(run, _killed.Task);
        cluster.Trace.Note($"  {command.Name}: {command.Outcome} {command.Message}");
    }

    public void Planned(DeployPlan plan)
    {
        command.Plan = plan;
        var lines = plan.Services.Where(step => step.IsChange).Select(step => $"{step.Action} {step.Name}")
            .Concat(plan.Removed.Select(service => $"Remove {service.Spec.Name}"))
            .Concat(plan.Volumes.Select(volume => $"{volume.Name} {volume.State} on {volume.Hostname}"));
        cluster.Trace.Note($"  {command.Name} plans: {string.Join(", ", lines)}");
        PlanShown?.Invoke();
    }

    public void Report(string line) => cluster.Trace.Write($"    {command.Name} prints: {line}");

    public void Waiting(string line)
    {
    }

    private async Task ExecuteAsync()
    {
        using var docker = new ManagerPool(cluster, SendAsync) { Fault = FaultOf(command), Spares = LetsRivalIn }.Connect(() => IsAlive);
        var clock = new PollingClock(cluster, cluster.Clock.ForProcess(() => IsAlive));
        var engine = new DeployEngine(new DeployContext(docker, clock, this)
        {
            User = command.Name,
            NewId = cluster.NewId,
            FindCredentials = (_, _) => Task.FromResult<RegistryCredentials?>(null),
        });
        var options = new DeployOptions
        {
            IsDryRun = command.IsDryRun,
            Timeout = s_timeout,
            AbandonedVolumes = command.Abandoned,
        };
        try
        {
            command.Plan = command.IsRollback
                ? await engine.RollBackAsync(ComposeFile.Stack, command.To, options, CancellationToken.None)
                : await engine.DeployAsync(command.File!.Deployment, options, CancellationToken.None);
            command.Outcome = Outcome.Succeeded;
        }
        catch (CommandException error)
        {
            command.Error = error;
            command.Differences = (error as DeployFailedException)?.Differences ?? [];
            command.Outcome = error switch
            {
                DeployRefusedException => Outcome.Refused,
                DeployFailedException => Outcome.Failed,
                _ => Outcome.Aborted,
            };
        }
        mutant.ChangeOutcome(command);
    }

    /// <summary>A rival rightly takes the lease of a command that reaches no manager for long.</summary>
    private static LostWrite? FaultOf(Command command) =>
        command is { HasRival: true, Lost.Outage: Outage.Disconnection } ? command.Lost with { Outage = Outage.Silence } : command.Lost;

    /// <summary>The outcome is checked when the command ends, so its rival must not begin long before.</summary>
    private bool LetsRivalIn(ApiRequest request) => command.HasRival
        && (request.Body.Contains($"\"{LeaseLabels.Token}\":\"\"", StringComparison.Ordinal)
            || (request.Method == "DELETE" && request.Path.StartsWith("/configs", StringComparison.Ordinal)));

    private async Task<ApiResponse> SendAsync(ApiRequest request)
    {
        await HangIfKilledAsync();
        if (_diagnosis.Refuse(request) is { } refusal)
            return refusal;
        var response = await mutant.SendAsync(request, command, request.IsWrite ? WriteAsync : api.SendAsync);
        if (request.IsWrite && command.Writes.Count == command.KilledAfter && command.KilledAfter > 0)
        {
            command.Outcome = Outcome.Killed;
            _killed.TrySetResult();
        }
        await HangIfKilledAsync();
        return response;
    }

    private Task HangIfKilledAsync() => IsAlive ? Task.CompletedTask : new TaskCompletionSource().Task;

    private async Task<ApiResponse> WriteAsync(ApiRequest request)
    {
        var path = request.Path.Split('/');
        var old = path is ["", "services", var id, ..] ? cluster.FindService(id) : null;
        var response = await api.SendAsync(request);
        // This endpoint only asks whether the manager would accept a spec.
        if (path[1] == "skep")
            return response;
        command.Writes.Add(request);
        if (!_hasLocked && response.IsSuccess && request is { Method: "POST" } && path[1] == "configs")
        {
            _hasLocked = true;
            Locked?.Invoke();
        }
        var name = old?.Spec.Annotations.Name
            ?? (path[^1] == "create" ? (string?)JsonNode.Parse(request.Body)!["Name"] : null);
        name ??= cluster.State.Configs.GetValueOrDefault(path[2])?.Spec.Annotations.Name;
        cluster.Trace.Write($"      {command.Name}: {request.Method} {request.Path} {name} {(response.IsSuccess ? "" : response.Body.Trim())}");
        var now = path[1] == "services" && name is not null ? cluster.FindService(name) : null;
        if (response.IsSuccess
            && (old ?? now)?.Spec.Annotations.Labels.GetValueOrDefault(DockerLabels.Stack) == ComposeFile.Stack)
        {
            var write = new ServiceWrite(name!, IsCreation: old is null,
                now is null ? null : ServiceShape.Of(now, cluster.State))
            {
                EmptyRun = now?.Spec.ReplicatedJob?.TotalCompletions == 0 ? (now.Id, now.JobStatus.JobIteration.Index) : null,
            };
            ServiceWritten?.Invoke(write);
            command.ServiceWrites.Add(write);
        }
        return response;
    }
}
