using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Restoring;

/// <summary>Stops the services that a rollback with data changes, or whose data it replaces. The release starts them again.</summary>
/// <param name="users">The names of the services that mount the data.</param>
/// <param name="volumes">Those that the user has named.</param>
internal sealed class RollbackPause(
    VolumeContext context, DeployPlan plan, IReadOnlySet<string> users, string? snapshot, IReadOnlyList<string> volumes)
{
    private readonly List<Types.Service> _services =
    [
        .. plan.Services
            .Where(step => step.RestartsTasks || users.Contains(step.Name) || step.Present?.Spec.AwaitedRollback() is not null)
            .Select(step => step.Present).OfType<Types.Service>().Concat(plan.Removed)
            .Where(service => service.Spec.Mode.Replicated?.Replicas > 0 || service.Spec.AwaitedRollback() is not null),
    ];

    /// <summary>Whether an interrupted run has stopped the services, and may have replaced the data.</summary>
    public bool IsRepeated => _services.Exists(service => service.Spec.AwaitedRollback() is not null);

    public async Task StopAsync(CancellationToken cancellation)
    {
        foreach (var service in _services)
        {
            await context.Api.Services.UpdateAsync(service.Spec.Name, spec =>
            {
                var replicas = spec.AwaitedRollback()?.Replicas ?? spec.Replicas() ?? 0;
                var stop = new RollbackStop(plan.Restores!.Number, replicas, snapshot ?? "") { Volumes = string.Join(',', volumes) };
                (spec.Labels ??= [])[VolumeLabels.DataRollback] = $"{stop}";
                spec.Mode.Replicated?.Replicas = 0;
            }, CancellationToken.None);
        }
        foreach (var service in _services)
            await WaitUntilStoppedAsync(service, cancellation);
    }

    /// <summary>Gives the services their former replicas.</summary>
    public async Task ResumeAsync()
    {
        foreach (var former in _services)
        {
            // An undone rollback may have created a service again, under a new ID.
            var service = await context.Api.Services.GetAsync(former.Spec.Name, CancellationToken.None);
            // Stock managers would start it on half restored data.
            if (service.Spec.AwaitedRollback() is not { } stop || PauseNote.IsMixed(service))
                continue;
            await WaitUntilStoppedAsync(service, CancellationToken.None);
            await context.Api.Services.UpdateAsync(service.ID, spec =>
            {
                spec.Labels?.Remove(VolumeLabels.DataRollback);
                spec.Mode.Replicated?.Replicas = stop.Replicas;
            }, CancellationToken.None);
        }
    }

    /// <summary>Managers would start a new task beside one that is still stopping.</summary>
    private Task WaitUntilStoppedAsync(Types.Service service, CancellationToken cancellation)
    {
        context.Show($"stopping {service.Spec.Name}");
        return new ServicePlaces(context).WaitUntilStoppedAsync(service.ID, service.Spec.Name, cancellation);
    }
}
