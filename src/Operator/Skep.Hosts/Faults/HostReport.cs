using System.Net;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>What a host of cluster.yaml has said about itself.</summary>
/// <param name="NodeId">Null if it is not known which node the host is.</param>
/// <param name="State">Null if the host has not answered.</param>
public sealed record HostReport(HostSpec Host, string? NodeId, HostState? State)
{
    /// <summary>A node of this host that is down, although the host's engine is another node now.</summary>
    public string? FormerNodeId { get; init; }

    /// <summary>Whether its engine has a certificate of this cluster, although the host has no node any more.</summary>
    public bool WasRemoved { get; init; }

    /// <summary>Why it has not answered.</summary>
    public string Silence { get; init; } = "";

    public string Name => State?.Hostname is [_, ..] name ? name : Host.Target.ToString();

    /// <summary>Whether skepd should be a manager there.</summary>
    public bool NeedsSkepd { get; init; }

    public HostEvidence Evidence { get; init; } = HostEvidence.None;

    /// <summary>The address with which its node has joined; null if that is not known.</summary>
    public IPAddress? NodeAddress { get; init; }

    /// <summary>Those at which other hosts may reach it, inside and outside of the mesh.</summary>
    public IReadOnlyList<IPAddress> Addresses =>
        [.. new[] { NodeAddress, AddressIn(Host.Address ?? Host.Target.Host) }.OfType<IPAddress>().Distinct()];

    /// <param name="nodes">Their labels name their hosts. They are unknown while no manager answers.</param>
    public static HostReport Of(ClusterSpec? spec, HostSpec host, HostState? state, IReadOnlyList<NodeFacts> nodes)
    {
        var labelled = nodes.Where(node => node.Host == host.Target.ToString()).ToList();
        var id = state?.Certificate?.NodeId ?? labelled.FirstOrDefault()?.Id;
        return new(host, id, state)
        {
            FormerNodeId = labelled.Find(node => node.Id != id && !node.IsReady)?.Id,
            WasRemoved = state?.Certificate is { } own && own.ClusterId == spec?.ClusterId
                && labelled.Count == 0 && nodes.Count > 0 && nodes.All(node => node.Id != own.NodeId),
            NeedsSkepd = host.Role == HostRole.Manager && spec?.HasStockManagers != true,
            NodeAddress = AddressIn(nodes.FirstOrDefault(node => node.Id == id)?.Address),
        };
    }

    /// <param name="command">For the host's shell. Quote whatever the host has reported.</param>
    public RemedyCommand Command(string command) => Run.AsAdmin(Host.Target.RootCommand(command));

    private static IPAddress? AddressIn(string? text) => IPAddress.TryParse(text, out var address) ? address : null;
}
