using Skep.Client;
using Skep.Docker;
using Skep.Planning;
using Skep.View;
using Skep.View.Health;
using Skep.Volumes;
using Skep.Volumes.Saving;

namespace Skep.Operations.Deploy;

/// <summary>Says when the volumes that a deployment has put on a schedule get their first backup.</summary>
internal static class FirstBackups
{
    public static async Task ReportAsync(OperationContext context, DockerApi api, DeployPlan plan, CancellationToken cancellation)
    {
        var before = VolumeUse.Scheduled(plan.Services.Select(step => step.Present).OfType<Types.Service>().Concat(plan.Removed));
        var services = plan.Services.Select(step => new Types.Service { Spec = step.Spec }).ToList();
        if (VolumeUse.Scheduled(services).Except(before).Where(volume => !VolumeUse.IsTemplate(volume)).ToList() is not [_, ..] added)
            return;
        try
        {
            // A deployer and a namespace read no backup records, but they get their project's status.
            var view = await Client.View.ClusterViews.OpenAsync(api, cancellation, isFresh: true);
            if (await view.ApplicationAsync(plan.Project, cancellation) is not { } project)
                return;
            var isDisabled = project.Problems.Any(problem => problem.Cause == Cause.BackupsDisabled);
            foreach (var volume in project.Volumes.Where(row => row.Backup?.Saved is null).Select(row => row.Name).Intersect(added))
            {
                var policies = BackupPolicy.Of(services.Where(service => VolumeUse.Scheduled([service]).Contains(volume)));
                var due = policies.Min(one => one.Policy.Schedule?.After(context.Clock.GetUtcNow()));
                context.Report(isDisabled
                    ? $"warning: {volume} gets no backups until an admin runs: {VolumeLabels.UpCommand}"
                    : $"note: {BackupState.FirstBackupText(volume, due)}");
            }
        }
        catch (CommandException e)
        {
            context.Report($"warning: cannot check the backups: {e.Message.TrimEnd('.')}. The project is deployed. See: skep status");
        }
    }
}
