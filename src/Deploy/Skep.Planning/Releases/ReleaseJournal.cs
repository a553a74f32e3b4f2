namespace Skep.Planning.Releases;

/// <summary>A service that a release creates, updates or removes.</summary>
/// <param name="Former">The spec that ran before; null for a new service.</param>
/// <param name="Wanted">Null if the service is removed.</param>
public sealed record ServiceChange(ServiceSpec? Former, ServiceSpec? Wanted)
{
    public string Name => (Former ?? Wanted)!.Name;
}

/// <summary>What another process needs to undo a release whose command was killed. It is part of the release's data.</summary>
/// <param name="Began">In seconds since 1970. Each service that the release writes gets it as <see cref="Labels.Deployed"/>.</param>
/// <param name="Doubt">What is known at the start to rule out an automatic undo.</param>
public sealed record ReleaseJournal(long Began, RecoveryDoubt Doubt, IReadOnlyList<ServiceChange> Changes)
{
    /// <param name="isTakeover">Whether the deployment has stopped the containers of docker compose.</param>
    public static ReleaseJournal Of(DeployPlan plan, ClusterFacts before, long began, bool isTakeover)
    {
        var doubt = isTakeover ? RecoveryDoubt.Takeover
            : plan.Release.IsAddon ? RecoveryDoubt.Addon
            : before.Services.Count == 0 ? RecoveryDoubt.FirstDeployment
            : before.Releases.Latest?.IsUnfinished == true ? RecoveryDoubt.EarlierRelease
            : plan.Volumes.Any(volume => volume.IsAbandoned) || plan.FileMoves.Count > 0 ? RecoveryDoubt.ReplacedData
            : RecoveryDoubt.None;
        var changes = plan.Services.Where(step => step.IsChange).Select(step => new ServiceChange(step.Present?.Spec, step.Spec))
            .Concat(plan.Removed.Select(service => new ServiceChange(service.Spec, null)));
        return new(began, doubt, doubt == RecoveryDoubt.None ? [.. changes] : []);
    }

    public bool HasWritten(Service service) =>
        service.Spec.Labels?.GetValueOrDefault(Labels.Deployed) == FormattableString.Invariant($"{Began}");
}
