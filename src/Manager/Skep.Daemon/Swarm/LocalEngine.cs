using System.Text.Json.Nodes;
using Skep.Api;
using Skep.Api.Engine;
using Skep.Stock;

namespace Skep.Daemon.Swarm;

/// <summary>The stock engine on this host, as a worker of the cluster.</summary>
internal sealed class LocalEngine(IEngineClient engine)
{
    // Stock gives up joining after 20 s, and the engine then answers with an error.
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ChangeLimit = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(2);

    /// <summary>False with --engine none.</summary>
    public bool Exists => engine.IsConfigured;

    /// <summary>Asks the engine for its part in a swarm.</summary>
    public async Task<EngineSwarm> AskAsync(CancellationToken cancellation)
    {
        var info = await engine.GetJsonAsync("/info", null, cancellation).ConfigureAwait(false);
        var swarm = info?["Swarm"];
        return new EngineSwarm(
            Text(swarm, "LocalNodeState"),
            Text(swarm, "NodeID"),
            Text(swarm, "NodeAddr"),
            swarm?["ControlAvailable"]?.GetValue<bool>() ?? false,
            Text(swarm, "Error"))
        {
            Managers = [.. (swarm?["RemoteManagers"] as JsonArray ?? []).Select(manager => Text(manager, "Addr"))],
        };
    }

    /// <summary>Asks the engine again and again until its part in the swarm is as wanted.</summary>
    /// <param name="otherwise">What is wrong if it never is.</param>
    /// <exception cref="IOException">It took too long. When the engine fails to start its part, it tries again at growing intervals.</exception>
    public async Task UntilAsync(Func<EngineSwarm, bool> isSo, string otherwise, TimeProvider time)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            var swarm = await AskAsync(CancellationToken.None).ConfigureAwait(false);
            if (isSo(swarm))
                return;
            if (time.GetElapsedTime(start) > ChangeLimit)
                throw new IOException(
                    $"timed out after {ChangeLimit.TotalSeconds} s waiting for the engine: {otherwise} (state "
                    + $"{swarm.State}): {swarm.Error}");
            await Task.Delay(Poll, time).ConfigureAwait(false);
        }
    }

    /// <summary>Reads the private key of the node's certificate, in PEM, from the engine's files.</summary>
    /// <exception cref="IOException">The file does not exist, or skepd cannot see the engine's files.</exception>
    public async Task<string> ReadNodeKeyAsync(CancellationToken cancellation)
    {
        var directory = await SwarmDirectoryAsync(cancellation).ConfigureAwait(false);
        return await File.ReadAllTextAsync(Path.Combine(directory, StockFiles.Key), cancellation).ConfigureAwait(false);
    }

    /// <summary>The directory where the engine keeps its part in a swarm.</summary>
    public async Task<string> SwarmDirectoryAsync(CancellationToken cancellation) =>
        Path.Combine(Text(await engine.GetJsonAsync("/info", null, cancellation).ConfigureAwait(false), "DockerRootDir"), "swarm");

    /// <summary>Throws when the engine is part of a swarm. Only its operator may take it out.</summary>
    public async Task ThrowIfInSwarmAsync(CancellationToken cancellation)
    {
        if (Exists && await AskAsync(cancellation).ConfigureAwait(false) is { IsInactive: false } engine)
            throw new SwarmLifecycleException(LifecycleError.Unavailable,
                $"The local engine is already part of a swarm (state {engine.State}). Leave it first: \"docker -H "
                + "<engine socket> swarm leave\".");
    }

    /// <summary>The engine, if it is a worker of the swarm that these managers lead, and skepd can take its place beside it. Null if the engine is free to join.</summary>
    /// <exception cref="SwarmLifecycleException">The engine is part of another swarm.</exception>
    public async Task<EngineSwarm?> WorkerOfAsync(IReadOnlyCollection<string> managers, CancellationToken cancellation)
    {
        if (!Exists || await AskAsync(cancellation).ConfigureAwait(false) is not { IsInactive: false } engine)
            return null;
        if (engine is { IsAtWork: true, IsManager: false } && engine.Managers.Intersect(managers).Any())
            return engine;
        await ThrowIfInSwarmAsync(cancellation).ConfigureAwait(false);
        return null;
    }

    /// <summary>Lets the engine join, and waits until it is a node.</summary>
    public async Task<EngineSwarm> JoinAsync(EngineJoin join, CancellationToken cancellation)
    {
        var body = new JsonObject
        {
            ["ListenAddr"] = "0.0.0.0:2377",
            ["AdvertiseAddr"] = join.AdvertiseAddr,
            ["DataPathAddr"] = join.DataPathAddr,
            ["RemoteAddrs"] = new JsonArray([.. join.RemoteAddrs.Select(a => (JsonNode?)a)]),
            ["JoinToken"] = join.Token,
            ["Availability"] = join.Availability,
        };
        try
        {
            await engine.PostJsonAsync("/swarm/join", body, JoinTimeout, cancellation).ConfigureAwait(false);
        }
        catch (ApiException e)
        {
            throw new SwarmLifecycleException(LifecycleError.Failed, $"the local engine could not join: {e.Message}", e);
        }
        var joined = await AskAsync(cancellation).ConfigureAwait(false);
        return joined.State == "active"
            ? joined
            : throw new SwarmLifecycleException(LifecycleError.Failed,
                $"the local engine did not become a node (state {joined.State}): {joined.Error}");
    }

    /// <summary>Lets the engine join with the settings of a <c>docker swarm join</c> on skepd's socket.</summary>
    public Task<EngineSwarm> JoinAsWorkerAsync(SwarmJoin join, CancellationToken cancellation)
    {
        if (!Exists)
            throw new SwarmLifecycleException(LifecycleError.Unavailable,
                "This skepd has no engine (--engine none), so it cannot join as a worker. Use the token from \"docker "
                + "swarm join-token manager\".");
        return JoinAsync(new EngineJoin(join.JoinToken, join.RemoteAddrs, join.AdvertiseAddr, join.DataPathAddr, join.Availability.ToString().ToLowerInvariant()), cancellation);
    }

    public Task LeaveAsync(bool force, CancellationToken cancellation) =>
        engine.PostJsonAsync(force ? "/swarm/leave?force=1" : "/swarm/leave", null, JoinTimeout, cancellation);

    /// <summary>Lets the engine leave any swarm. If it is down or refuses, this host goes on all the same, and a warning says what to do.</summary>
    public async Task LeaveAnyAsync(ILogger logger)
    {
        if (!Exists)
            return;
        try
        {
            if (await AskAsync(CancellationToken.None).ConfigureAwait(false) is { IsInactive: false })
                await LeaveAsync(force: true, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            logger.EngineCannotLeave(e.Message);
        }
    }

    /// <summary>Repeats the attempt until it succeeds, because at boot the engine may start later than skepd.</summary>
    public async Task UntilItAnswersAsync(Func<Task> attempt, TimeProvider time, ILogger logger, CancellationToken closing)
    {
        while (Exists && !closing.IsCancellationRequested)
        {
            try
            {
                await attempt().ConfigureAwait(false);
                return;
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (Exception e)
            {
                logger.EngineDoesNotAnswer(e.Message);
                await Pause.ForAsync(Retry, time, closing).ConfigureAwait(false);
            }
        }
    }

    private static string Text(JsonNode? node, string name) => node?[name]?.GetValue<string>() ?? "";
}

/// <summary>The Swarm part of an engine's <c>docker info</c>.</summary>
/// <param name="State">inactive, pending, active, error or locked.</param>
/// <param name="NodeId">Empty when inactive.</param>
internal sealed record EngineSwarm(string State, string NodeId, string NodeAddr, bool IsManager, string Error)
{
    /// <summary>The managers that the engine knows, by IP:PORT.</summary>
    public IReadOnlyList<string> Managers { get; init; } = [];

    public bool IsInactive => State is "" or "inactive";

    /// <summary>Whether the engine does its part. After it had to start this part again, it says "error" until it is restarted, and names no error.</summary>
    public bool IsAtWork => State == "active" || (State == "error" && Error.Length == 0);

    /// <summary>The engine's part in a swarm, as a skepd that is in no cluster shows it.</summary>
    public SwarmStatus Status
    {
        get
        {
            LocalNodeState? state = State switch
            {
                "active" => LocalNodeState.Active,
                "pending" => LocalNodeState.Pending,
                "error" => IsAtWork ? LocalNodeState.Active : LocalNodeState.Error,
                "locked" => LocalNodeState.Locked,
                _ => null,
            };
            // Only managers are locked, and they have no control API until they are unlocked.
            return state is { } part
                ? new SwarmStatus(part, NodeId, NodeAddr, Error: Error) { IsManagedByEngine = IsManager || part == LocalNodeState.Locked }
                : SwarmStatus.Inactive;
        }
    }
}

/// <summary>How the engine should join.</summary>
internal sealed record EngineJoin(string Token, IReadOnlyList<string> RemoteAddrs, string AdvertiseAddr, string DataPathAddr, string Availability);
