using Skep.Client;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Stacks.Engine;
using Skep.State;

namespace Skep.Simulation.Deployments.Routing;

/// <summary>A service of a scripted rollout. Each host has 4 CPUs, and only h1 never fails.</summary>
internal sealed record App(string Key)
{
    public string Image { get; init; } = Registry.Server;

    public int Version { get; init; } = 1;

    public int Replicas { get; init; } = 1;

    public string Mode { get; init; } = "replicated";

    public string Order { get; init; } = "start-first";

    public string OnFailure { get; init; } = "rollback";

    public string Constraint { get; init; } = "node.hostname!=h1";

    public int Cpus { get; init; }

    public int Priority { get; init; }

    public string ToJson()
    {
        var isJob = Mode.EndsWith("-job", StringComparison.Ordinal);
        string[] deploy =
        [
            $$""" "mode": "{{Mode}}", "placement": { "constraints": ["{{Constraint}}"] } """,
            Mode.StartsWith("global", StringComparison.Ordinal) ? "" : $$""" "replicas": {{Replicas}} """,
            isJob ? "" : $$""" "update_config": { "order": "{{Order}}", "failure_action": "{{OnFailure}}" } """,
            Cpus == 0 ? "" : $$""" "resources": { "reservations": { "cpus": "{{Cpus}}" } } """,
            Priority == 0 ? "" : $$""" "labels": { "skep.priority": "{{Priority}}" } """,
        ];
        return $$"""
            "{{Key}}": {
              "image": "{{Image}}:{{Version}}", "restart": "{{(isJob ? "no" : "always")}}", "network_mode": "none",
              "deploy": { {{string.Join(',', deploy.Where(part => part.Length > 0))}} }
            }
            """;
    }
}

/// <summary>Deploys a project of <see cref="App"/> services, and lets hosts fail meanwhile.</summary>
internal sealed class Rollouts(SiteWorld world)
{
    public SimulatedCluster Cluster => world.Cluster;

    public SiteWorld World => world;

    /// <summary>What the last deployment has printed.</summary>
    public List<string> Output => world.Output;

    /// <summary>How long the last deployment took.</summary>
    public double Seconds { get; private set; }

    /// <summary>Runs a case with Skep's managers and, as far as the simulation has them, with stock ones.</summary>
    public static void Run(Func<Rollouts, Task> script, int seeds = 2) => SiteWorld.Run(world =>
    {
        world.Proxy.IsStopped = true;
        return script(new(world));
    }, seeds, project: "shop");

    /// <returns>Null if it has succeeded.</returns>
    public async Task<CommandException?> TryDeployAsync(params App[] services)
    {
        var project = Project.Parse($$"""
            { "name": "shop", "services": { {{string.Join(',', services.Select(service => service.ToJson()))}} } }
            """);
        var began = Cluster.Loop.Now;
        Output.Clear();
        var failure = await SiteWorld.FailureOf(
            new DeployEngine(world.NewContext()).DeployAsync(Translation.Of(project, new ComposeFile([])), new(), default));
        Seconds = (Cluster.Loop.Now - began).TotalSeconds;
        return failure;
    }

    public async Task DeployAsync(params App[] services)
    {
        var failure = await TryDeployAsync(services);
        Xunit.Assert.True(failure is null, failure?.Message);
    }

    public List<Container> Running(App app) => Cluster.Containers.FindAll(one => one.IsRunning && one.Service == NameOf(app));

    public int CountUpdated(App app) => Running(app).Count(container => Has(container.Task, app));

    /// <summary>Runs a fault beside the next deployment, when a task of this version has reached a state.</summary>
    public void When(App app, Wire.TaskState state, Func<SimulatedHost, Task> fault) => Cluster.Loop.Start(async () =>
    {
        TaskRecord? task;
        while ((task = Cluster.State.Tasks.All.FirstOrDefault(one => Has(one, app) && one.State >= state)) is null)
            await PauseAsync(0.02);
        await fault(Cluster.Hosts.Single(host => host.NodeId == task.NodeId));
    });

    public async Task RebootAsync(SimulatedHost host, double seconds, bool isOrderly = false)
    {
        Cluster.Loop.Start(isOrderly ? host.ShutDownAsync : host.PowerOffAsync);
        await PauseAsync(seconds);
        host.RegistryStartsAt = Cluster.Loop.Now + TimeSpan.FromSeconds(30);
        await host.BootAsync();
    }

    public async Task PauseAsync(double seconds) => await Cluster.Loop.Delay(TimeSpan.FromSeconds(seconds));

    private static string NameOf(App app) => $"shop_{app.Key}";

    private static bool Has(TaskRecord task, App app) => task.Spec.ServiceAnnotations.Name == NameOf(app)
        && task.Spec.Spec.Container.Image.Split('@')[0].EndsWith($"{app.Image}:{app.Version}", StringComparison.Ordinal);
}
