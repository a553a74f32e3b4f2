using System.Net;
using System.Net.Sockets;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts;

namespace Skep.Operations.Containers;

/// <summary>The container of a task, and the way to the engine that runs it: a socket of this host, or ssh.</summary>
public sealed class TaskContainer : IDisposable
{
    private readonly Ssh _ssh;
    private readonly SshTarget? _host;
    private readonly Types.Container _facts;

    /// <param name="host">The host that runs the container; null for this host.</param>
    private TaskContainer(Ssh ssh, SshTarget? host, Types.Container facts, string title) => (_ssh, _host, _facts, Title) = (ssh, host, facts, title);

    public string Id => _facts.Id;

    /// <summary>The text that users see, such as "web.2 on node3".</summary>
    public string Title { get; }

    /// <summary>
    /// The cluster's API, if the container's engine answers through it; null if ssh or a socket leads there.
    /// </summary>
    public DockerEndpoint? Manager { get; private init; }

    /// <summary>Whether the manager passes on only the calls of docker exec, as it does for teams.</summary>
    public bool IsThroughManager { get; private init; }

    private string? ManagerHost { get; init; }

    /// <summary>Finds the container of a running task through the cluster's API, which needs no ssh.</summary>
    /// <param name="ssh">The returned container disposes it.</param>
    /// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
    /// <param name="onlyExecs">Whether docker exec is all that is needed.</param>
    /// <returns>Null unless the task is on the manager's node and the user may use that engine, or a team enters its own.</returns>
    public static async Task<TaskContainer?> OnManagerAsync(
        Ssh ssh, DockerApi api, TaskChoice choice, string? host, bool onlyExecs, CancellationToken cancellation)
    {
        var endpoint = DockerEndpoint.Find(host);
        // docker would connect without the user's ssh options.
        if (endpoint.Address.StartsWith("ssh://", StringComparison.Ordinal))
            return null;
        var task = choice.Running(await ThisNodeAsync(ssh, cancellation));
        var permit = await api.PermitAsync(cancellation);
        if (permit.Project.Length > 0)
            throw new CommandException("a deployer cannot enter containers. For a one-off command: skep run SERVICE COMMAND");
        if (permit is { Role: < Role.Developer, Namespace.Length: > 0 })
            throw new CommandException($"a {permit.RoleName} cannot enter containers: that needs the role developer. Ask an admin");
        if (onlyExecs && permit is { Role: Role.Developer or Role.Operator, Namespace.Length: > 0 })
        {
            var node = await api.Nodes.GetAsync(task.NodeId, cancellation);
            RequireTrusted(node);
            var own = await api.Containers.GetAsync(task.ContainerId!, cancellation);
            return new(ssh, host: null, own, $"{task.Name} on {node.Description.Hostname}")
            {
                Manager = api.Endpoint ?? endpoint,
                ManagerHost = host,
                IsThroughManager = true,
            };
        }
        try
        {
            var manager = await api.InfoAsync(cancellation);
            if (manager.Swarm.NodeID != task.NodeId || !await api.MayUseEngineAsync(cancellation))
                return null;
            var facts = await api.Containers.GetAsync(task.ContainerId!, cancellation);
            return new(ssh, host: null, facts, $"{task.Name} on {manager.Name}") { Manager = api.Endpoint ?? endpoint, ManagerHost = host };
        }
        catch (DockerException)
        {
            return null;
        }
    }

    /// <summary>Finds the container of a running task, of this host if there is a choice.</summary>
    /// <param name="ssh">The returned container disposes it. If this method fails, the caller must.</param>
    /// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
    /// <param name="given">See <see cref="ReachAsync"/>.</param>
    /// <exception cref="CommandException">No task runs, or its node cannot be reached.</exception>
    public static async Task<TaskContainer> FindAsync(Ssh ssh, DockerApi api, TaskChoice choice, string? host, string? given, CancellationToken cancellation)
    {
        var task = choice.Running(await ThisNodeAsync(ssh, cancellation));
        return await ReachAsync(ssh, task, await api.Nodes.GetAsync(task.NodeId, cancellation), given,
            DockerEndpoint.Find(host).Address, cancellation);
    }

    /// <param name="ssh">The returned container disposes it. If this method fails, the caller must.</param>
    /// <param name="node">The task's node.</param>
    /// <param name="given">Where ssh reaches the node, as the user says; null to find it out from the cluster.</param>
    /// <param name="cluster">The address of the cluster's API.</param>
    /// <exception cref="CommandException">The node cannot be reached, or is another one.</exception>
    public static async Task<TaskContainer> ReachAsync(Ssh ssh, ServiceTask task, Types.Node node, string? given, string cluster, CancellationToken cancellation)
    {
        var title = $"{task.Name} on {node.Description.Hostname}";
        var host = given is not null ? SshTarget.Parse(given) : await ThisNodeAsync(ssh, cancellation) == task.NodeId ? null : HostOf(node, cluster);
        try
        {
            using var engine = Engine(ssh, host);
            return new TaskContainer(ssh, host, await engine.Containers.GetAsync(task.ContainerId!, cancellation), title);
        }
        catch (SshException e) when (e.IsUnreachable)
        {
            throw new CommandException(
                $"cannot reach {title} over ssh. If the node has another address or user, pass --ssh USER@HOST. "
                + $"{e.Message}");
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            throw new CommandException(
                $"the container of {title} is not on {host?.ToString() ?? "this host"}. If that is the wrong host, "
                + "pass --ssh USER@HOST. If the task has just ended, try again");
        }
    }

    /// <summary>Says where ssh reaches a node: as skep up reached it, or else at the node's address with the user name of the cluster's API.</summary>
    internal static SshTarget HostOf(Types.Node node, string cluster)
    {
        if (NodeFacts.From(node).Host is { } host)
            return SshTarget.Parse(host);
        RequireTrusted(node);
        // A manager's node may report an address that others cannot use. The address at which the other managers reach it works.
        var address = node.ManagerStatus?.Addr is { Length: > 0 } manager ? manager[..manager.LastIndexOf(':')].Trim('[', ']') : node.Status.Addr;
        var manners = cluster.StartsWith("ssh://", StringComparison.Ordinal) ? SshTarget.Parse(cluster["ssh://".Length..].Split('/')[0]) : new SshTarget(null, address, null);
        return manners with { Host = address };
    }

    private static void RequireTrusted(Types.Node node)
    {
        if (!node.IsTrusted())
            throw new CommandException($"the task runs on {node.Description.Hostname}, and Skep does not connect to untrusted nodes");
    }

    /// <summary>Opens a connection to the API of the engine that runs the container.</summary>
    public async ValueTask<Stream> OpenEngineAsync(CancellationToken cancellation) =>
        _host is not null ? _ssh.OpenSocket(_host, HostFacts.EngineSocket) : await SocketStream.OpenAsync(new UnixDomainSocketEndPoint(HostFacts.EngineSocket), cancellation);

    /// <summary>The API of the engine that runs the container.</summary>
    public DockerApi Connect() =>
        Manager is null ? Engine(_ssh, _host) : DockerApi.Connect(Manager.HasManagerList ? Manager.Address : ManagerHost, _ssh);

    public async Task<Types.Stats> StatsAsync(CancellationToken cancellation)
    {
        using var engine = Connect();
        return await engine.Containers.StatsAsync(Id, cancellation);
    }

    /// <summary>Opens a shell in the container. It disposes this object.</summary>
    public Task<ContainerShell> OpenShellAsync(int columns, int rows, CancellationToken cancellation) => ContainerShell.OpenAsync(this, Engine(_ssh, _host), columns, rows, cancellation);

    /// <summary>Opens a connection to a port of the container.</summary>
    /// <param name="address">See <see cref="AddressAsync"/>.</param>
    public async ValueTask<Stream> OpenPortAsync(IPAddress address, int port, CancellationToken cancellation) =>
        _host is not null ? _ssh.OpenTcp(_host, new IPEndPoint(address, port)) : await SocketStream.OpenAsync(new IPEndPoint(address, port), cancellation);

    /// <summary>The address at which the container's own host reaches it.</summary>
    /// <exception cref="CommandException">The container has no address that its host can reach.</exception>
    public async Task<IPAddress> AddressAsync(CancellationToken cancellation)
    {
        if (_facts.HostConfig.NetworkMode == "host")
            return IPAddress.Loopback;
        // The host cannot reach addresses of overlay networks. But their containers are also on this bridge, by which they reach the Internet.
        using var engine = Engine(_ssh, _host);
        foreach (var bridge in await engine.Networks.ListAsync(cancellation, Filter.Driver("bridge")))
        {
            var network = await engine.Networks.GetAsync(bridge.Id, cancellation);
            if (network.Containers?.GetValueOrDefault(Id)?.IPv4Address is { Length: > 0 } address)
                return IPAddress.Parse(address.Split('/')[0]);
        }
        throw new CommandException($"cannot reach {Title} from its host: all its networks are internal. "
            + "Attach the service to a network without internal: true, or work in the container with skep exec");
    }

    public void Dispose() => _ssh.Dispose();

    /// <summary>The id of the node that this host is; null if it is none.</summary>
    public static async Task<string?> ThisNodeAsync(Ssh ssh, CancellationToken cancellation)
    {
        if (!File.Exists(HostFacts.EngineSocket))
            return null;
        try
        {
            using var engine = Engine(ssh, host: null);
            return (await engine.InfoAsync(cancellation)).Swarm.NodeID is { Length: > 0 } id ? id : null;
        }
        catch (CommandException)
        {
            // No engine answers here, or this user may not ask it. ssh may still work, even to this host.
            return null;
        }
    }

    /// <param name="host">Null for this host.</param>
    private static DockerApi Engine(Ssh ssh, SshTarget? host) => host is null ? DockerApi.Connect($"unix://{HostFacts.EngineSocket}") : DockerApi.Connect(ssh, host, HostFacts.EngineSocket);
}
