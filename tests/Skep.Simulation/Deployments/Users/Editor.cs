using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Users;

/// <summary>Makes random edits of a Compose file.</summary>
internal sealed class Editor(Random random)
{
    private const int MaxServices = 4;

    /// <summary>Naming a secret takes 100,000 hash rounds, so few sequences have any.</summary>
    private readonly bool _usesSecrets = random.Next(12) == 0;
    private int _counter;

    public ComposeFile First() => new([
        new("app_db", new($"{Registry.Server}:db") { Volume = "app_data" }),
        new("app_web", new($"{Registry.Server}:web")) { Replicas = random.Next(1, 3), Port = 8080 },
    ]);

    public ComposeFile Edit(ComposeFile file)
    {
        do
            file = EditOnce(file);
        while (random.Next(3) == 0);
        return file;
    }

    /// <summary>Gives one service an image that cannot work.</summary>
    public ComposeFile Break(ComposeFile file)
    {
        var service = Pick(file.Services);
        var image = service.IsJob
            ? Registry.FailingJob
            : Pick([Registry.CrashesAtOnce, Registry.CrashesLater, Registry.Missing]);
        return file.Replace(service, service with { Task = service.Task with { Tag = Next($"{image}:") } });
    }

    private ComposeFile EditOnce(ComposeFile file)
    {
        var service = Pick(file.Services);
        var task = service.Task;
        ComposeFile With(ServiceShape edited) => file.Replace(service, edited);
        ComposeFile WithTask(TaskShape edited) => With(service with { Task = edited });
        return random.Next(18) switch
        {
            0 or 1 or 2 => With(service with { Name = NewName(file) }),
            3 or 4 when file.Services.Count < MaxServices => new(file.Services.Add(NewService(file))),
            5 when file.Services.Count > 1 => new(file.Services.Remove(service)),
            6 or 7 => WithTask(task with { Volume = service.Mode == Mode.Global ? null : PickVolume(file) }),
            8 or 9 => With(service with { Constraints = Pick(["", $"node.hostname=={PickHost()}", $"node.hostname!={PickHost()}"]) }),
            10 when service.Mode == Mode.Replicated =>
                With(service with { Replicas = random.Next(1, service.Volume is null ? 4 : 3) }),
            11 or 12 => With(WithMode(service, PickMode(file, service))),
            13 => WithTask(
                task with { Tag = Next($"{(service.IsJob ? Registry.Job : Pick([Registry.Server, Registry.Local]))}:") }),
            14 => WithTask(task with { Config = Pick([null, Next("config-")]) }),
            15 or 16 when _usesSecrets => WithTask(task with { Secret = Pick([null, Next("secret-"), Next("secret-")]) }),
            15 when !service.IsJob => MovePort(file, service),
            _ => WithTask(task with { Setting = Next("") }),
        };
    }

    private static ComposeFile MovePort(ComposeFile file, ServiceShape owner) =>
        new(file.Services.ConvertAll(service => service with { Port = service == owner ? 8080 : 0 }));

    private ServiceShape NewService(ComposeFile file)
    {
        var service = new ServiceShape(NewName(file), new(Next($"{Registry.Server}:")) { Volume = PickVolume(file) });
        return WithMode(service, Pick([Mode.Replicated, Mode.Job, PickMode(file, service)]));
    }

    /// <summary>A volume is either a global service's own, with a copy on each node, or it has one copy.</summary>
    private Mode PickMode(ComposeFile file, ServiceShape service) =>
        service.Volume is { } volume && file.UsersOf(volume).Any(other => other != service)
            ? Pick([Mode.Replicated, Mode.Job])
            : Pick([Mode.Replicated, Mode.Job, Mode.Global]);

    private ServiceShape WithMode(ServiceShape service, Mode mode)
    {
        var isJob = mode == Mode.Job;
        var tag = isJob == service.IsJob ? service.Task.Tag : Next($"{(isJob ? Registry.Job : Registry.Server)}:");
        return service with { Mode = mode, Replicas = 1, Port = isJob ? 0 : service.Port, Task = service.Task with { Tag = tag } };
    }

    /// <summary>There are few names, so that volumes come back after they were left unused.</summary>
    private string? PickVolume(ComposeFile file)
    {
        var volume = Pick([null, "app_data", "app_files", "app_cache"]);
        return volume is not null && file.UsersOf(volume).Any(user => user.Mode == Mode.Global) ? null : volume;
    }

    private string NewName(ComposeFile file) =>
        Pick(((string[])["app_api", "app_db", "app_postgres", "app_task", "app_web", "app_worker"])
            .Where(name => file.Find(name) is null).ToList());

    private string PickHost() => Pick(["h1", "h2", "h3"]);

    private string Next(string prefix) => FormattableString.Invariant($"{prefix}{++_counter}");

    private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
