using Skep.Client;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Operations.Projects;
using Skep.Planning.Specs;
using Skep.Volumes;
using Skep.Volumes.Scheduling;

namespace Skep.Operations.Data;

/// <summary>skep volume backup for deployers and namespaces. The scheduler makes the backup, as x-backup says.</summary>
internal static class OrderedBackups
{
    public static async Task RunAsync(
        VolumeSession session, BackupRequest request, Permit permit, CancellationToken cancellation)
    {
        if (request is not { Storage: null, KeyFile: null, StopsServices: true })
            throw new CommandException(
                $"a {permit.RoleName} can only start a backup with the service's x-backup settings. "
                + "Leave out the options, or ask an admin");
        await ProjectContext.RequireAccessAsync(session.Api, request.Project, cancellation);
        if (await session.Api.FindSkepdAsync(cancellation) is { Version: var version } && Hosts.Versions.IsOlder(version, than: "0.4.0"))
            throw new CommandException($"with managers of {version}, only admins can start a backup. An admin can run: skep upgrade");
        var services = await session.Api.Services.ListAsync(cancellation);
        // A namespace does not see the scheduler.
        if (permit.Namespace.Length == 0 && services.All(service => service.Spec.Name != VolumeLabels.Scheduler))
            throw new CommandException($"backups are not enabled. An admin can run: {VolumeLabels.UpCommand}");
        var order = new BackupOrder(permit.Project is [_, ..] own ? own : permit.Namespace, VolumesOf(request, services))
        {
            IsForced = request.IsForced,
        };
        var names = string.Join(", ", order.Volumes);
        session.Report($"back up  {names}  (services stop for the final sync, unless their x-backup has stop: false)");
        if (session.Proceed([]))
        {
            order = await new BackupOrders(session.Context.Deploy).PlaceAsync(order, session.Context.Timeout, cancellation);
            // The reason may name the storage.
            if (order.State == BackupOrderState.Failed)
                throw new CommandException(
                    $"the backup of {names} failed. If you have deleted a volume since its last backup, name it and add "
                    + $"--force. Otherwise see skep status, or as an admin: skep logs {VolumeLabels.Scheduler}");
            foreach (var (volume, snapshot) in order.Volumes.Zip(order.Snapshots))
                session.Report($"{volume}: saved as snapshot {snapshot[..Math.Min(8, snapshot.Length)]}");
        }
        session.Record(new VolumeResult.Ordered(order));
    }

    private static List<string> VolumesOf(BackupRequest request, IReadOnlyList<Types.Service> services)
    {
        if (request is { Volumes: [_, ..], Project: not null })
            throw new CommandException("name either volumes or a project");
        var scheduled = VolumeUse.Scheduled(services).Distinct().ToList();
        List<string> volumes = request switch
        {
            { Volumes: [_, ..] } => [.. request.Volumes.Distinct()],
            { Project: { } project } =>
                [.. VolumeUse.Scheduled([.. services.Where(service => service.Spec.Stack() == project)]).Distinct()],
            _ => scheduled,
        };
        if (volumes.Except(scheduled).FirstOrDefault() is { } unknown)
            throw new CommandException(
                $"none of your services with a backup schedule has a volume {unknown}. Add x-backup: daily, and deploy");
        return volumes.Count > 0
            ? volumes
            : throw new CommandException("no volume has a backup schedule. Add x-backup: daily, and deploy");
    }
}
