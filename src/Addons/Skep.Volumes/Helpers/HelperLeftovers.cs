using Skep.Planning.Specs;
using Skep.Stacks;
using Skep.Stacks.Engine;

namespace Skep.Volumes.Helpers;

/// <summary>Removes the services and keys of commands that were killed.</summary>
internal sealed class HelperLeftovers(DeployContext context)
{
    /// <summary>Of a helper, and of services that need it: its volumes, separated by spaces.</summary>
    public const string Label = "skep.volume.helper";

    public const string NamePrefix = $"{VolumeProgram.Stack}_{HelperServices.NamePrefix}";

    /// <summary>A command connects a key, its helper and the helper's task within this time.</summary>
    private static readonly TimeSpan MinAge = TimeSpan.FromMinutes(2);

    private readonly DockerApi _api = context.Api;

    /// <summary>Removes all that work on these volumes, and any whose helper has ended.</summary>
    public async Task RemoveAsync(IReadOnlyCollection<string> volumes, CancellationToken cancellation)
    {
        var services = await _api.Services.ListAsync(cancellation, Filter.Label(Label));
        var names = new HashSet<string>();
        foreach (var group in services.Where(IsOwn).GroupBy(service => service.Spec.Labels![Label]))
        {
            if (!group.Key.Split(' ').Any(volumes.Contains) && await IsAnyAliveAsync(group, cancellation))
            {
                names.UnionWith(group.Select(service => service.Spec.Name));
                continue;
            }
            foreach (var service in group)
                await _api.Services.EnsureDeletedAsync(service.ID, cancellation);
        }
        foreach (var key in await _api.Secrets.ListAsync(cancellation, Filter.Name(NamePrefix)))
        {
            if (!names.Contains(key.Spec.Name) && !key.Spec.Name.Contains('@', StringComparison.Ordinal) && IsOld(key.CreatedAt?.ToDateTimeOffset()))
                await RemoveUnusedSecretAsync(key.ID);
        }
    }

    public async Task RemoveUnusedSecretAsync(string id)
    {
        try
        {
            await _api.Secrets.EnsureDeletedAsync(id, CancellationToken.None);
        }
        catch (DockerException e) when (e.IsInUse)
        {
            // Its last helper removes it.
        }
    }

    private static bool IsOwn(Types.Service service) =>
        service.Spec.Stack() == VolumeProgram.Stack && !service.Spec.Name.Contains('@', StringComparison.Ordinal);

    private async Task<bool> IsAnyAliveAsync(IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        foreach (var service in services)
        {
            // A restore has a node pull the images before its helper starts.
            var isHelper = service.Spec.Name.StartsWith(NamePrefix, StringComparison.Ordinal);
            bool IsActive(Types.Task task) =>
                task.IsWanted() && (isHelper ? !task.HasEnded() && task.NodeID.Length > 0 : task.Status.State == TaskState.Preparing);
            if (!IsOld(service.CreatedAt?.ToDateTimeOffset()) || (await _api.TasksOfAsync([service.ID], cancellation)).Any(IsActive))
                return true;
        }
        return false;
    }

    private bool IsOld(DateTimeOffset? created) => context.Clock.GetUtcNow() - created > MinAge;
}
