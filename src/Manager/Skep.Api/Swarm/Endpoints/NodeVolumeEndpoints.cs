using System.Text.RegularExpressions;
using Skep.Api.Access;
using Skep.Api.Engine;
using Skep.Api.Swarm.Access;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/nodes/ID/volumes: lists and deletes the volumes of a deployer or a namespace, who have no ssh.</summary>
/// <param name="volumes">Null if this manager reaches no engines.</param>
internal sealed partial class NodeVolumeEndpoints(SwarmAccess swarm, INodeVolumes? volumes)
{
    private INodeVolumes Volumes => volumes ?? throw new ApiException(501, "this manager cannot reach the nodes' engines");

    public void Map(ApiRoutes routes) => routes
        .Map("GET", "/skep/nodes/{id}/volumes", ListAsync)
        .Map("DELETE", "/skep/nodes/{id}/volumes/{name}", RemoveAsync);

    private static string PrefixOf(ApiContext context) =>
        context.Namespace.Length > 0 ? FullName.VolumesOf(context.Namespace) : "";

    private static bool Owns(Tenant tenant, string volume) => tenant.Project.Length > 0
        ? tenant.OwnsVolume(volume)
        : tenant.Permit.Role == Role.Admin || !volume.StartsWith("skep-", StringComparison.Ordinal);

    private Node NodeOf(ApiContext context)
    {
        if (context.Asker.Permit is { Role: Role.Operator, Namespace: "" })
            throw Rights.Refusal(context.Asker,
                "only admins, users of a namespace and deployers can manage volumes through a manager");
        var node = swarm.Read(context, state => Lookup.Node(state, context["id"]));
        var runsAgents =
            node is { Status.State: NodeStatus.Types.State.Ready, Spec.Availability: NodeSpec.Types.Availability.Active };
        return runsAgents || node.Id == swarm.Lifecycle.Status.NodeId
            ? node
            : throw new ApiException(412, "the node is down, drained or paused. See: docker node ls");
    }

    private async Task ListAsync(ApiContext context)
    {
        var (node, prefix) = (NodeOf(context), PrefixOf(context));
        var all = (await Volumes.ListAsync(node.Id, context.Aborted))
            .Where(volume => volume.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(volume => new Types.VolumeSummary { Name = volume.Name[prefix.Length..], Labels = volume.Labels });
        await context.WriteAsync(swarm.Read(space: "", state =>
        {
            var tenant = new Tenant(state, context.Asker.Permit);
            return new Types.VolumeListResponse { Volumes = [.. all.Where(volume => Owns(tenant, volume.Name))] };
        }));
    }

    private async Task RemoveAsync(ApiContext context)
    {
        var (node, name, permit) = (NodeOf(context), context["name"], context.Asker.Permit);
        if (!VolumeName().IsMatch(name))
            throw new ApiException(400, "invalid volume name");
        var volume = PrefixOf(context) + name;
        bool IsDisposable(IReadOnlyDictionary<string, string> labels) => context.QueryFlag("force")
            && labels.GetValueOrDefault(FullName.Label, "") == permit.Namespace
            && (permit.Project.Length == 0
                || (labels.GetValueOrDefault(DockerLabels.Stack)
                    ?? labels.GetValueOrDefault(DockerLabels.ComposeProject)) == permit.Project);

        var action = $"remove from {node.Description?.Hostname}";
        await swarm.Requests.KeepAsync(context, new("volume", FullName.Of(name, permit.Namespace), action), async () =>
        {
            if (swarm.Read(space: "", state => RefusalOf(context, new(state, permit), name)) is { } refusal)
                throw refusal;
            if (swarm.Read(space: "", state => Leader.Recovery.LeaseFence.RefusalOf(state, context.Leases)) is { } stale)
                throw ControlRefusal.ToApi(stale);
            await Volumes.RemoveAsync(node.Id, VolumeLabels.StagingPrefix + volume, _ => false, context.Aborted);
            await Volumes.RemoveAsync(node.Id, volume, IsDisposable, context.Aborted);
            return true;
        });
        context.WriteStatus(204);
    }

    private static ApiException? RefusalOf(ApiContext context, Tenant tenant, string name)
    {
        if (!Owns(tenant, name))
            return new DeniedException(context.Asker, new(AccessRule.Deletion, tenant.Foreign($"the volume {name}")));
        // A service without a task has no container, so the engine would not object.
        var mounts = tenant.State.Services.Values.SelectMany(service => service.Spec.Task?.Container?.Mounts ?? []);
        var source = PrefixOf(context) + name;
        return mounts.Any(mount => mount.Source == source) ? new(409, $"the volume {name} is in use by a service") : null;
    }

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}\z")]
    private static partial Regex VolumeName();
}
