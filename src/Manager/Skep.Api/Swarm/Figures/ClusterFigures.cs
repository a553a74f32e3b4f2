using Google.Protobuf;
using Skep.Api.Swarm.Conversion;
using Skep.Leader.Allocation;
using Skep.Leader.Scheduling;
using Skep.Leader.Trust;

namespace Skep.Api.Swarm.Figures;

/// <summary>A service as its metrics show it.</summary>
/// <param name="Wanted">How many tasks should run. Completed tasks of a job are not wanted any more.</param>
/// <param name="Failures">See <see cref="TaskCounter"/>.</param>
/// <param name="Update">The state of its last update; empty if there was none.</param>
internal sealed record ServiceFigures(string Name, long Wanted, long Running, long Failures, string Update)
{
    public bool IsShort => Running < Wanted;

    public bool IsUpdated => Update is "" or "completed";
}

/// <summary>An overlay network's addresses.</summary>
internal sealed record NetworkFigures(string Name, long Size, long Used)
{
    public long Free => Math.Max(0, Size - Used);
}

/// <summary>The whole cluster in figures, as this manager's committed state has them.</summary>
internal sealed class ClusterFigures
{
    /// <summary>Metrics name no more services than this. Those with trouble come first, then the largest.</summary>
    private const int MaxServices = 200;

    /// <summary>Metrics name no more networks than this, the fullest ones.</summary>
    private const int MaxNetworks = 20;

    private readonly List<Wire.Node> _nodes;
    private readonly List<Wire.Service> _services;
    private readonly ManagerStatuses _managers;
    private readonly SwarmStatus _status;
    private int? _endingCertificates;

    public ClusterFigures(StateStore store, TaskCounter counter, SwarmStatus status)
    {
        (Tasks, Failures, var failures) = counter.Count();
        _status = status;
        (var nodes, _managers, var services, var networks, Root) = store.Read(state => (
            state.Nodes.Values.ToList(),
            new ManagerStatuses(state, status),
            state.Services.Values.Select(service => (Service: service, Counts: state.Tasks.CountsOf(service.Id))).ToList(),
            state.Networks.Values.ToList(),
            state.Cluster?.RootCa?.CaCert));
        Replicated = store.Read(state => Leader.Replicas.ReplicaRecords.StatusesIn(state).ToList());
        string RoleOf(Wire.Node node) => SwarmRole.Of(_managers.IsManager(node.Id)).ToString();
        static string StateOf(Wire.Node node) => Words.NodeState.Of(node.Status?.State ?? default);
        _nodes = nodes.FindAll(node => node.IsTrusted());
        UntrustedNodes = nodes.Where(node => !node.IsTrusted()).CountBy(StateOf).ToDictionary();
        Nodes = _nodes.CountBy(node => (RoleOf(node), StateOf(node), Words.Availability.Of(node.Spec?.Availability ?? default)))
            .ToDictionary();
        AllServices = [.. services.Select(s => Of(s.Service, s.Counts, failures.GetValueOrDefault(s.Service.Id)))];
        Services = [.. AllServices.OrderByDescending(s => s.IsShort).ThenBy(s => s.IsUpdated).ThenByDescending(s => s.Failures).ThenByDescending(s => s.Wanted).Take(MaxServices)];
        _services = [.. services.Select(s => s.Service)];
        Networks = [.. Fullest(networks, _services)];
    }

    public IReadOnlyList<(string Volume, string Owner, Docker.ReplicationStatus Status)> Replicated { get; }

    /// <summary>The cluster's root certificate in PEM.</summary>
    public ByteString? Root { get; }

    public TaskTally Tasks { get; }

    /// <summary>How many tasks have failed since this manager began to count.</summary>
    public long Failures { get; }

    public IReadOnlyList<ServiceFigures> AllServices { get; }

    /// <summary>The services that are named.</summary>
    public IReadOnlyList<ServiceFigures> Services { get; }

    /// <summary>The networks that are named.</summary>
    public IReadOnlyList<NetworkFigures> Networks { get; }

    public int ReachableManagers => _managers.Reachable;

    public int UnreachableManagers => _managers.Unreachable;

    public bool Leads => _status.LeaderId.Length > 0 && _status.LeaderId == _status.ManagerId;

    /// <summary>How many more managers may fail before the cluster can change nothing any more; -1 if there is no leader now.</summary>
    public int QuorumMargin => _status.LeaderId.Length == 0 ? -1 : _managers.Reachable - ((_managers.Reachable + _managers.Unreachable) / 2) - 1;

    /// <summary>By state. The other figures leave these nodes out, so that they raise no alert.</summary>
    public IReadOnlyDictionary<string, int> UntrustedNodes { get; }

    /// <summary>Numbers of nodes, by role, state and availability.</summary>
    public IReadOnlyDictionary<(string Role, string State, string Availability), int> Nodes { get; }

    /// <summary>Numbers of waiting tasks, by the reasons of <see cref="Obstacle.Reasons"/>.</summary>
    public IEnumerable<(string Reason, long Tasks)> Waiting
    {
        get
        {
            var byReason = Tasks.Waiting.ToLookup(waiting => Obstacle.ReasonIn(waiting.Key), waiting => waiting.Value);
            return Obstacle.Reasons.Select(reason => (reason, byReason[reason].Sum()));
        }
    }

    /// <summary>Of the scheduled jobs that have had one, the oldest first.</summary>
    public IEnumerable<(string Service, DateTimeOffset At)> Successes => _services.Where(service => service.Automation?.SucceededAt > 0)
        .OrderBy(service => service.Automation.SucceededAt).Select(service => (service.Spec.Annotations.Name, SwarmTime.FromLog(service.Automation.SucceededAt)));

    /// <summary>How many nodes have a certificate that is about to end, or has ended.</summary>
    /// <param name="lives">The certificates that were read already.</param>
    public int EndingCertificates(CertificateLives lives, DateTimeOffset now) =>
        _endingCertificates ??= lives.Of(_nodes).Count(life => life.IsEnding(now));

    /// <summary>When the first credentials for each registry end. See <see cref="CredentialEnds.Of"/>.</summary>
    /// <param name="ends">The credentials that were read already.</param>
    public IEnumerable<(string Registry, DateTimeOffset End)> EndingCredentials(CredentialEnds ends) => ends.Of(_services);

    private static ServiceFigures Of(Wire.Service service, TaskCounts counts, long failures) => new(
        service.Spec.Annotations?.Name ?? "",
        service.Spec.Replicated is { } replicated && !Leader.Schedules.Schedule.HasRuns(service.Spec) ? (long)replicated.Replicas : counts.WantedRunning + counts.WantedComplete,
        counts.Serving,
        failures,
        Words.UpdateState.Of(service.UpdateStatus?.State ?? default));

    private IEnumerable<NetworkFigures> Fullest(IEnumerable<Wire.Network> networks, IEnumerable<Wire.Service> services)
    {
        var others = services.SelectMany(AddressUse.Of).Concat(_nodes.SelectMany(AddressUse.Of)).CountBy(use => use.NetworkId).ToDictionary();
        return networks
            .Select(network => new NetworkFigures(
                network.Spec.Annotations?.Name ?? "", AddressUse.Size(network), Tasks.Addresses.GetValueOrDefault(network.Id) + others.GetValueOrDefault(network.Id)))
            .Where(network => network.Size > 0)
            .OrderBy(network => (double)network.Free / network.Size)
            .Take(MaxNetworks);
    }
}
