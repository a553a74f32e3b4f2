using System.Runtime.CompilerServices;
using Skep.Docker;
using Skep.Leader.Allocation;
using Skep.Leader.Control;

namespace Skep.Leader.Trust;

/// <summary>Decides which tasks an untrusted node may get. Admission, the scheduler and the dispatcher each ask.</summary>
public static class UntrustedTasks
{
    private static readonly ConditionalWeakTable<Wire.Placement, object> s_optsIn = [];

    public static bool Allow(ClusterState state, TaskRecord task) =>
        task.Spec.Spec is { Placement: { Constraints.Count: > 0 } placement } spec
        && s_optsIn.GetValue(placement, static frozen => NodeTrust.OptsIn(frozen.Constraints)) is true
        && spec.Container?.PullOptions is null
        && ObstacleOf(state, spec, task.Attachments.Select(attachment => attachment.NetworkId)) is null;

    public static bool OptsIn(Wire.ServiceSpec spec) => NodeTrust.OptsIn(spec.Task?.Placement?.Constraints);

    /// <summary>Refuses a service that opts in, and whose tasks could never run there.</summary>
    internal static void Admit(ClusterState state, Wire.ServiceSpec spec)
    {
        if (!OptsIn(spec))
            return;
        var obstacle = NetworkKinds.NeedsIngress(spec)
            ? "ports in the routing mesh"
            : ObstacleOf(state, spec.Task, NetworkKinds.Of(spec).Select(network => network.Target));
        if (obstacle is not null)
        {
            throw Refusals.InvalidArgument(
                $"a service for untrusted nodes cannot have {obstacle}. Remove that, or its constraint on {NodeTrust.UntrustedLabel}");
        }
    }

    private static string? ObstacleOf(ClusterState state, Wire.TaskSpec spec, IEnumerable<string> networks) => spec.Container switch
    {
        null => "a runtime other than containers",
        { Secrets.Count: > 0 } => "secrets",
        { Configs.Count: > 0 } => "configs or files of its project",
        { Image: var image } when image.StartsWith($"{BuiltInRegistry.Address}/", StringComparison.Ordinal) =>
            "an image of the built-in registry",
        { Mounts: var mounts } when mounts.Any(IsNamedVolume) => "named volumes",
        _ when networks.Any(id => !state.Networks.TryGetValue(id, out var network) || !NetworkKinds.IsPredefined(network)) =>
            "networks other than host and bridge",
        _ => null,
    };

    /// <summary>A driver's options may have a file server's password.</summary>
    private static bool IsNamedVolume(Wire.Mount mount) =>
        mount.Type != Wire.Mount.Types.Type.Bind && (mount.Source.Length > 0 || mount.VolumeOptions?.DriverConfig?.Options.Count > 0);
}
