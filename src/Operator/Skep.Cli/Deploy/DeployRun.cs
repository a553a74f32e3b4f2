using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Compose;
using Task = System.Threading.Tasks.Task;

namespace Skep.Cli.Deploy;

/// <summary>
/// Carries a plan out: each service when those before it are ready. If one does not get ready, everything is put back as it was. A run that is cut off leaves nothing behind but what it
/// has done: the next one finds that, and goes on.
/// </summary>
/// <param name="patience">How long one service may take.</param>
/// <param name="tell">Gets a line for each step.</param>
internal sealed class DeployRun(DockerApi api, ClusterProject project, DeployPlan plan, TimeSpan patience, Action<string> tell)
{
    private readonly DateTimeOffset _began = DateTimeOffset.UtcNow;
    private readonly DeployProgress _progress = new(tell);
    private readonly Stack<(string Service, JsonNode? Before)> _done = new();

    public async Task GoAsync(CancellationToken cancellation)
    {
        foreach (var network in plan.Networks)
            await project.CreateAsync(network, cancellation);
        foreach (var config in plan.Configs)
            await project.CreateConfigAsync(config, cancellation);
        foreach (var secret in plan.Secrets)
            await project.CreateSecretAsync(secret, cancellation);
        var services = new ServiceWait(api, project, plan, patience, _progress);
        // An earlier run began these updates and did not see their end.
        foreach (var step in plan.Services.Where(step => step.IsUnfinished && step.Present!.UpdateStatus?.State is "updating" or "rollback_started"))
            services.Changed(step);
        try
        {
            foreach (var step in plan.Services)
            {
                foreach (var (before, readiness) in step.Wanted.After)
                    await services.UntilReadyAsync(plan.Services.First(other => other.Wanted.Key == before), readiness, cancellation);
                if (!step.IsChange)
                    continue;
                var name = step.Wanted.Spec.Name;
                await new HostFolders(project, patience).MakeAsync(step, _began, cancellation);
                var old = step.Present is null ? null : await project.SpecAsync(name, cancellation);
                await project.PutAsync(step, _began, cancellation);
                _done.Push((name, old));
                services.Changed(step);
                _progress.Tell($"{name} is {(old is null ? "created" : step.KeepsTasks ? "taken over, its tasks go on" : "updated")}");
            }
            foreach (var step in plan.Services.Where(step => step.IsChange))
                await services.UntilReadyAsync(step, Readiness.Completed, cancellation);
        }
        catch (Exception)
        {
            await PutBackAsync();
            throw;
        }
        foreach (var service in plan.Removed)
        {
            await project.RemoveAsync(service.ID, cancellation);
            _progress.Tell($"{service.Spec.Name} is removed");
        }
        await project.SweepAsync(cancellation);
        // What an earlier run began. It is not this one's to take back.
        foreach (var step in plan.Services.Where(step => step.IsUnfinished))
            await services.UntilReadyAsync(step, Readiness.Completed, cancellation);
    }

    /// <summary>The last change first. What cannot be put back is named, and the rest goes on.</summary>
    private async Task PutBackAsync()
    {
        while (_done.TryPop(out var change))
        {
            try
            {
                await project.PutBackAsync(change.Service, change.Before, CancellationToken.None);
                _progress.Tell($"{change.Service} is {(change.Before is null ? "removed again" : "as it was")}");
            }
            catch (CommandException e)
            {
                _progress.Tell($"{change.Service} could not be put back: {e.Message}");
            }
        }
        await project.SweepAsync(CancellationToken.None);
    }
}
