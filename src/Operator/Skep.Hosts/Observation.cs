namespace Skep.Hosts;

/// <summary>The hosts and the cluster as they were at one moment.</summary>
/// <param name="Hosts">The hosts that answered.</param>
/// <param name="Nodes">The cluster's nodes; empty as long as there is no cluster.</param>
/// <param name="ClusterId">Null as long as there is no cluster.</param>
public sealed record Observation(IReadOnlyDictionary<SshTarget, HostFacts> Hosts, IReadOnlyList<NodeFacts> Nodes, string? ClusterId)
{
    public const uint DefaultDataPort = 4789;

    private readonly Dictionary<string, NodeFacts> _byId = ByKey(Nodes, node => node.Id);
    private readonly Dictionary<string, NodeFacts> _byHost = ByKey(Nodes, node => node.Host);

    public IReadOnlyList<NodeFacts> Nodes { get; init => (field, _byId, _byHost) = (value, ByKey(value, node => node.Id), ByKey(value, node => node.Host)); } = Nodes;

    /// <summary>That of VXLAN.</summary>
    public uint DataPort { get; init; } = DefaultDataPort;

    /// <summary>The services that ask for host access, or would after a rollback.</summary>
    public IReadOnlyList<Types.ServiceSpec> GrantedServices { get; init; } = [];

    /// <summary>The names of the nodes that are untrusted or await approval, by ID. They are not among <see cref="Nodes"/>.</summary>
    public IReadOnlyDictionary<string, string> UntrustedNodes { get; init; } = new Dictionary<string, string>();

    internal static uint DataPortOrDefault(uint? reported) => reported is > 0 and var port ? port : DefaultDataPort;

    /// <summary>The cluster's node on a host; null if the host has none.</summary>
    public NodeFacts? NodeOf(SshTarget host) =>
        !Hosts.TryGetValue(host, out var facts) ? _byHost.GetValueOrDefault(host.ToString()) : facts.Engine.IsActive ? _byId.GetValueOrDefault(facts.Engine.NodeId) : null;

    /// <summary>Whether a host's engine has started as a node of this cluster, and has not reached it yet.</summary>
    public bool IsReconnecting(SshTarget host) =>
        Hosts.GetValueOrDefault(host)?.Engine.IsUnconnected == true && _byHost.ContainsKey(host.ToString());

    /// <summary>Whether a host's engine has the certificate of a node that this cluster no longer has.</summary>
    public bool WasRemoved(SshTarget host) =>
        Hosts.GetValueOrDefault(host) is { Certificate: { } certificate, Engine: { IsActive: true } or { IsUnconnected: true } }
        && certificate.ClusterId == ClusterId && !_byId.ContainsKey(certificate.NodeId);

    private static Dictionary<string, NodeFacts> ByKey(IReadOnlyList<NodeFacts> nodes, Func<NodeFacts, string?> key) =>
        nodes.Where(node => key(node) is not null).DistinctBy(key).ToDictionary(node => key(node)!);
}
