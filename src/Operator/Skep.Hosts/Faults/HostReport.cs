namespace Skep.Hosts.Faults;

/// <summary>What a host of cluster.yaml has said about itself.</summary>
/// <param name="NodeId">Null if it is not known which node the host is.</param>
/// <param name="State">Null if the host has not answered.</param>
public sealed record HostReport(HostSpec Host, string? NodeId, HostState? State)
{
    /// <summary>Why it has not answered.</summary>
    public string Silence { get; init; } = "";

    public string Name => State?.Hostname is [_, ..] name ? name : Host.Target.ToString();

    /// <summary>Whether skepd should be a manager there.</summary>
    public bool NeedsSkepd { get; init; }

    public bool IsInMesh { get; init; }

    /// <param name="nodes">Their labels name their hosts. They are unknown while no manager answers.</param>
    public static HostReport Of(ClusterSpec? spec, HostSpec host, HostState? state, IEnumerable<NodeFacts> nodes) =>
        new(host, state?.NodeId ?? nodes.FirstOrDefault(node => node.Host == host.Target.ToString())?.Id, state)
        {
            NeedsSkepd = host.Role == HostRole.Manager && spec?.HasStockManagers != true,
            IsInMesh = spec?.Mesh is not null,
        };
}
