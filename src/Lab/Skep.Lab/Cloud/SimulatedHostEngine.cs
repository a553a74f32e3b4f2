using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Grpc.Core;
using Skep.Docker;
using Skep.Docker.Json;
using Skep.Engines;
using Skep.Engines.Simulated;
using Skep.Rpc;
using NodeCredentials = Skep.Wire.NodeCredentials;

namespace Skep.Lab.Cloud;

/// <summary>The Docker Engine of a simulated host. Its part in a swarm is real, and its containers are names only.</summary>
internal sealed class SimulatedHostEngine(string hostname, string address, string root, EngineParts parts) : IDisposable
{
    private const string Taken = "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join another one.";
    private static readonly string[] ManagersPaths = ["swarm", "nodes", "services", "tasks", "secrets", "configs"];
    private static readonly TimeSpan JoinLimit = TimeSpan.FromSeconds(20);

    private readonly SemaphoreSlim _changes = new(1);
    private bool _isJoining;
    private IReadOnlyList<string> _managers = [];
    private NodeCredentials? _credentials;
    private NodeAgent? _agent;
    private FleetNode? _node;

    public string Version { get; private set; } = Descriptions.EngineVersion;

    /// <summary>skepd asks for them before it takes its place beside the engine, so they must be the present ones.</summary>
    private IReadOnlyList<string> Managers => _agent?.Managers.ToList() is { Count: > 0 } named ? named : _managers;

    public string NodeId => _credentials?.Identity.NodeId ?? "";

    /// <summary>As docker info shows it.</summary>
    public string State => _agent is { } agent ? agent.Registered.IsCompleted ? "active" : "pending" : _isJoining ? "pending" : "inactive";

    /// <summary>Goes on as the node that it was before its power went.</summary>
    public Task StartAsync() => ChangeAsync(() =>
    {
        Run();
        return Task.CompletedTask;
    });

    public Task StopAsync() => ChangeAsync(StopNodeAsync);

    /// <summary>Installs another version. The node goes on, and tells the managers of it.</summary>
    public Task UpgradeAsync(string version) => ChangeAsync(async () =>
    {
        await StopNodeAsync();
        Version = version;
        Run();
    });

    /// <exception cref="CommandException">It is in no swarm.</exception>
    public async Task LeaveAsync()
    {
        if (State == "inactive")
            throw new CommandException("This node is not part of a swarm");
        await ChangeAsync(async () =>
        {
            await StopNodeAsync();
            (_credentials, _managers) = (null, []);
        });
    }

    /// <summary>Listens for skepd.</summary>
    public async Task ListenAsync(string socket, CancellationToken power)
    {
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        File.Delete(socket);
        listener.Bind(new UnixDomainSocketEndPoint(socket));
        listener.Listen();
        while (true)
            _ = ServeAsync(new NetworkStream(await listener.AcceptAsync(power), ownsSocket: true), power);
    }

    /// <summary>Answers a Docker client until it has no more requests.</summary>
    public async Task ServeAsync(PipeReader input, Stream output, CancellationToken power)
    {
        while (await DockerRequest.ReadAsync(input) is { } request)
        {
            var (status, body) = await AnswerAsync(request, power);
            var text = body ?? "OK"u8.ToArray();
            var head = $"HTTP/1.1 {status} {(HttpStatusCode)status}\r\nApi-Version: {ApiVersionRange.OfSwarm.Max}\r\nOstype: linux\r\nServer: Docker/{Version} (linux)\r\nContent-Type: {(body is null ? "text/plain; charset=utf-8" : "application/json")}\r\nContent-Length: {text.Length}\r\n\r\n";
            await output.WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. request.Method == "HEAD" ? [] : text], power);
        }
    }

    public void Dispose()
    {
        _node?.Dispose();
        _changes.Dispose();
    }

    private async Task ServeAsync(NetworkStream connection, CancellationToken power)
    {
        await using var _ = connection;
        await using var cut = power.Register(connection.Close);
        try
        {
            await ServeAsync(PipeReader.Create(connection), connection, power);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The client has gone, or the power.
        }
    }

    /// <returns>The body is JSON; null for a plain OK.</returns>
    private async Task<(int Status, byte[]? Body)> AnswerAsync(DockerRequest request, CancellationToken power)
    {
        switch (request.Method, request.Path)
        {
            case ("GET" or "HEAD", "/_ping"):
                return (200, null);
            case ("GET", "/version"):
                return (200, Json(new Types.SystemVersion { Version = Version, ApiVersion = $"{ApiVersionRange.OfSwarm.Max}", MinAPIVersion = $"{ApiVersionRange.OfSwarm.Min}", Os = "linux", Arch = "amd64" }));
            case ("GET", "/info"):
                return (200, Json(Info()));
            case ("GET", "/containers/json" or "/images/json" or "/networks"):
                return (200, "[]"u8.ToArray());
            case ("POST", "/swarm/join"):
                return await RefuseOrAsync(() => JoinAsync(request.Read<Types.JoinRequest>(), power));
            case ("POST", "/swarm/leave"):
                return await RefuseOrAsync(LeaveAsync);
            case (_, var path) when ManagersPaths.Contains(path.Split('/')[1]):
                return (503, Message("This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager."));
            default:
                return (501, Message($"a simulated engine does not know {request.Method} {request.Path}"));
        }
    }

    private Types.SystemInfo Info() => new()
    {
        ID = hostname,
        Name = hostname,
        ServerVersion = Version,
        DockerRootDir = root,
        OSType = "linux",
        OperatingSystem = SimulatedHost.System,
        Architecture = "x86_64",
        NCPU = 4,
        MemTotal = 8L << 30,
        Swarm = new() { LocalNodeState = State, NodeID = NodeId, NodeAddr = State == "inactive" ? "" : address, RemoteManagers = [.. Managers.Select(manager => new Types.Peer { Addr = manager })] },
    };

    private static byte[] Json<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, GoJson.TypeOf<T>());

    private static async Task<(int Status, byte[]? Body)> RefuseOrAsync(Func<Task> work)
    {
        try
        {
            await work();
            return (200, []);
        }
        catch (CommandException e)
        {
            return (503, Message(e.Message));
        }
    }

    private async Task JoinAsync(Types.JoinRequest request, CancellationToken power)
    {
        if (State != "inactive")
            throw new CommandException(Taken);
        var managers = request.RemoteAddrs ?? [];
        var availability = Enum.TryParse<Wire.NodeSpec.Types.Availability>(request.Availability, ignoreCase: true, out var given) ? given : Wire.NodeSpec.Types.Availability.Active;
        await ChangeAsync(async () =>
        {
            if (_credentials is not null)
                throw new CommandException(Taken);
            _isJoining = true;
            try
            {
                _credentials = await parts.JoinAsync(managers, request.JoinToken, availability, power);
            }
            finally
            {
                _isJoining = false;
            }
            _managers = managers;
            KeepKey();
            Run();
        });
        try
        {
            await (_agent?.Registered ?? Task.CompletedTask).WaitAsync(JoinLimit, power);
        }
        catch (TimeoutException)
        {
            throw new CommandException("Timeout was reached before node joined. The attempt to join the swarm will continue in the background. Use the \"docker info\" command to see the current swarm status of your node.");
        }
    }

    /// <summary>skepd proves with the node's key that it stands beside its engine.</summary>
    private void KeepKey()
    {
        var folder = Directory.CreateDirectory(Path.Combine(root, "swarm/certificates"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        using var key = _credentials!.Certificate.GetECDsaPrivateKey()!;
        File.WriteAllText(Path.Combine(folder.FullName, "swarm-node.key"), key.ExportECPrivateKeyPem());
    }

    private void Run()
    {
        if (_credentials is null)
            return;
        _agent = parts.MakeAgent(_credentials, _managers, Descriptions.Of(hostname, Version));
        _node = new FleetNode(_agent);
        _node.PowerOn();
    }

    private async Task StopNodeAsync()
    {
        if (_node is not { } node)
            return;
        _managers = Managers;
        (_node, _agent) = (null, null);
        await node.PowerOffAsync(losesTasks: true);
        node.Dispose();
    }

    private async Task ChangeAsync(Func<Task> change)
    {
        await _changes.WaitAsync();
        try
        {
            await change();
        }
        finally
        {
            _changes.Release();
        }
    }

    private static byte[] Message(string text) => Json(new Types.ErrorResponse { Message = text });
}

/// <summary>What all simulated engines of a process share.</summary>
internal sealed class EngineParts(int seed) : IDisposable
{
    private readonly SimulatedExecutor _containers = new(new SimulationOptions(), new Random(seed), TimeProvider.System);
    private readonly HeartbeatClock _heartbeats = new(TimeProvider.System);
    private readonly NodeCertificateClient _certificates = new(TimeProvider.System);
    private readonly OwnThread _assignments = new("skep-assign");
    private readonly FleetFigures _figures = new(TimeProvider.System);

    /// <summary>Gets a certificate from the first manager that gives one.</summary>
    /// <exception cref="CommandException">None does. The message says why.</exception>
    public async Task<NodeCredentials> JoinAsync(IReadOnlyList<string> managers, string token, Wire.NodeSpec.Types.Availability availability, CancellationToken power)
    {
        var reason = "no manager was named";
        foreach (var manager in managers)
        {
            try
            {
                return await _certificates.JoinAsync(manager, token, availability, power);
            }
            catch (Exception e) when (e is RpcException or FormatException)
            {
                power.ThrowIfCancellationRequested();
                reason = e is RpcException refusal ? refusal.Status.Detail : e.Message;
            }
        }
        throw new CommandException(reason);
    }

    public NodeAgent MakeAgent(NodeCredentials credentials, IReadOnlyList<string> managers, Wire.NodeDescription description) => new(
        credentials, managers, new AgentSettings { Description = description, Assignments = _assignments }, _heartbeats, new SimulatedEngine(_containers, slowness: 1, isStuck: false), _figures, new Random(Random.Shared.Next()), TimeProvider.System);

    public void Dispose()
    {
        _containers.Dispose();
        _heartbeats.Dispose();
        _assignments.Dispose();
    }
}
