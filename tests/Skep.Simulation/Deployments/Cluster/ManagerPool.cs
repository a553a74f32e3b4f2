using Skep.Client;
using Skep.Docker;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>What becomes of the write during which a manager fails.</summary>
internal enum Loss
{
    Request,
    Answer,

    /// <summary>It commits a little later, perhaps after the client has sent it again.</summary>
    Delay,
}

internal enum Outage
{
    /// <summary>The manager's process ends, and its host refuses connections.</summary>
    Crash,

    /// <summary>The same, but its engine then answers on the socket.</summary>
    StandIn,

    /// <summary>The manager's network is cut, so nothing is answered or closed until it is back.</summary>
    Silence,

    /// <summary>Another manager, the leader, dies. No manager has a leader for some seconds.</summary>
    Election,

    /// <summary>The client reaches no manager for up to 45 seconds.</summary>
    Disconnection,
}

/// <param name="Number">Counts the command's writes from 1.</param>
internal sealed record LostWrite(int Number, Loss Loss, Outage Outage)
{
    public static LostWrite Draw(Random random, int number) =>
        new(number, (Loss)random.Next(Enum.GetValues<Loss>().Length), (Outage)random.Next(Enum.GetValues<Outage>().Length));
}

/// <summary>Three managers in front of the one leader, as one command sees them through the real failover client.</summary>
/// <param name="send">Passes a request on to the leader.</param>
internal sealed class ManagerPool(SimulatedCluster cluster, Func<ApiRequest, Task<ApiResponse>> send)
{
    private const int Managers = 3;

    private static readonly ApiResponse s_noLeader = ApiResponse.Error(503, "rpc error: code = Unavailable desc = the leader has changed");
    private static readonly ApiResponse s_worker = ApiResponse.Error(503, Api.Swarm.SwarmAccess.Worker);

    private readonly (Outage Kind, TimeSpan Until)[] _outages = new (Outage, TimeSpan)[Managers];

    public LostWrite? Fault { get; init; }

    /// <summary>Writes that are neither counted nor lost.</summary>
    public Func<ApiRequest, bool> Spares { get; init; } = _ => false;

    /// <summary>Those that the client has sent, whether or not they have arrived.</summary>
    public int Writes { get; private set; }

    /// <param name="isAlive">The timers of a process that was killed never fire.</param>
    public DockerApi Connect(Func<bool> isAlive) => Connect(cluster.Clock.ForProcess(isAlive));

    public DockerApi Connect(TimeProvider clock)
    {
        var retry = new RetryPolicy(clock, RetryPolicy.DefaultTimeout, line => cluster.Trace.Note($"    {line}"));
        DockerApi To(int manager) =>
            DockerApi.Connect(new ClientConnection(cluster, request => SendAsync(manager, request)), $"m{manager + 1}", retry);
        return DockerApi.ConnectToAny([.. Enumerable.Range(0, Managers).Select(To)], retry);
    }

    /// <param name="manager">The one in use.</param>
    public void Begin(Outage outage, int manager = 0)
    {
        var until = cluster.Loop.Now + cluster.Between(0.1, outage == Outage.Election ? 10 : 45);
        cluster.Trace.Note($"  {outage} at m{manager + 1} until {until.TotalSeconds:0.0}");
        foreach (var affected in outage is Outage.Election or Outage.Disconnection ? Enumerable.Range(0, Managers) : [manager])
            _outages[affected] = (outage, until);
    }

    public bool IsDisconnected => OutageOf(0) == Outage.Disconnection;

    private Outage? OutageOf(int manager) => cluster.Loop.Now < _outages[manager].Until ? _outages[manager].Kind : null;

    private async Task<ApiResponse> SendAsync(int manager, ApiRequest request)
    {
        if (OutageOf(manager) is { } outage)
            return await AnswerAsync(outage, request, manager);
        if (!request.IsWrite || Spares(request) || ++Writes != Fault?.Number)
            return await send(request);

        cluster.Trace.Note($"  lost: the {Fault.Loss} of {request.Method} {request.Path}");
        if (Fault.Loss == Loss.Answer)
            await send(request);
        else if (Fault.Loss == Loss.Delay)
            cluster.Loop.After(cluster.Between(0, 0.4), () => cluster.Loop.Start(() => send(request)));
        Begin(Fault.Outage, manager);
        return Fault.Outage is Outage.Silence or Outage.Election
            ? await AnswerAsync(Fault.Outage, request, manager)
            : throw new HttpRequestException(HttpRequestError.ResponseEnded, "connection reset");
    }

    private async Task<ApiResponse> AnswerAsync(Outage outage, ApiRequest request, int manager)
    {
        if (outage != Outage.Silence)
            return Answer(outage, request);
        await cluster.Loop.Delay(_outages[manager].Until - cluster.Loop.Now);
        throw new HttpRequestException(HttpRequestError.ResponseEnded, "connection reset");
    }

    private static ApiResponse Answer(Outage outage, ApiRequest request) => (outage, request.Path.Split('/')[1]) switch
    {
        (Outage.Election, "_ping") => new(200) { Headers = [(PingHeaders.Swarm, PingHeaders.Manager), (PingHeaders.NoLeader, "true")] },
        (Outage.Election, _) => s_noLeader,
        (Outage.StandIn, "_ping") => new(200) { Headers = [(PingHeaders.Swarm, "active/worker")] },
        (Outage.StandIn, "version" or "info") => new(200, "{}"),
        (Outage.StandIn, "networks") when request.Path == "/networks" => new(200, "[]"),
        (Outage.StandIn, "skep") => ApiResponse.Error(404, "page not found"),
        (Outage.StandIn, _) => s_worker,
        _ => throw new HttpRequestException(HttpRequestError.ConnectionError, "connection refused"),
    };
}
