using Skep.Api.Access;
using Skep.Api.Engine;
using Skep.History;
using Skep.Leader.Namespaces;
using Skep.Leader.Permissions;

namespace Skep.Api.Swarm.Access;

/// <summary>A team may enter the containers of the services that it may change.</summary>
internal sealed class TeamContainers(SwarmAccess swarm, IEngineTunnels tunnels) : ITeamContainers
{
    public async Task<EngineAddress?> ReachAsync(Asker asker, string containerId, string? purpose, CancellationToken cancellation)
    {
        var space = asker.Permit.Namespace;
        await swarm.CatchUpAsync(cancellation);
        var task = swarm.Read(space, part => part.Tasks.All.FirstOrDefault(task =>
            task.State == Wire.TaskState.Running && task.Status.ToWire().Container?.ContainerId == containerId));
        if (task is null)
            return null;
        var service = task.Spec.ServiceAnnotations.Name;
        // It may have started before the namespace's rules became stricter.
        var forbidden = swarm.Read(space: "", state => Claims.HostAccessOf(state, task.Spec.Spec).FirstOrDefault(claim =>
            !state.Namespaces.TryGetValue(space, out var rules) || Admission.RefusalOf(rules, claim) is not null)?.What);
        if (asker.Permit.Role != Role.Admin && (service == NamespaceUse.EdgeService ? "the proxy's keys" : forbidden) is { } what)
            throw Rights.Refusal(asker, $"only admins can enter a container with {what}");
        if (purpose is not null)
            swarm.Requests.Keep(asker, new("service", Wire.FullName.Of(service, space), purpose));
        return await tunnels.OpenAsync(task.NodeId, cancellation);
    }
}
