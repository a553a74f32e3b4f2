using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Stacks.Engine;
using Skep.Stacks.Projects;

namespace Skep.Simulation.Deployments.Interruptions;

/// <summary>A command that is disturbed, and the files that were deployed before it.</summary>
internal sealed record Scenario(Func<DeployContext, Task> Command, params ComposeFile[] Earlier)
{
    public static readonly ServiceShape Db = new("app_db", new($"{Registry.Server}:db") { Volume = "app_data" });
    public static readonly ServiceShape Web = new("app_web", new($"{Registry.Server}:web") { Config = "a" }) { Replicas = 2, Port = 8080 };
    public static readonly ServiceShape Worker = new("app_worker", new($"{Registry.Server}:worker"));
    public static readonly ServiceShape Migration = new("app_migrate", new($"{Registry.Job}:1")) { Mode = Mode.Job };

    public static readonly ComposeFile First = new([Db, Web, Worker]);

    /// <summary>Updates a service with data and one without, and replaces a third by one of another name.</summary>
    public static readonly ComposeFile Second = new([
        Db with { Task = Db.Task with { Setting = "2" } },
        Web with { Task = Web.Task with { Tag = $"{Registry.Server}:web2", Config = "b" } },
        Worker with { Name = "app_queue" },
    ]);

    public static IReadOnlyDictionary<string, Scenario> All { get; } = new Dictionary<string, Scenario>
    {
        ["first deployment"] = new(ProjectWorld.Deploy(First)),
        ["update"] = new(ProjectWorld.Deploy(Second), First),
        ["renamed database"] = new(ProjectWorld.Deploy(new([Db with { Name = "app_store" }, Web with { Replicas = 1 }])), First),
        ["replaced only service"] = new(ProjectWorld.Deploy(new([Worker with { Mode = Mode.Global }])), new ComposeFile([Worker])),
        ["migration"] = new(ProjectWorld.Deploy(new(Second.Services.Add(Migration))), First),
        ["new image on a volume"] =
            new(ProjectWorld.Deploy(First.Replace(Db, Db with { Task = Db.Task with { Tag = "server:db2" } })), First),
        ["new secret"] = new(ProjectWorld.Deploy(First.Replace(Worker, Worker with { Task = Worker.Task with { Secret = "s" } })), First),
        ["failure"] =
            new(ProjectWorld.Deploy(new(Second.Services.Add(new("app_bad", new($"{Registry.Missing}:1"))))), First) { Fails = true },
        ["rollback"] = new(context => new DeployEngine(context).RollBackAsync(ComposeFile.Stack, null, new(), default), First, Second),
        ["restart"] = new(context => new ProjectRestart(context, ComposeFile.Stack).RunAsync([], new(), default), First),
        ["down"] = new(RemoveAsync, First),
    };

    public bool Fails { get; init; }

    public static async Task RemoveAsync(DeployContext context)
    {
        var removal = new ProjectRemoval(context, ComposeFile.Stack, engines: null!, DeployOptions.DefaultTimeout);
        await removal.RunAsync(await removal.PlanAsync(removesVolumes: false, default), default);
    }

    public async Task PrepareAsync(ProjectWorld world)
    {
        foreach (var file in Earlier)
            await world.RunAsync(ProjectWorld.Deploy(file));
    }
}
