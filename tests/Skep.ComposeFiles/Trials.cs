using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;

namespace Skep.ComposeFiles;

/// <summary>What a rollout must stand: a broken version under load, a deployment that is cut off, a stack of docker stack, and many services. Each gives figures.</summary>
internal sealed class Trials(Lab lab, string path) : IDisposable
{
    private const string Shop = """
        name: trial
        services:
          web:
            image: box:1
            command: sh -c 'cp /conf/page /www/index.html; httpd -f -p 80 -h /www'
            healthcheck: { test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1/index.html"], interval: 2s }
            ports: [{ target: 80, mode: host }]
            volumes: ["./page:/conf/page:ro"]
            stop_grace_period: 1s
            deploy: { replicas: 20 }
        """;

    /// <summary>How many there are.</summary>
    public const int Count = 4;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-trial-");

    private readonly List<(string What, string Value)> _figures = [];

    public IReadOnlyList<(string What, string Value)> Figures => _figures;

    public void Dispose() => _folder.Delete(recursive: true);

    /// <returns>A line for each thing that is not as it should be.</returns>
    public async Task<IReadOnlyList<string>> GoAsync()
    {
        var faults = new List<string>();
        await TryAsync("a broken version of 20 replicas under load", ABrokenVersionAsync);
        await TryAsync("a deployment that is cut off", ACutOffRunAsync);
        await TryAsync("a stack of docker stack deploy", AStackAsync);
        await TryAsync("twenty services", TwentyServicesAsync);
        return faults;

        async Task TryAsync(string what, Func<Task> trial)
        {
            try
            {
                await trial();
                Console.WriteLine($"works  {what}");
            }
            catch (Exception e) when (e is InvalidOperationException or TimeoutException or HttpRequestException)
            {
                faults.Add(what);
                Console.WriteLine($"FAILED  {what}\n    {e.Message}");
            }
            await RemoveAsync("trial");
        }
    }

    private async Task ABrokenVersionAsync()
    {
        Write("page", "first\n");
        Write("compose.yaml", Shop);
        Tell("20 replicas run", (await DeployAsync()).OrFail().Elapsed);
        var before = await TasksAsync("trial_web");
        await using (var visitors = new Visitors(lab, "trial_web"))
        {
            Write("page", "second\n");
            Write("compose.yaml", Shop.Replace("httpd -f", "echo the licence has ended; exit 3; httpd -f", StringComparison.Ordinal));
            var broken = await DeployAsync();
            Check(broken.ExitCode == 1 && broken.Err.Contains("the licence has ended", StringComparison.Ordinal), $"the reason is not on the screen: {broken.Err}{broken.Out}");
            Tell("a broken version is taken back", broken.Elapsed);
            _figures.Add(("failed requests meanwhile", $"{visitors.Failed} of {visitors.Answered}"));
            Console.WriteLine($"    {_figures[^1].What}: {_figures[^1].Value}");
            Check(visitors.Failed == 0 && visitors.Answered > 20, $"{visitors.Failed} of {visitors.Answered} requests failed: {visitors.Fault}");
        }
        var after = await TasksAsync("trial_web");
        _figures.Add(("tasks that went on", $"{before.Intersect(after).Count()} of {before.Count}"));
        Console.WriteLine($"    {_figures[^1].What}: {_figures[^1].Value}");
        Check((await DockerAsync("config", "ls", "--format", "{{.Name}}")).Lines.Count(name => name.StartsWith("trial_page", StringComparison.Ordinal)) == 1, "the broken version's config is still there");
        Write("page", "first\n");
        Write("compose.yaml", Shop);
        Check((await DeployAsync()).OrFail().Out.Contains("nothing to do", StringComparison.Ordinal), "the service is not as it was");
    }

    /// <summary>kill -9 while the tasks are exchanged.</summary>
    private async Task ACutOffRunAsync()
    {
        Write("page", "first\n");
        Write("compose.yaml", Shop);
        (await DeployAsync()).OrFail();
        Write("page", "second\n");
        using (var cut = Process.Start(new ProcessStartInfo(Lab.Skep, DeployArguments) { RedirectStandardOutput = true, Environment = { ["PATH"] = path } })!)
        {
            while (await cut.StandardOutput.ReadLineAsync() is { } line && !line.StartsWith("updated ", StringComparison.Ordinal))
            {
            }
            cut.Kill();
            await cut.WaitForExitAsync();
        }
        var next = (await DeployAsync()).OrFail();
        Check(next.Out.Contains("Deployed trial as release", StringComparison.Ordinal), $"the next run did not go on: {next.Out}");
        var service = (await EngineHttp.ListAsync(lab.Manager, "/services")).Single(service => service!["Spec"]!["Name"]!.GetValue<string>() == "trial_web")!;
        Check(service["UpdateStatus"]?["State"]?.GetValue<string>() == "completed", $"the update is {service["UpdateStatus"]}");
    }

    private async Task AStackAsync()
    {
        Write("key", "secret");
        Write("compose.yaml", "services:\n  web:\n    image: box:1\n    command: sleep 1d\n    configs: [page]\n    secrets: [key]\n    volumes: ['data:/data']\nvolumes: { data: {} }\nconfigs: { page: { file: ./page } }\nsecrets: { key: { file: ./key } }\n");
        Write("stack.yaml", "version: '3.8'\n" + File.ReadAllText(Path.Combine(_folder.FullName, "compose.yaml")));
        (await DockerAsync("stack", "deploy", "--resolve-image", "never", "-c", Path.Combine(_folder.FullName, "stack.yaml"), "trial")).OrFail();
        await RunningAsync("trial", 1);
        var before = await TasksAsync("trial_web");
        (await DeployAsync("-p", "trial")).OrFail();
        Check(before.SetEquals(await TasksAsync("trial_web")), "its task was started again");
    }

    private async Task TwentyServicesAsync()
    {
        var services = Enumerable.Range(1, 20).Select(number => string.Create(CultureInfo.InvariantCulture, $"  s{number}:\n    image: box:1\n    command: sleep 1d\n    stop_grace_period: 1s\n    configs: [{(number == 1 ? "one" : "all")}]\n"));
        Write("one", "1\n");
        Write("all", "1\n");
        Write("compose.yaml", $"services:\n{string.Concat(services)}configs: {{ one: {{ file: ./one }}, all: {{ file: ./all }} }}\n");
        Write("stack.yaml", "version: '3.8'\n" + File.ReadAllText(Path.Combine(_folder.FullName, "compose.yaml")));
        var clock = Stopwatch.StartNew();
        (await DockerAsync("stack", "deploy", "--resolve-image", "never", "-c", Path.Combine(_folder.FullName, "stack.yaml"), "trial")).OrFail();
        await RunningAsync("trial", 20);
        Tell("20 services run, by docker stack deploy", clock.Elapsed);
        await RemoveAsync("trial");
        clock.Restart();
        (await DeployAsync("-p", "trial")).OrFail();
        Tell("20 services run, by skep deploy", clock.Elapsed);
        var before = await AllTasksAsync();
        var again = (await DeployAsync("-p", "trial")).OrFail();
        Tell("20 services deployed again unchanged", again.Elapsed);
        Check(again.Out.Contains("nothing to do", StringComparison.Ordinal) && before.SetEquals(await AllTasksAsync()), $"something changed: {again.Out}");
        Write("one", "2\n");
        var one = (await DeployAsync("-p", "trial")).OrFail();
        Tell("one changed file of 20 services", one.Elapsed);
        Check(before.Except(await AllTasksAsync()).Count() == 1, $"not one service changed: {one.Out}");
    }

    private string[] DeployArguments => ["-H", lab.Manager, "deploy", "--yes", "-f", Path.Combine(_folder.FullName, "compose.yaml")];

    private Task<CommandResult> DeployAsync(params string[] options) => Command.Run(Lab.Skep, [.. DeployArguments, .. options], TimeSpan.FromMinutes(10), environment: new Dictionary<string, string> { ["PATH"] = path });

    private Task<CommandResult> DockerAsync(params string[] arguments) => Command.Run("/usr/bin/docker", ["-H", lab.Manager, .. arguments], TimeSpan.FromSeconds(60));

    private async Task<HashSet<string>> TasksAsync(string service) => [.. (await DockerAsync("service", "ps", "-q", "--filter", "desired-state=running", service)).OrFail().Lines];

    private async Task<HashSet<string>> AllTasksAsync() => [.. (await DockerAsync("stack", "ps", "-q", "--filter", "desired-state=running", "trial")).OrFail().Lines];

    private async Task RunningAsync(string project, int tasks)
    {
        for (var until = DateTime.UtcNow.AddMinutes(5); DateTime.UtcNow < until; await Task.Delay(100))
        {
            var services = await EngineHttp.ListAsync(lab.Manager, $"/services?status=true&filters={Uri.EscapeDataString($$"""{"label":["com.docker.stack.namespace={{project}}"]}""")}");
            if (services.Sum(service => service!["ServiceStatus"]!["RunningTasks"]!.GetValue<int>()) == tasks)
                return;
        }
        throw new TimeoutException($"{project} does not run");
    }

    private async Task RemoveAsync(string project)
    {
        await DockerAsync("stack", "rm", project);
        foreach (var engine in lab.Engines)
        {
            for (var tries = 0; tries < 200 && (await EngineHttp.ContainersAsync(engine, $"com.docker.stack.namespace={project}", all: true)).Length > 0; tries++)
                await Task.Delay(300);
        }
    }

    private void Write(string file, string text) => File.WriteAllText(Path.Combine(_folder.FullName, file), text);

    private void Tell(string what, TimeSpan after)
    {
        _figures.Add((what, string.Create(CultureInfo.InvariantCulture, $"{after.TotalSeconds:0.0} s")));
        Console.WriteLine($"    {what}: {_figures[^1].Value}");
    }

    private static void Check(bool isSo, string otherwise)
    {
        if (!isSo)
            throw new InvalidOperationException(otherwise);
    }
}

/// <summary>Somebody who asks a service's tasks for their page, all the time, each at its own port of its host.</summary>
internal sealed class Visitors : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Task _work;

    public Visitors(Lab lab, string service) => _work = Task.Run(() => AskAsync(lab, service));

    public int Answered { get; private set; }

    public int Failed { get; private set; }

    public string? Fault { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _work;
        _end.Dispose();
    }

    private async Task AskAsync(Lab lab, string service)
    {
        var addresses = (await EngineHttp.ListAsync(lab.Manager, "/nodes")).ToDictionary(node => node!["ID"]!.GetValue<string>(), node => node!["Status"]!["Addr"]!.GetValue<string>());
        using var client = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
        while (!_end.IsCancellationRequested)
        {
            foreach (var address in await AddressesAsync(lab, service, addresses))
            {
                try
                {
                    (await client.GetStringAsync($"http://{address}/")).ToString();
                    Answered++;
                }
                catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
                {
                    Failed++;
                    Fault = $"{address}: {e.Message}";
                }
                await Task.Delay(5);
            }
        }
    }

    private static async Task<IReadOnlyList<string>> AddressesAsync(Lab lab, string service, Dictionary<string, string> addresses)
    {
        var tasks = await EngineHttp.ListAsync(lab.Manager, $"/tasks?filters={Uri.EscapeDataString($$"""{"service":["{{service}}"],"desired-state":["running"]}""")}");
        return [.. tasks.Where(task => task!["Status"]!["State"]!.GetValue<string>() == "running").Select(task => (Node: task!["NodeID"]!.GetValue<string>(), Ports: task["Status"]!["PortStatus"]?["Ports"] as JsonArray))
            .Where(task => task.Ports is { Count: > 0 }).Select(task => $"{addresses[task.Node]}:{task.Ports![0]!["PublishedPort"]}")];
    }
}
