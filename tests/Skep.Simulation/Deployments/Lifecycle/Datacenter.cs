using Skep.Client;
using Skep.Hosts;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>
/// The servers, and the one cluster that they may form. Its objects and tasks are those of a real leader. Which nodes are
/// managers, and whether they have a quorum, is modelled here.
/// </summary>
internal sealed class Datacenter
{
    public const string ClusterId = "manager";
    public const string Group = "w";

    private readonly Violated _violated;

    /// <summary>The node IDs of the Raft members.</summary>
    private readonly List<string> _voters = [];

    /// <summary>Those whose spec has the role manager.</summary>
    private readonly HashSet<string> _wanted = [];

    public Datacenter(SimulatedCluster cluster, Violated violated)
    {
        (Cluster, _violated, Api) = (cluster, violated, new(cluster, isStock: false));
        Servers = [.. cluster.Hosts.Select((host, index) => new Server(host, index + 1))];
    }

    public SimulatedCluster Cluster { get; }

    public InMemoryApi Api { get; }

    public IReadOnlyList<Server> Servers { get; }

    public bool HasCluster { get; private set; }

    /// <summary>Whether the user has asked for the end of the cluster, so that it needs no quorum.</summary>
    public bool IsEnding { get; set; }

    /// <summary>The volumes that the user has agreed to lose; null for all.</summary>
    public IReadOnlySet<string>? Abandoned { get; set; } = new HashSet<string>();

    public IEnumerable<Server> Managers => Servers.Where(server => _voters.Contains(server.Host.NodeId));

    public bool HasQuorum => _voters.Count(IsReachable) > _voters.Count / 2;

    public string? Leader => _voters.Find(IsReachable);

    public Server? Find(SshTarget target) => Servers.FirstOrDefault(server => server.Address == target.Host);

    public Server? ServerOf(string nodeId) => Servers.FirstOrDefault(server => server.Host.NodeId == nodeId);

    public bool IsVoter(string nodeId) => _voters.Contains(nodeId);

    public bool IsWantedAsManager(string nodeId) => _wanted.Contains(nodeId);

    public bool IsReachable(string nodeId) => ServerOf(nodeId) is { AnswersAsSkepd: true, IsCatchingUp: false, HasSkepdState: true };

    public async Task InitAsync(Server server)
    {
        if (HasCluster)
            _violated(Invariant.Repeatable, $"{server.Name} creates a second cluster, which no later command can undo");
        HasCluster = true;
        await JoinAsync(server, HostRole.Manager);
    }

    public async Task JoinAsync(Server server, HostRole role)
    {
        await server.Host.JoinAsync();
        if (role == HostRole.Worker)
            return;
        server.HasSkepdState = true;
        _wanted.Add(server.Host.NodeId);
        _voters.Add(server.Host.NodeId);
    }

    public async Task LeaveAsync(Server server)
    {
        var node = server.Host.NodeId;
        Disrupt(server, "leaves", isForGood: true, () =>
        {
            Cluster.Loop.Start(server.Host.PowerOffAsync);
            server.HasSkepdState = false;
        });
        await Cluster.Loop.Delay(TimeSpan.FromMilliseconds(1));
        server.Host.Leave();
        await Cluster.LoseAsync(node, "left");
    }

    /// <summary>The Raft group follows a little later, as soon as it can.</summary>
    public void SetRole(string nodeId, HostRole role)
    {
        if (role == HostRole.Manager ? _wanted.Add(nodeId) : _wanted.Remove(nodeId))
            Cluster.Loop.Start(() => FollowRoleAsync(nodeId));
    }

    /// <summary>Does something that takes a server's skepd away, and checks that the others can spare it.</summary>
    public void Disrupt(Server server, string action, bool isForGood, Action disruption)
    {
        var hadQuorum = HasQuorum;
        disruption();
        // One or two managers cannot restart without a break.
        if (hadQuorum && !HasQuorum && !IsEnding && (isForGood || _voters.Count > 2))
            _violated(Invariant.Quorum,
                $"{server.Name} {action}, and {_voters.Count(IsReachable)} of {_voters.Count} managers are left");
    }

    public void CheckLoss(Server server, IEnumerable<VolumeCopy> copies)
    {
        if (copies.FirstOrDefault(copy => Abandoned?.Contains(copy.Name) == false) is { } lost)
            _violated(Invariant.NoUnaskedLoss, $"{lost.Name} on {server.Name} is destroyed");
    }

    /// <summary>All nodes are gone. The leader's state stands for the backup.</summary>
    public async Task BurnAsync()
    {
        foreach (var server in Servers.Where(server => server.IsMember))
            server.Wipe();
        foreach (var node in Cluster.State.Nodes.Values.Select(node => node.Id).Order(StringComparer.Ordinal).ToList())
            await Cluster.LoseAsync(node, "heartbeat failure");
        _voters.Clear();
        _wanted.Clear();
        HasCluster = false;
    }

    private async Task FollowRoleAsync(string nodeId)
    {
        while (_wanted.Contains(nodeId) != _voters.Contains(nodeId) && HasCluster && !IsEnding)
        {
            await Cluster.Loop.Delay(Cluster.Between(0.2, 3));
            if (!HasQuorum)
                continue;
            if (!_wanted.Contains(nodeId))
                Disrupt(ServerOf(nodeId) ?? Servers[0], "is demoted", isForGood: true, () => _voters.Remove(nodeId));
            else if (IsReachable(nodeId) && !_voters.Contains(nodeId))
                _voters.Add(nodeId);
        }
    }
}
