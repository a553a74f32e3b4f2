using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Docker;
using Skep.Planning;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Stacks.Engine;
using Skep.Stacks.Projects;
using Skep.Volumes.Scheduling;

namespace Skep.Simulation.Deployments.Tenants;

/// <summary>
/// Runs a team's skep commands with the real libraries. Each returns its error, or null if it has succeeded.
/// </summary>
internal sealed class TeamCommands(SimulatedCluster cluster, Team team,
    Func<ApiRequest, Task<ApiResponse>> send, Violated violated)
{
    private static readonly DeployOptions s_options = new() { Timeout = TimeSpan.FromMinutes(1) };

    public static Deployment Translate(JsonObject file) =>
        Translation.Of(Project.Parse(file.ToJsonString()), new ComposeFile([]));

    public Task<string?> DeployAsync(JsonObject file) => RunAsync("deploy", async context =>
    {
        await new DeployEngine(context).DeployAsync(Translate(file), s_options, CancellationToken.None);
        team.File = file;
    });

    public Task<string?> RollBackAsync() => RunAsync("rollback", context =>
        new DeployEngine(context).RollBackAsync(team.Project, release: null, s_options, CancellationToken.None));

    public Task<string?> BackUpAsync() => RunAsync("volume backup", async context =>
    {
        var order = new BackupOrder(team.Project, [$"{team.Project}_data"]);
        if ((await new BackupOrders(context).PlaceAsync(order, s_options.Timeout,
            CancellationToken.None)).Snapshots.Count == 0)
            throw new CommandException("the backup failed");
    });

    public Task<string?> RemoveAsync() => RunAsync("down --volumes", async context =>
    {
        var removal = new ProjectRemoval(context, team.Project, engines: null!, s_options.Timeout);
        var failures = await removal.RunAsync(await removal.PlanAsync(removesVolumes: true, CancellationToken.None),
            CancellationToken.None);
        if (failures.Count > 0)
            throw new CommandException(string.Join(", ", failures));
    });

    private async Task<string?> RunAsync(string name, Func<DeployContext, Task> command)
    {
        using var docker = DockerApi.Connect(new ClientConnection(cluster, SendAsync), "simulation");
        var clock = new PollingClock(cluster, cluster.Clock.ForProcess(() => true));
        cluster.Trace.Note($"{team}: skep {name}");
        try
        {
            await command(new(docker, clock, new LineProgress(line => cluster.Trace.Write($"    {line}")))
            {
                User = team.Project,
                NewId = cluster.NewId,
                FindCredentials = (_, _) => Task.FromResult<RegistryCredentials?>(null),
            });
            return null;
        }
        catch (CommandException e)
        {
            cluster.Trace.Note($"  {e.Message}");
            return e.Message;
        }
    }

    private async Task<ApiResponse> SendAsync(ApiRequest request)
    {
        // That code uses the thread pool.
        if (request.Path.StartsWith("/skep/view", StringComparison.Ordinal))
            return ApiResponse.Error(503, "not simulated");
        var response = await send(request);
        // A plan tries to ask the nodes for a new volume, and does without their answers.
        if (response.Status == 403 && request.IsWrite && !request.Body.Contains(VolumeLabels.ProbePrefix))
            violated(Invariant.Finishes,
                $"{request.Method} {request.Path} of {team} is refused after the plan: {response.Body}");
        return response;
    }
}
