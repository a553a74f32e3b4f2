using Skep.Leader.Automation;
using Skep.Wire;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.Leader.Rebalancing;

/// <summary>Says which services are rebalanced.</summary>
public static class Movability
{
    private const string SharedMounts = "shared-mounts";

    /// <summary>What every host has, and is nobody's data.</summary>
    private static readonly string[] s_everywhere = ["/etc/localtime", "/etc/timezone", "/etc/ssl/certs", "/usr/share/zoneinfo", "/var/run/docker.sock", "/run/docker.sock"];

    /// <summary>The cluster's label leaves out a single task that is updated stop-first: nobody has said that it may run twice for a moment.</summary>
    public static bool IsAutomatic(ClusterState state, Service service) => service.Spec.Annotations.Flag(AutomationLabels.Rebalance)
        ?? ((state.Cluster?.Spec?.Annotations).Flag(AutomationLabels.Rebalance) == true && MayRunTwice(service));

    /// <summary>Whether a second task may run beside one that moves, without the user's word for that move.</summary>
    internal static bool MayRunTwice(Service service) => service.Spec.Annotations.Flag(AutomationLabels.Rebalance)
        ?? (service.Spec.Replicated?.Replicas > 1 || service.Spec.Update?.Order == UpdateConfig.Types.UpdateOrder.StartFirst);

    /// <summary>Why the tasks of a service stay where they are; null if they may move.</summary>
    public static string? Obstacle(ClusterState state, Service service)
    {
        var spec = service.Spec;
        if (spec.Replicated is null)
            return "it is not a replicated service";
        if (spec.Annotations.Flag(AutomationLabels.Rebalance) == false)
            return $"its label {AutomationLabels.Rebalance} turns rebalancing off";
        if (spec.Task.Restart?.Condition == RestartPolicy.Types.RestartCondition.None || Schedules.Schedule.RunsToItsEnd(spec))
            return "its tasks run only once";
        if (Scheduling.VolumePin.Of(state, spec.Annotations, spec.Task)?.Record is { } record)
            return $"volume {record.Volume} has its data on {record.Hostname}";
        if (spec.Annotations.Flag($"{AutomationLabels.Rebalance}.{SharedMounts}") != true && spec.Task.Container?.Mounts.FirstOrDefault(IsData) is { } data)
            return $"it has local data in {data.Target}";
        if (spec.Replicated.Replicas == 1 && spec.Annotations.Flag(AutomationLabels.Rebalance) != true
            && spec.Endpoint?.Ports.FirstOrDefault(port => port.PublishMode == PortConfig.Types.PublishMode.Host) is { } published)
        {
            return $"clients reach its port {published.TargetPort} at its node's address. To move it anyway: x-rebalance: true";
        }
        if (service.IsStoppedForData())
            return "it is stopped for a volume operation";
        if (service.IsUpdating() || service.UpdateStatus?.State is UpdateState.Paused or UpdateState.RollbackPaused)
            return "its update is in progress";
        return (ulong)state.Tasks.CountsOf(service.Id).Serving < spec.Replicated.Replicas
            ? "not all its tasks are running" : null;
    }

    internal static void Validate(ServiceSpec spec)
    {
        var labels = new LabelGroup(spec.Annotations, AutomationLabels.Rebalance);
        if (labels.RequireOnly("", SharedMounts))
            _ = (labels.Flag(""), labels.Flag(SharedMounts));
    }

    internal static bool IsData(Mount mount) =>
        mount.Type != Mount.Types.Type.Tmpfs && !s_everywhere.Contains(mount.Source) && !Docker.VolumeLabels.IsFiles(mount.Source);

    internal static string NameOf(ClusterState state, string nodeId) => state.Nodes.GetValueOrDefault(nodeId)?.Description is { Hostname.Length: > 0 } node ? node.Hostname : nodeId;
}
