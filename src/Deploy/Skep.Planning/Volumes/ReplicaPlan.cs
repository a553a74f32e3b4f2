using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

public enum ReplicaChange
{
    Replicate,
    Grow,

    /// <summary>Cancels a growth or a conversion back that another command has left.</summary>
    Keep,

    /// <summary>It becomes a plain volume on its owner.</summary>
    Revert,
}

/// <summary>A change of a volume's replication. It is made before the services change, and no rollback undoes it.</summary>
/// <param name="Owner">The node with the data.</param>
public sealed record ReplicaStep(string Volume, ReplicaChange Change, long Size, NodeTraits Owner, NodeTraits Standby)
{
    /// <summary>Whether it has data, which is copied while its services are stopped.</summary>
    public bool HasData { get; init; }

    private string SizeText => Size % (1 << 30) == 0 ? $"{Size >> 30}G" : $"{Size >> 20}M";

    public override string ToString() => Change switch
    {
        ReplicaChange.Replicate => $"will be replicated from {Owner.Hostname} to {Standby.Hostname}, and reserves {SizeText} on each"
            + (HasData ? ". Its services stop while its data is copied" : ""),
        ReplicaChange.Grow => $"will grow to {SizeText} on {Owner.Hostname} and {Standby.Hostname}",
        ReplicaChange.Keep => $"will stay replicated with {SizeText}, which cancels an unfinished change",
        _ => $"will NO LONGER be replicated. Its services stop while its data is copied to a plain volume on {Owner.Hostname}",
    };
}

/// <summary>Compares x-replicated with the cluster, and refuses what could not fail over.</summary>
internal sealed class ReplicaPlan(Deployment deployment, ClusterFacts cluster)
{
    private static readonly TimeSpan s_slowLink = TimeSpan.FromMilliseconds(2);

    public List<ReplicaStep> Steps { get; } = [];

    public List<Finding> Findings { get; } = [];

    public bool IsRefused => Findings.Exists(finding => finding.IsRefusal);

    /// <summary>Whether only a replicated volume places the service after the deployment, so that it gets no pin.</summary>
    public bool Places(WantedService service) => service.Data.Any(volume => IsWanted(volume, service));

    public void Add(VolumePlacement placement)
    {
        foreach (var users in deployment.Services.SelectMany(service => service.Data, (service, volume) => (service, volume))
            .GroupBy(use => use.volume, use => use.service))
        {
            var (volume, present) = (users.Key, cluster.Replications.GetValueOrDefault(users.Key));
            var isWanted = users.Any(service => IsWanted(volume, service));
            if (!isWanted && present is null)
                continue;
            if (isWanted && users.Select(service => Obstacle(volume, service)).FirstOrDefault(text => text is not null) is { } obstacle)
                Refuse(volume, obstacle);
            else if (placement.Volumes.Find(step => step.Name == volume) is { IsAbandoned: true })
                Refuse(volume, $"{PlanOptions.AbandonOption} cannot be used for a replicated volume. For your choices: skep status");
            else if (placement.NodeOf(users.First()) is { } owner && StepOf(volume, [.. users], owner, isWanted, placement) is { } step)
                Add(step);
        }
    }

    /// <summary>A release, and a project that only borrows the volume, leave it as it is.</summary>
    private bool IsWanted(string volume, WantedService service) =>
        deployment.Replicated is { } declared && service.Spec.Mounts().Any(mount =>
            mount.Source == volume && mount.VolumeOptions?.Labels?.ContainsKey(DockerLabels.Stack) == true)
            ? declared.ContainsKey(volume)
            : cluster.Replications.ContainsKey(volume);

    private static string? Obstacle(string volume, WantedService service) =>
        service.Spec.IsPerNode() ? $"{service.Key} is a global service, which cannot use a replicated volume"
        : service.Data.FirstOrDefault(other => other != volume) is { } other
            ? $"{service.Key} also mounts {other}, which would hold it to one node. Keep all its data in {volume}, with subpaths"
        : null;

    private ReplicaStep? StepOf(string volume, List<WantedService> users, NodeTraits owner, bool isWanted, VolumePlacement placement)
    {
        var size = deployment.Replicated?.GetValueOrDefault(volume) ?? 0;
        if (cluster.Replications.GetValueOrDefault(volume) is not { } present)
        {
            var hasData = placement.Volumes.Exists(step => step.Name == volume && step.State != VolumeState.New);
            return CanOwn(volume, owner, hasData) && ChooseStandby(volume, users, owner) is { } chosen
                ? new(volume, ReplicaChange.Replicate, size, owner, NodeTraits.Of(chosen)) { HasData = hasData }
                : null;
        }
        var step = new ReplicaStep(volume, ReplicaChange.Revert, size, owner, new(present.StandbyId, present.Standby)) { HasData = true };
        if (!isWanted)
            return step;
        if (cluster.FindNode(present.StandbyId) is { } standby && users.Find(service => !service.Spec.Fits(standby)) is { } misfit)
            Refuse(volume, $"the standby {present.Standby} does not meet the constraints of {misfit.Key}. Change them");
        if (size == 0)
            return null;
        if (size < present.Size)
            Refuse(volume, $"it cannot shrink. Deploy once without {ReplicaLabels.ComposeKey}, and then with the smaller size");
        return present.State is ReplicationState.Creating or ReplicationState.Converting ? step with { Change = ReplicaChange.Replicate }
            : size > present.Size ? step with { Change = ReplicaChange.Grow }
            : present.IsGrowing || present.IsChanging ? step with { Change = ReplicaChange.Keep }
            : null;
    }

    private bool CanOwn(string volume, NodeTraits owner, bool hasData)
    {
        const string Prepare = $"Set '{ReplicaLabels.FileKey}: true' for";
        var obstacle = !cluster.HasSkepManagers || cluster.Nodes.Count(node => node.Spec.IsManager()) < ReplicaLabels.MinManagers
                ? $"a failover needs {ReplicaLabels.MinManagers} of Skep's managers, so that two outlive any server"
            : ReplicaLabels.IsHost(cluster.FindNode(owner.Id)?.Spec.Labels) ? null
            : hasData ? $"its data is on {owner.Hostname}. {Prepare} that host and another in cluster.yaml, and run: skep apply. "
                + $"Or first move the data to a prepared host: skep volume move {volume} NODE"
            : $"it needs two active hosts that meet its services' constraints. {Prepare} them in cluster.yaml, and run: skep apply";
        if (obstacle is not null)
            Refuse(volume, obstacle);
        return obstacle is null;
    }

    private Node? ChooseStandby(string volume, List<WantedService> users, NodeTraits owner)
    {
        double Reserved(Func<Resources, long> amount) => users.Sum(service =>
            service.Spec.TaskTemplate.Resources?.Reservations is { } one ? (double)amount(one) * (service.Spec.Replicas() ?? 1) : 0);
        bool IsLargeEnough(Node node) => Reserved(one => one.NanoCPUs) <= node.Description.Resources.NanoCPUs
            && Reserved(one => one.MemoryBytes) <= node.Description.Resources.MemoryBytes;
        var constraints = users.SelectMany(service => service.Spec.Constraints()).ToList();
        var chosen = cluster.Nodes
            .Where(node => node.ID != owner.Id && IsLargeEnough(node))
            .Where(node => ReplicaHostRule.ObstacleOn(node, cluster.FindNode(owner.Id), constraints) is null)
            .OrderBy(node => Steps.Count(step => step.Standby.Id == node.ID)
                + cluster.VolumeRecords.Values.Count(record => record.NodeId == node.ID))
            .ThenBy(node => node.Description.Hostname, StringComparer.Ordinal)
            .FirstOrDefault();
        if (chosen is null)
        {
            Refuse(volume, $"it needs a second active host in the site of {owner.Hostname} that meets its services' constraints and "
                + $"reservations. Set '{ReplicaLabels.FileKey}: true' for one in cluster.yaml, and run: skep apply");
        }
        return chosen;
    }

    private void Add(ReplicaStep step)
    {
        if (cluster.Namespace.Length > 0)
            Refuse(step.Volume, "a namespace cannot have replicated volumes");
        else if (cluster.Permit != Docker.Access.Permit.All)
            Refuse(step.Volume, $"only an admin can add, grow or remove {ReplicaLabels.ComposeKey}. Let an admin deploy this change");
        else if (cluster.FindNode(step.Owner.Id) is { Status.State: not NodeState.Ready })
            Refuse(step.Volume, $"this change needs {step.Owner.Hostname}, which is not ready. See: skep status");
        if (cluster.RoundTrips.GetValueOrDefault((step.Owner.Id, step.Standby.Id)) is { } time && time > s_slowLink)
        {
            var measured = FormattableString.Invariant($"{time.TotalMilliseconds:0.0} ms");
            Findings.Add(new(ReplicaLabels.ComposeKey, $"{step.Volume}: the link from {step.Owner.Hostname} to {step.Standby.Hostname} is "
                + $"slow. Each commit will wait for a round trip of {measured}. Use hosts in one data centre", IsRefusal: false));
        }
        Steps.Add(step);
    }

    private void Refuse(string volume, string text) => Findings.Add(new(ReplicaLabels.ComposeKey, $"{volume}: {text}", IsRefusal: true));
}
