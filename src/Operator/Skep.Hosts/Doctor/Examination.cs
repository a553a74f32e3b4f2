using System.Runtime.CompilerServices;
using Skep.Hosts.Faults;
using Skep.View.Health;

namespace Skep.Hosts.Doctor;

/// <summary>A host that answered.</summary>
public sealed record SeenHost(HostSpec Spec, HostFacts Facts, HostSigns Signs)
{
    public SshTarget Target => Spec.Target;

    public HostState State { get; init; } = new();

    /// <summary>The host's own name, which docker shows too.</summary>
    public string Name => Facts.Hostname.Length > 0 ? Facts.Hostname : Target.ToString();

    /// <summary>Whether the host is a manager now. cluster.yaml may want something else.</summary>
    public bool IsManager => Facts.Skepd.IsManager || Facts.Engine.IsManager;

    public bool HasWorkingEngine => Facts.EngineVersion is not (null or "stopped");
}

/// <summary>Everything that was seen of a cluster at one moment. The checks use nothing else.</summary>
public sealed record Examination
{
    /// <summary>Not a field, which a changed copy of the record would inherit.</summary>
    private static readonly ConditionalWeakTable<Examination, Diagnosis> s_diagnoses = [];

    public required DateTimeOffset Now { get; init; }

    /// <summary>What cluster.yaml says; null without the file.</summary>
    public ClusterSpec? Spec { get; init; }

    /// <summary>The facts from the managers; null if none of them answers.</summary>
    public ClusterFacts? Cluster { get; init; }

    /// <summary>The health that skep status shows; null if it could not be read.</summary>
    public View.Overview? Overview { get; init; }

    /// <summary>What the built-in registry holds; null if it was not asked.</summary>
    public View.RegistryCopies? Registry { get; init; }

    /// <summary>Why a deployer, an operator or a namespace could not deploy a service as it is, by its name.</summary>
    public IReadOnlyDictionary<string, string> Refusals { get; init; } = new Dictionary<string, string>();

    /// <inheritdoc cref="Types.AdmissionResult.OverLimit"/>
    public IReadOnlyDictionary<string, string> OverLimit { get; init; } = new Dictionary<string, string>();

    /// <summary>Why no manager answers.</summary>
    public string? Silence { get; init; }

    /// <summary>The hosts of cluster.yaml that answered; empty without the file.</summary>
    public IReadOnlyList<SeenHost> Hosts { get; init; } = [];

    /// <summary>The managers that cluster.yaml names; empty without the file.</summary>
    public IReadOnlyList<SshTarget> Managers { get; init; } = [];

    /// <summary>The machines of providers that did not come up, with the reasons.</summary>
    public IReadOnlyDictionary<string, string> LostMachines { get; init; } = new Dictionary<string, string>();

    /// <summary>The hosts that could not be looked at, with the reasons.</summary>
    public IReadOnlyDictionary<SshTarget, string> Unreachable { get; init; } = new Dictionary<SshTarget, string>();

    /// <summary>Those of them from which nothing at all came, as if they were switched off.</summary>
    public IReadOnlySet<SshTarget> Silent { get; init; } = new HashSet<SshTarget>();

    public IReadOnlyList<Connection> Connections { get; init; } = [];

    /// <summary>From <see cref="PublicPorts"/>.</summary>
    public IReadOnlyList<Problem> ClosedPorts { get; init; } = [];

    public IReadOnlyList<SharedMount> SharedMounts { get; init; } = [];

    /// <summary>What could not be looked at, and why.</summary>
    public IReadOnlyList<string> Unseen { get; init; } = [];

    /// <summary>The faults of the hosts that answered, and the problems of <see cref="Overview"/> that they do not explain.</summary>
    public Diagnosis Diagnose() =>
        s_diagnoses.GetValue(this, _ => Diagnosis.Of(Overview, Reports, Cluster?.Services ?? [], ClosedPorts, Healthy));

    /// <summary>One for each of <see cref="Hosts"/>.</summary>
    public IReadOnlyList<HostReport> Reports
    {
        get => field ?? [.. Hosts.Select(host => HostReport.Of(Spec, host.Spec, host.State, Cluster?.Nodes ?? []))];
        init;
    }

    public HealthyState? Healthy { get; init; }

    /// <summary>The hosts that have a fault with this effect, which other checks need not report again.</summary>
    public IReadOnlySet<SshTarget> Faulty(Effects effect) =>
        Diagnose().Faults.Where(fault => fault.Effects.HasFlag(effect)).Select(fault => fault.Report.Host.Target).ToHashSet();

    /// <summary>The hosts of the cluster's nodes, by the nodes' ids. A stopped engine cannot say which node it is, but the node has a label with the host's name.</summary>
    public IReadOnlyDictionary<string, SeenHost> HostsOfNodes()
    {
        var ids = (Cluster?.Nodes ?? []).Where(node => node.Host is not null).DistinctBy(node => node.Host).ToDictionary(node => node.Host!, node => node.Id);
        return Hosts.Select(host => (Host: host, Id: host.Facts.Engine.NodeId is { Length: > 0 } id ? id : ids.GetValueOrDefault(host.Target.ToString()))).Where(host => host.Id is not null)
            .DistinctBy(host => host.Id).ToDictionary(host => host.Id!, host => host.Host);
    }
}
