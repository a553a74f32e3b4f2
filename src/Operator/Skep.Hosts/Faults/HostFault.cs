using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>The steps that a fault of a host makes fail there, as a set of <see cref="PathStep"/>.</summary>
[Flags]
public enum Effects
{
    None = 0,
    Manager = PathStep.Manager,
    Heartbeats = PathStep.Engine,
    Overlay = PathStep.Proxy | PathStep.Link | PathStep.Overlay,
    Ports = PathStep.PublicPort | PathStep.Link,
    Tasks = PathStep.Container,
    Pulls = PathStep.Image,
    Traffic = Overlay | Ports,
    Node = Heartbeats | Traffic | Tasks,

    /// <summary>All that needs a connection to another host.</summary>
    Connections = Manager | Heartbeats | Traffic,
}

/// <summary>A fault of one host, and what it explains.</summary>
public sealed record HostFault(HostReport Report, Problem Problem, Effects Effects)
{
    /// <summary>Whether it counts only if it explains a problem. A busy host looks hung, and a new one has not joined yet.</summary>
    public bool NeedsSymptom { get; init; }

    /// <summary>The hosts that it cuts off from this one. The managers may blame either end.</summary>
    public IReadOnlyList<HostReport> Peers { get; init; } = [];

    /// <summary>The problems that it explains, whichever nodes they name.</summary>
    public Predicate<Problem> Explains { get; init; } = _ => false;

    public IReadOnlyList<Problem> Symptoms { get; init; } = [];

    public static HostFault Certain(HostReport report, Cause cause, Effects effects, string text, Remedy remedy)
    {
        var severity = (effects & Effects.Node) == Effects.None ? Severity.Warning : Severity.Critical;
        return new(report, new(cause, severity, new(SubjectKind.Node, report.NodeId ?? "", report.Name), text, remedy), effects);
    }

    public static HostFault Suspected(HostReport report, Cause cause, Effects effects, string text, Remedy remedy) =>
        Certain(report, cause, effects, text, remedy) with { NeedsSymptom = true };

    public HostFault At(Place? place) => this with { Problem = Problem with { Place = place } };

    /// <summary>A peer that does not answer over SSH has a fault of its own.</summary>
    public bool Affects(string node, Effects effects) =>
        (Effects & effects) != Effects.None && Peers.Prepend(Report).Any(host => host.NodeId == node && host.State is not null);
}
