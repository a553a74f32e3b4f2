using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Simulation.Deployments.Checks;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;

namespace Skep.Simulation.Deployments.Interruptions;

/// <summary>A cluster for one scripted command of one project.</summary>
internal sealed class ProjectWorld
{
    private readonly StringWriter _trace = new();

    private ProjectWorld(bool isStock)
    {
        Cluster = new(Loop, new Random(1), new Trace(Loop, _trace));
        Api = new(Cluster, isStock);
        Leader = new(Cluster, Api) { IsEnabled = !isStock };
    }

    public EventLoop Loop { get; } = new();

    public SimulatedCluster Cluster { get; }

    public InMemoryApi Api { get; }

    public SimulatedRecovery Leader { get; }

    /// <summary>The role of the command under test.</summary>
    public Permit User { get; set; } = Permit.All;

    /// <summary>Stands between the command under test and the managers.</summary>
    public Interceptor? Interceptor { get; set; }

    /// <summary>The specs of the project's long-running services.</summary>
    public string Specs => string.Join('\n', new Snapshot(Cluster).Specs.Services.Where(service => !service.IsJob));

    /// <summary>All that a user could tell two runs apart by, except for IDs, times and the nodes that were chosen.</summary>
    public string Result => string.Join('\n',
    [
        .. from service in Cluster.State.Services.Values.OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal)
           let name = service.Spec.Annotations.Name
           let previous = service.PreviousSpec is null ? null : TaskShape.Of(service.PreviousSpec.Task, Cluster.State)
           let running = Cluster.Containers.Count(container => container.Service == name && container.IsRunning)
           select $"{ServiceShape.Of(service, Cluster.State)} after {previous}, forced {service.Spec.Task.ForceUpdate}, {running} running",
        .. Cluster.Containers.Where(container => container.Shape?.Tag.StartsWith(Registry.Job, StringComparison.Ordinal) == true)
            .Select(job => $"ran {job.Service} {job.Shape}"),
        .. Cluster.State.Configs.Values.Select(config => config.Spec.Annotations)
            .Concat(Cluster.State.Secrets.Values.Select(secret => secret.Spec.Annotations))
            .Concat(Cluster.State.Networks.Values.Select(network => network.Spec.Annotations))
            .Select(one => (one.Name, Values: one.Labels.Where(IsOutcome).Select(label => label.Value).Order(StringComparer.Ordinal)))
            .Select(one => $"{one.Name} {string.Join(' ', one.Values)}")
            .Order(StringComparer.Ordinal),
    ]);

    /// <returns>The first violation, with the end of the trace; null if there was none.</returns>
    public static Violation? Run(Func<ProjectWorld, Task> script, bool isStock = false)
    {
        var world = new ProjectWorld(isStock);
        world.Loop.RunToEnd(async () =>
        {
            await world.Cluster.StartAsync();
            await script(world);
        }, TimeSpan.FromHours(1));
        return world.Loop.Failure?.With(world._trace);
    }

    public static Func<DeployContext, Task> Deploy(ComposeFile file, DeployOptions? options = null) =>
        context => new DeployEngine(context).DeployAsync(file.Deployment, options ?? new(), CancellationToken.None);

    public CommandProcess NewProcess(LostWrite? lost = null, int stoppedAfter = 0) =>
        new(Cluster, Api, "ci") { Permit = User, Interceptor = Interceptor, Lost = lost, StoppedAfter = stoppedAfter };

    /// <summary>Runs a command as an admin, which must succeed.</summary>
    public async Task RunAsync(Func<DeployContext, Task> command)
    {
        var process = new CommandProcess(Cluster, Api, "admin");
        await process.RunAsync(command);
        Require(process.Error is null, "undisturbed commands succeed", $"{process.Error?.Message}");
        await WaitAsync(seconds: 10);
    }

    public Task WaitAsync(double seconds) => Loop.Delay(TimeSpan.FromSeconds(seconds));

    public void Require(bool holds, string promise, string message)
    {
        if (!holds)
            Loop.Fail(promise, message);
    }

    /// <summary>Changes an object as the docker command does. It does nothing if there is none.</summary>
    public async Task UpdateAsync(string path, Action<JsonNode> change)
    {
        if (await Api.SendAsync(new("GET", path)) is not { IsSuccess: true } answer)
            return;
        var found = JsonNode.Parse(answer.Body)!;
        change(found["Spec"]!);
        var result = await Api.SendAsync(new("POST", $"{path}/update?version={found["Version"]!["Index"]}", found["Spec"]!.ToJsonString()));
        Require(result.IsSuccess, "docker commands succeed", result.Body);
    }

    public Wire.Config? ProjectLease() => Cluster.State.Configs.ByName(RecordLabels.LeaseOf(RecordLabels.ProjectLease, ComposeFile.Stack));

    private static bool IsOutcome(KeyValuePair<string, string> label) =>
        label.Key.Split('.')[^1] is "outcome" or "mixed" or "previous" or "removed" or "first-start" or "held";
}
