using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Addons;
using Skep.Operations.Addons;
using Skep.Stacks;

namespace Skep.Operations.Clusters;

/// <param name="Spec">The wanted cluster. It may have more than the file has yet.</param>
public sealed record ApplyRequest(HostRequest Options, ClusterSpec Spec)
{
    /// <summary>Chooses the hosts that may change. Null stands for the whole cluster, with its machines and namespaces.</summary>
    public Func<ClusterSpec, IEnumerable<SshTarget>>? Scope { get; init; }

    /// <summary>
    /// Changes the file's text, which is null if there is no file. It also gets the hosts that have answered. It runs once the
    /// cluster exists, so a first attempt that fails leaves nothing in the way of the next one.
    /// </summary>
    public Func<string?, IReadOnlySet<SshTarget>, string> EditFile { get; init; } = (text, _) => text!;

    /// <summary>The command that retries these failed hosts.</summary>
    public Func<IEnumerable<SshTarget>, string> RetryCommand { get; init; } = _ => "skep apply";

    /// <summary>Machines of groups that leave the cluster now, though the file still wants them.</summary>
    public IReadOnlySet<string> LeavingMachines { get; init; } = new HashSet<string>();

    /// <summary>Whether the user has confirmed the removals already.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Gets the API of a manager before anything changes, and throws to decline.</summary>
    public Func<DockerApi, CancellationToken, Task>? Review { get; init; }

    /// <summary>Decides what happens to the add-ons once all hosts match; null for nothing.</summary>
    public Func<AddonFacts, IReadOnlyList<AddonStep>>? PlanAddons { get; init; }

    /// <summary>The options of the add-ons in the file.</summary>
    public IReadOnlyList<AddonRequest> Addons { get; init; } = [];

    /// <summary>Whether an older skepd is an error, and not a question that --yes answers.</summary>
    public bool RefusesDowngrade { get; init; }

    /// <summary>Whether another operation runs this one, and reports the outcome.</summary>
    public bool IsNested { get; init; }

    /// <summary>The request of skep apply.</summary>
    public static ApplyRequest Of(HostRequest options, ClusterSpec spec, IReadOnlyList<AddonRequest> addons) => new(options, spec)
    {
        Addons = addons,
        PlanAddons = spec.Addons.Count == 0 ? null : facts => AddonPlan.Apply(spec.Addons, facts, SystemImage.Version),
    };
}
