using Skep.Client;
using Skep.Docker.Access;
using Skep.Simulation.Deployments.Cluster;
using Skep.Stacks.Engine;

namespace Skep.Simulation.Deployments.Interruptions;

/// <summary>Changes a request or its answer, as a bug would.</summary>
internal delegate Task<ApiResponse> Interceptor(ApiRequest request, Func<ApiRequest, Task<ApiResponse>> next);

/// <summary>Runs any command on the real failover client. It can lose a write, or be stopped after one.</summary>
internal sealed class CommandProcess(SimulatedCluster cluster, InMemoryApi api, string user)
{
    private readonly TaskCompletionSource _stopped = new(), _woken = new();
    private readonly SleepingClock _clock = new(cluster.Clock.ForProcess(() => true));
    private readonly DiagnosisFilter _diagnosis = new();
    private Task _running = Task.CompletedTask;

    public Permit Permit { get; init; } = Permit.All;

    public LostWrite? Lost { get; init; }

    /// <summary>The write after which it is killed, or falls asleep if <see cref="WakeAsync"/> follows; 0 for none.</summary>
    public int StoppedAfter { get; init; }

    /// <summary>The same for the first write after which this holds.</summary>
    public Func<bool> StopsWhen { get; init; } = () => false;

    public Interceptor? Interceptor { get; init; }

    public ManagerPool Managers => field ??= new(cluster, SendAsync) { Fault = Lost };

    /// <summary>Those that the manager has accepted.</summary>
    public List<ApiRequest> Writes { get; } = [];

    public bool IsStopped => _stopped.Task.IsCompleted && !_woken.Task.IsCompleted;

    /// <summary>Null unless it has failed.</summary>
    public CommandException? Error { get; private set; }

    /// <summary>Returns when the command has ended or was stopped.</summary>
    public async Task RunAsync(Func<DeployContext, Task> command) =>
        await await Task.WhenAny(_running = ExecuteAsync(command), _stopped.Task);

    /// <summary>Returns when the command has ended.</summary>
    public Task WakeAsync()
    {
        _woken.SetResult();
        _clock.Wake();
        return _running;
    }

    private async Task ExecuteAsync(Func<DeployContext, Task> command)
    {
        using var docker = Managers.Connect(_clock);
        try
        {
            await command(new(docker, _clock, new LineProgress(line => cluster.Trace.Write($"    {user} prints: {line}")))
            {
                User = user,
                NewId = cluster.NewId,
                FindCredentials = (_, _) => Task.FromResult<RegistryCredentials?>(null),
            });
        }
        catch (CommandException e)
        {
            cluster.Trace.Note($"  {user} fails: {e.Message}");
            Error = e;
        }
    }

    private async Task<ApiResponse> SendAsync(ApiRequest request)
    {
        if (IsStopped)
            await _woken.Task;
        // The explanation of a failure uses the thread pool.
        if (_diagnosis.Refuse(request) is { } refusal)
            return refusal;

        request = request with { Permit = Permit };
        var response = await (Interceptor?.Invoke(request, api.SendAsync) ?? api.SendAsync(request));
        if (!request.IsWrite || request.Path == "/skep/admission")
            return response;
        cluster.Trace.Write($"      {user}: {request.Method} {request.Path} {(response.IsSuccess ? "" : response.Body.Trim())}");
        if (!response.IsSuccess)
            return response;
        Writes.Add(request);
        if (Writes.Count == StoppedAfter || StopsWhen())
        {
            _clock.Sleep();
            _stopped.SetResult();
            await _woken.Task;
        }
        return response;
    }
}
