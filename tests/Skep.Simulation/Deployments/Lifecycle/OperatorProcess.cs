using System.Globalization;
using Skep.Client;
using Skep.Hosts;
using Skep.Machines;
using Skep.Operations;
using Skep.Operations.Addons;
using Skep.Planning.Recovery;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Stacks;
using Skep.Stacks.Nodes;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>The faults of one command.</summary>
/// <param name="KillOdds">It is killed after one in so many calls that change something or run a script; 0 for never.</param>
/// <param name="FailureOdds">One in so many calls fails, before or after its effect; 0 for none.</param>
internal sealed record CallFaults(int KillOdds = 0, int FailureOdds = 0);

/// <summary>Runs one real operation. It is that operation's ssh, its provider and its add-ons, and injects the faults.</summary>
internal sealed class OperatorProcess(Datacenter datacenter, Cloud cloud, LifecycleMutant mutant, CallFaults faults)
    : ISsh, ISshTunnel, IMachineDriver
{
    private readonly TaskCompletionSource _killed = new();

    public ClusterBackupInfo? Backup { get; init; }

    /// <summary>Those to which a call has failed.</summary>
    public HashSet<Server> Unreached { get; } = [];

    public string Message { get; private set; } = "";

    public string Address { get; private set; } = "";

    public (string User, int? Port) Login => ("root", null);

    public string? Identity => null;

    private SimulatedCluster Cluster => datacenter.Cluster;

    private bool IsAlive => !_killed.Task.IsCompleted;

    public async Task<Outcome> RunAsync(Func<OperationContext, Task> operation)
    {
        var context = new OperationContext
        {
            Output = new TraceWriter(Cluster.Trace),
            Errors = new TraceWriter(Cluster.Trace),
            Clock = new PollingClock(Cluster, Cluster.Clock.ForProcess(() => IsAlive)),
            OpenSsh = _ => this,
            OpenProvider = (_, _) => this,
            OpenApi = (host, _) => Connect(SshTarget.Parse(host!), HostFacts.SkepSocket),
            StartAddon = StartAddonAsync,
        };
        try
        {
            await await Task.WhenAny(operation(context.Confirmed()), _killed.Task);
            return IsAlive ? Outcome.Succeeded : Outcome.Killed;
        }
        catch (CommandException error)
        {
            Message = string.Join(' ', error.Details.Prepend(error.Message));
            return error is DataAtRiskException ? Outcome.Refused : Outcome.Failed;
        }
        finally
        {
            // The process ends, and with it whatever it has not awaited.
            _killed.TrySetResult();
        }
    }

    public Task<string> RunAsync(
        SshTarget target, string script, IReadOnlyList<string>? arguments = null, Stream? input = null,
        CancellationToken cancellation = default)
    {
        var server = datacenter.Find(target)!;
        var shell = new ServerShell(datacenter, server, mutant) { Backup = Backup };
        return CallAsync(
            isStep: true, () => server.IsOn ? shell.RunAsync(script, arguments ?? [], input) : throw Unreachable(server), () =>
                Unreachable(server));
    }

    public RetryPolicy Retry =>
        new(Cluster.Clock.ForProcess(() => IsAlive), RetryPolicy.DefaultTimeout, line => Cluster.Trace.Note($"    {line}"));

    public DockerApi Connect(SshTarget target, string socket)
    {
        var server = datacenter.Find(target)!;
        var api = new ServerApi(datacenter, server, isSkepd: socket == HostFacts.SkepSocket, mutant);
        Exception Broken() =>
            new HttpRequestException("connection closed", server.IsOn && !api.IsListening ? null : Unreachable(server));
        return DockerApi.Connect(new ClientConnection(Cluster, request => CallAsync(request.IsWrite, async () =>
        {
            var response = api.IsListening ? await api.SendAsync(request) : throw Broken();
            if (request.IsWrite)
                Cluster.Trace.Note(
                    $"      {server.Name}: {request.Method} {request.Path} {(response.IsSuccess ? "" : response.Body.Trim())}");
            return response;
        }, Broken)), server.Name);
    }

    public ISshTunnel Forward(SshTarget target, string socket)
    {
        Address = $"{target}";
        return this;
    }

    public Task ForgetAsync(IEnumerable<SshTarget> machines, CancellationToken cancellation) => Task.CompletedTask;

    public Task<IReadOnlyDictionary<string, string>> CreateAsync(MachineOrder order, CancellationToken cancellation) =>
        AskCloudAsync<IReadOnlyDictionary<string, string>>(() =>
        {
            foreach (var name in order.Names)
                cloud.Create(name);
            return new Dictionary<string, string>();
        });

    public Task<IReadOnlyList<Machine>> ListAsync(string? tag, CancellationToken cancellation) =>
        AskCloudAsync<IReadOnlyList<Machine>>(() => [.. cloud.Machines]);

    public Task DestroyAsync(Machine machine, CancellationToken cancellation) => AskCloudAsync(() =>
    {
        cloud.Destroy(machine);
        return true;
    });

    public Task<string?> PriceAsync(string size, CancellationToken cancellation) => Task.FromResult<string?>(null);

    public Task PowerAsync(Machine machine, bool on, CancellationToken cancellation) => throw new NotSupportedException();

    public Task ResizeAsync(Machine machine, string size, CancellationToken cancellation) => throw new NotSupportedException();

    public void Dispose()
    {
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>An add-on is one service without tasks, which has the name and the image of the real one.</summary>
    private static async Task StartAddonAsync(OperationContext context, AddonRequest request, CancellationToken cancellation)
    {
        using var api = context.Connect();
        var (name, image) = (Releases.ServiceOf(request.Addon), request.Image ?? SystemImage.NameOf(Releases.Tag));
        if (await api.Services.FindByNameAsync(name, cancellation) is { } present)
        {
            await api.Services.UpdateAsync(present.ID, spec => spec.TaskTemplate.ContainerSpec!.Image = image, cancellation);
            return;
        }
        await api.Services.CreateAsync(new()
        {
            Name = name,
            Mode = new() { Replicated = new() { Replicas = 0 } },
            TaskTemplate = new() { ContainerSpec = new() { Image = image } },
        }, cancellation);
    }

    private Task<T> AskCloudAsync<T>(Func<T> answer) =>
        CallAsync(isStep: true, () => Task.FromResult(answer()), () => new CommandException("the provider does not answer"));

    /// <param name="isStep">Whether the process may be killed after it.</param>
    private async Task<T> CallAsync<T>(bool isStep, Func<Task<T>> call, Func<Exception> failure)
    {
        await HangIfKilledAsync();
        var (fails, hasEffect) = (Happens(faults.FailureOdds), Cluster.Random.Next(2) == 0);
        await Cluster.Loop.Delay(Cluster.Between(0.001, 0.05));
        var answer = fails && !hasEffect ? null : call();
        if (isStep && Happens(faults.KillOdds))
            _killed.TrySetResult();
        if (answer is not null)
            await Task.WhenAny(answer);
        await HangIfKilledAsync();
        if (!fails || answer?.IsFaulted == true)
            return await answer!;
        Cluster.Trace.Note($"      a call fails {(hasEffect ? "after" : "before")} its effect");
        throw failure();
    }

    private bool Happens(int odds) => odds > 0 && Cluster.Random.Next(odds) == 0;

    private SshException Unreachable(Server server)
    {
        Unreached.Add(server);
        return new(server.Target, "SSH connection timed out", isUnreachable: true);
    }

    private Task HangIfKilledAsync() => IsAlive ? Task.CompletedTask : new TaskCompletionSource().Task;

    private sealed class TraceWriter(Engine.Trace trace) : StringWriter(CultureInfo.InvariantCulture)
    {
        public override void WriteLine(string? value) => trace.Write($"    prints: {value}");
    }
}
