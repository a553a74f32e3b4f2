using Skep.Client;
using Skep.Planning;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.Helpers;
using Skep.Work;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>
/// Runs one volume command with the real library and API client. Each write to the API and each request to a helper is
/// a step, after which a fault can strike.
/// </summary>
internal sealed class VolumeProcess(VolumeWorld world, string name) : IDeployProgress, IHelperHost
{
    private readonly SimulatedCluster _cluster = world.Cluster;
    private readonly TaskCompletionSource _killed = new();
    private readonly CancellationTokenSource _interrupted = new();
    private readonly List<SimulatedHelper> _helpers = [];
    private readonly DiagnosisFilter _diagnosis = new();
    private int _steps;

    /// <summary>The number of the step after which <see cref="Fault"/> strikes.</summary>
    public int FaultAfter { get; init; }

    public Action<VolumeProcess>? Fault { get; init; }

    /// <summary>Gets each line that the command prints.</summary>
    public Action<string>? OnLine { get; init; }

    public Docker.Access.Permit Permit { get; init; } = Docker.Access.Permit.All;

    public Outcome Outcome { get; private set; }

    public string Error { get; private set; } = "";

    /// <summary>The write during which a manager fails; null for none.</summary>
    public LostWrite? Lost { get; init; }

    public ManagerPool Managers => field ??= new(_cluster, SendAsync) { Fault = Lost };

    private bool IsAlive => !_killed.Task.IsCompleted;

    public async Task RunAsync(Func<VolumeContext, CancellationToken, Task> command)
    {
        _cluster.Trace.Note($"skep {name}");
        await await Task.WhenAny(ExecuteAsync(command), _killed.Task);
        _cluster.Trace.Note($"  {name}: {Outcome} {Error}");
    }

    public void Kill()
    {
        Outcome = Outcome.Killed;
        _killed.TrySetResult();
        _helpers.ForEach(helper => helper.End());
    }

    public void Interrupt() => _interrupted.CancelInline();

    public void Disconnect() => Managers.Begin(Outage.Disconnection);

    public void Planned(DeployPlan plan) => PlanText.Lines(plan).ToList().ForEach(Report);

    public void Report(string line)
    {
        _cluster.Trace.Write($"    {name} prints: {line}");
        OnLine?.Invoke(line);
    }

    public void Waiting(string line)
    {
    }

    async Task<IHelperConnection> IHelperHost.StartAsync(HelperSpec spec, CancellationToken cancellation)
    {
        await WaitAsync(_cluster.Loop.Delay(_cluster.Between(0.5, 3)), cancellation);
        var host = _cluster.Hosts.FirstOrDefault(host => host.NodeId == spec.Node.ID && host.TakesTasks && host != world.HostWithoutHelpers)
            ?? throw new CommandException($"the helper does not start on {spec.Node.Description.Hostname}");
        if (spec.HasStamps)
            host.EnsureVolume(Docker.VolumeLabels.GenerationsVolume);
        var helper = new SimulatedHelper(world, host, spec);
        _helpers.Add(helper);
        world.Helpers.Add(helper);
        return new Connection(this, helper);
    }

    Task IHelperHost.RemoveAsync(IReadOnlyCollection<string> volumes, CancellationToken cancellation)
    {
        world.Helpers.FindAll(helper => helper.Volumes.Any(volumes.Contains)).ForEach(helper => helper.End());
        return Task.CompletedTask;
    }

    private async Task ExecuteAsync(Func<VolumeContext, CancellationToken, Task> command)
    {
        using var docker = Managers.Connect(() => IsAlive);
        var deploy = new DeployContext(docker, new PollingClock(_cluster, _cluster.Clock.ForProcess(() => IsAlive)), this)
        {
            User = name,
            NewId = _cluster.NewId,
            FindCredentials = (_, _) => Task.FromResult<RegistryCredentials?>(null),
        };
        try
        {
            await command(new(deploy, this) { Timeout = TimeSpan.FromMinutes(2) }, _interrupted.Token);
            Outcome = Outcome.Succeeded;
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            (Outcome, Error) = (Outcome.Failed, e.Message);
        }
        _helpers.ForEach(helper => helper.End());
    }

    private async Task<ApiResponse> SendAsync(ApiRequest request)
    {
        await HangIfKilledAsync();
        if (_diagnosis.Refuse(request) is { } refusal)
            return refusal;
        var response = await world.Mutant.SendAsync(request with { Permit = Permit }, world.Api.SendAsync);
        // Renewals of leases would be most of the steps.
        if (request.IsWrite && !request.Body.Contains(".lease", StringComparison.Ordinal))
            Step($"{request.Method} {request.Path} {(response.IsSuccess ? "" : response.Body.Trim())}");
        await HangIfKilledAsync();
        return response;
    }

    private async Task<TReply> AskAsync<TReply>(
        SimulatedHelper helper, HelperRequest<TReply> request, CancellationToken cancellation)
    {
        await WaitAsync(Task.CompletedTask, cancellation);
        var doing = world.Mutant.AskAsync(request, helper.DoAsync);
        Step($"{helper.Host.Name}: {request}");
        await WaitAsync(doing, cancellation);
        var reply = await doing;
        world.Referee.CheckWrites();
        // A host without power sends nothing, until the connection times out.
        if (reply is null && !helper.HasPower)
            await WaitAsync(_cluster.Loop.Delay(TimeSpan.FromSeconds(30)), cancellation);
        return reply is null || Managers.IsDisconnected
            ? throw new CommandException("the connection to the helper container was lost") : (TReply)reply;
    }

    private void Step(string what)
    {
        _cluster.Trace.Write($"      {name}: {what}");
        if (++_steps == FaultAfter)
            _cluster.Loop.After(TimeSpan.Zero, () => Fault!(this));
    }

    /// <summary>A killed process waits for ever.</summary>
    private async Task WaitAsync(Task task, CancellationToken cancellation)
    {
        var cancelled = new TaskCompletionSource();
        using (cancellation.Register(cancelled.SetResult))
            await Task.WhenAny(task, cancelled.Task);
        await HangIfKilledAsync();
        cancellation.ThrowIfCancellationRequested();
    }

    private Task HangIfKilledAsync() => IsAlive ? Task.CompletedTask : new TaskCompletionSource().Task;

    private sealed class Connection(VolumeProcess process, SimulatedHelper helper) : IHelperConnection
    {
        public HelperAddress Address => new(helper.Name, "");

        public Task<TReply> AskAsync<TReply>(
            HelperRequest<TReply> request, HelperListener listener, CancellationToken cancellation) =>
            process.AskAsync(helper, request, cancellation);

        public ValueTask DisposeAsync()
        {
            helper.End();
            return ValueTask.CompletedTask;
        }
    }
}
