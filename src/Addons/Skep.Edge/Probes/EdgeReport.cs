using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>What an edge answers when the controller checks it.</summary>
/// <param name="Routes">The version of its routes.</param>
/// <param name="Requests">Since its last report.</param>
/// <param name="ReachesPeer">Whether it got through to another edge, over the overlay network.</param>
/// <param name="OpenPorts">Which of <see cref="Ports"/> are open at the address of that edge's node.</param>
public sealed record EdgeReport(string Routes, IReadOnlyList<ServiceRequests> Requests, bool ReachesPeer, IReadOnlyList<int> OpenPorts)
{
    public const int GossipPort = 7946;

    /// <summary>How often an edge connects to its peer for one report.</summary>
    public const int Probes = 20;

    public static readonly IReadOnlyList<int> Ports = [80, 443, GossipPort];

    /// <summary>Whether a small response of that edge arrived, but a large one did not.</summary>
    public bool LosesLargePackets { get; init; }

    /// <summary>How many of the <see cref="Probes"/> got through only at their second attempt, or late.</summary>
    public int LostProbes { get; init; }
}

/// <param name="HasFailedLately">False if its failures are old. In a large cluster, an edge reports only every few minutes.</param>
public sealed record ServiceRequests(string Service, RequestCounts Counts, bool HasFailedLately)
{
    /// <summary>Null if none failed.</summary>
    public FailureTraits? Traits { get; init; }

    /// <summary>Those that have failed lately.</summary>
    public IReadOnlyList<RequestGroup> Groups { get => field ?? []; init; }
}
