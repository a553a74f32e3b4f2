using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.EndToEnd.Lab;
using Xunit;
using static Skep.EndToEnd.Lab.FailoverCluster;
using static Skep.EndToEnd.Lab.ManagerFault;

namespace Skep.EndToEnd;

/// <summary>
/// Each command survives ten faults of the manager that it uses, five as an admin and five as a deployer. The faults
/// are spread over the writes of an undisturbed run. They strike before the request or before its answer, and the
/// leader or a follower. One more fault for each user takes the answer to the first change of a service.
/// </summary>
[Long(Part.Failover)]
public sealed partial class FailoverTests(FailoverCluster cluster) : IClassFixture<FailoverCluster>, IAsyncLifetime
{
    private const string Web = "$(docker ps -q --filter name=shop_web)";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    private static readonly (string User, ManagerFault[] Faults)[] s_users =
        [(Admin, [Kill, Cut, Crash, Kill, Cut]), (Deployer, [Kill, Crash, Cut, Kill, Crash])];

    public async ValueTask InitializeAsync() => await cluster.NeedAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task The_variables_of_a_grant_reach_the_cluster_without_its_first_manager()
    {
        var variables = cluster.Granted.Select(variable => $"{variable.Key}={variable.Value}").ToList();
        var first = Managers.Single(manager => $"{cluster.Granted["DOCKER_HOST"]}" == $"tcp://{cluster.Machines.Address(manager)}:2376");
        await cluster.StrikeAsync(first, Kill);

        (await Command.Run("env", cluster.Skep(Deployer, variables, "deploy --yes"), Limit)).OrFail();
    }

    [Fact]
    public async Task A_deployment_with_a_build_survives()
    {
        await UndisturbedAsync("deploy --yes");
        await SurviveAsync("deploy --yes", async () =>
        {
            var (before, version) = (await ObserveAsync(), await cluster.EditAsync());
            return _ => AssertReleasedAsync(before, "deploy", version);
        });
    }

    [Fact]
    public async Task An_image_push_survives()
    {
        var (engine, image) = ($"unix://{cluster.Machines.Root("m4")}/run/docker.sock", "");
        await SurviveAsync(() => $"image push {image}", async () =>
        {
            var version = await cluster.EditAsync();
            image = $"shop/pushed:{version}";
            await cluster.OwnerAsync($"docker -H {engine} build --quiet --tag {image} shop");
            // The replica that was cut off copies the image within a minute.
            return _ => Eventually.SeeAsync($"{image} in the registry", 90, () => cluster.OwnerAsync("skep image ls"),
                images => images.Contains(image, StringComparison.Ordinal));
        }, buildsOnWorker: true);
    }

    [Fact]
    public async Task A_rollback_survives()
    {
        var versions = new Dictionary<string, int>();
        while (versions.Count < 2)
        {
            var version = await cluster.EditAsync();
            await UndisturbedAsync("deploy --yes");
            versions[version] = (await ObserveAsync()).Release;
        }
        var target = versions.First();
        await SurviveAsync(() => $"rollback shop --yes --to {target.Value}", async () =>
        {
            var (before, running) = (await ObserveAsync(), await InWebAsync("busybox cat /version"));
            // Only the latest releases are kept.
            versions[running] = before.Release;
            target = versions.First(version => version.Key != running);
            return _ => AssertReleasedAsync(before, "rollback", target.Key);
        });
    }

    [Fact]
    public Task Down_survives() => SurviveAsync("down --yes", async () =>
    {
        await UndisturbedAsync("deploy --yes");
        return async _ =>
        {
            foreach (var kind in (string[])["/services", "/networks"])
                Assert.DoesNotContain(await NamesAsync(kind), name => name.StartsWith("shop_", StringComparison.Ordinal));
            await AssertNothingLeftAsync();
        };
    });

    [Fact]
    public async Task A_backup_survives()
    {
        await UndisturbedAsync("deploy --yes");
        var snapshots = new Dictionary<string, string>();
        async Task<Func<CommandResult, Task>> PrepareAsync()
        {
            var (before, mark) = (await ObserveAsync(), $"{Guid.NewGuid()}");
            await InWebAsync($"sh -c 'echo {mark} >/data/mark'");
            return async result =>
            {
                var newest = JsonNode.Parse(await cluster.OwnerAsync("skep volume snapshots shop_data --json"))!.AsArray()
                    .MaxBy(snapshot => DateTimeOffset.Parse((string)snapshot!["time"]!, CultureInfo.InvariantCulture))!;
                snapshots.Add((string)newest["id"]!, mark);
                Assert.Equal(mark, await InWebAsync("busybox cat /data/mark"));
                // A backup that has lost its helper is repeated, with its stop.
                Assert.InRange((await ObserveAsync()).Tasks.Except(before.Tasks).Count(), 1, 2);
                await AssertNothingLeftAsync();
            };
        }

        await SurviveAsync("volume backup --yes shop_data", PrepareAsync);
        // A deployer only writes an order. The scheduler makes the other writes, through the manager beside it.
        foreach (var fault in (ManagerFault[])[Crash, Kill, Cut])
        {
            var (check, manager) = (await PrepareAsync(), await SchedulerNodeAsync());
            await using var relays = cluster.Relays(Deployer);
            var backup = Command.Run("env", cluster.Skep(Deployer, relays, manager, "volume backup --yes shop_data"), Limit);
            await Eventually.SeeAsync("the backup's stop", 30, () => cluster.ListAsync("/services"),
                services => services.Any(one => NameOf(one) == "shop_web" && (int)one!["Spec"]!["Mode"]!["Replicated"]!["Replicas"]! == 0));
            await cluster.StrikeAsync(manager, fault);
            var result = await backup;
            Report(result, $"{Deployer}, {fault} of the scheduler's {manager} during the stop");
            await cluster.RestoreAsync(manager);
            await check(result.OrFail());
        }

        foreach (var (snapshot, mark) in snapshots)
            Assert.Equal(mark, (await cluster.OwnerAsync($"skep volume fetch shop_data mark --snapshot {snapshot}")).Trim());
        await cluster.OwnerAsync("skep volume verify shop_data");
    }

    [Fact]
    public async Task Followed_logs_have_each_line_once()
    {
        const string Count = "box:1 sh -c \"i=0; while sleep 0.1; do echo \\$(hostname) \\$((i+=1)); done\"";
        const string Create = $"docker {Cluster.Create} --label com.docker.stack.namespace=shop";
        await cluster.OwnerAsync($"""
            {Create} --name shop_worker --constraint node.role==worker {Count}
            {Create} --name shop_everywhere --mode global {Count}
            {Create} --name shop_tty --constraint node.role==worker --tty {Count}
            """);
        var worker = (string)(await cluster.ListAsync("/services")).Single(service => NameOf(service) == "shop_worker")!["ID"]!;
        foreach (var (user, faults) in s_users)
        {
            var options = user == Admin ? "--follow" : "--follow --tail 0";
            await using var relays = cluster.Relays(user);
            using var logs = new BackgroundProgram("env", cluster.Skep(user, relays, "m1", $"logs {options} shop_worker shop_everywhere"));
            using var tty = new BackgroundProgram("env", cluster.Skep(user, relays, "m1", $"logs {options} shop_tty"));
            await CatchUpAsync(logs, "shop_worker");
            await CatchUpAsync(tty, "shop_tty");
            foreach (var fault in faults)
            {
                var manager = relays.Requests.Last(request => request.Line.Contains($"{worker}/logs", StringComparison.Ordinal)).Manager;
                var began = DateTime.UtcNow;
                await cluster.StrikeAsync(manager, fault);
                await CatchUpAsync(logs, "shop_worker");
                await CatchUpAsync(tty, "shop_tty");
                Console.WriteLine($"    logs {options}: {user}, {fault} of {manager}: {(DateTime.UtcNow - began).TotalSeconds:0} s");
                await cluster.RestoreAsync(manager);
            }
            await CatchUpAsync(logs, "shop_everywhere", Managers);
            foreach (var task in NumbersOf(logs).Concat(NumbersOf(tty)))
                Assert.Equal(Enumerable.Range(user == Admin ? 1 : task.First(), task.Count()), task);
        }
        await cluster.OwnerAsync("docker service rm shop_worker shop_everywhere shop_tty");
    }

    [GeneratedRegex(@"\b([0-9a-f]{12}) ([0-9]+)\r?$", RegexOptions.Multiline)]
    private static partial Regex CountedLine();

    [GeneratedRegex("^(POST /services/[^/]+/update|DELETE /services/)")]
    private static partial Regex ServiceChange();

    private static ILookup<string, int> NumbersOf(BackgroundProgram logs) => CountedLine().Matches(logs.Said)
        .ToLookup(line => line.Groups[1].Value, line => int.Parse(line.Groups[2].Value, CultureInfo.InvariantCulture));

    private static string NameOf(JsonNode? one) => (string)(one!["Spec"]?["Name"] ?? one["Name"])!;

    private static void Report(CommandResult result, string fault) =>
        Console.WriteLine($"    {result.CommandLine.Split($"{SkepTool.Program} ")[^1]}: {fault}: "
            + $"exit code {result.ExitCode} after {result.Elapsed.TotalSeconds:0} s");

    /// <summary>Waits until a log shows lines that its containers have yet to print.</summary>
    private async Task CatchUpAsync(BackgroundProgram logs, string service, string[]? machines = null)
    {
        foreach (var machine in machines ?? ["m4"])
        {
            var script = $"docker ps -q --filter name={service} | xargs -r docker logs --tail 1";
            var last = await Eventually.SeeAsync($"{service} on {machine}", 30,
                () => cluster.OnAsync(machine, script), CountedLine().IsMatch);
            var (container, number) = (last.Split(' ')[0], int.Parse(last.Split(' ')[1], CultureInfo.InvariantCulture));
            await Eventually.SeeAsync($"the line after {last}", 30, () =>
            {
                logs.MustRun();
                return Task.FromResult(NumbersOf(logs)[container].LastOrDefault());
            }, shown => shown > number + 1);
        }
    }

    private Task SurviveAsync(string line, Func<Task<Func<CommandResult, Task>>> prepare) => SurviveAsync(() => line, prepare);

    /// <param name="prepare">Runs before each command, and returns the check of its result.</param>
    /// <param name="buildsOnWorker">Whether the admin's images are on m4 too, and not on the manager in use.</param>
    private async Task SurviveAsync(Func<string> line, Func<Task<Func<CommandResult, Task>>> prepare, bool buildsOnWorker = false)
    {
        foreach (var (user, faults) in s_users)
        {
            var (undisturbed, _) = await RunAsync(user, aim: null);
            var writes = undisturbed.Count;
            for (var round = 0; round < faults.Length;)
            {
                var turn = round + (user == Admin ? 0 : 1);
                var write = 1 + (int)((round + 0.5) * writes / faults.Length);
                var aim = new Aim(faults[round], write, IsAnswered: turn % 2 == 0, AtLeader: turn % 3 != 2);
                var (made, wasStruck) = await RunAsync(user, aim);
                // A faster run renews its leases less often.
                (round, writes) = wasStruck ? (round + 1, writes) : (round, Math.Min(made.Count, writes - 1));
                Assert.True(writes > 0, "the command has made no write");
            }
            if (undisturbed.Any(ServiceChange().IsMatch))
            {
                var aim = new Aim(user == Admin ? Cut : Kill, Write: null, IsAnswered: true, AtLeader: true);
                Assert.True((await RunAsync(user, aim)).WasStruck);
            }
        }

        async Task<(IReadOnlyList<string> Writes, bool WasStruck)> RunAsync(string user, Aim? aim)
        {
            var (check, leader) = (await prepare(), await cluster.LeaderAsync());
            var (victim, struck, strike) = ("", "", default(Task));
            await using var relays = cluster.Relays(user, write =>
            {
                if (strike is not null || aim?.Hits(write) != true)
                    return null;
                (victim, struck) = (write.Manager, $"write {write.Number}, {write.Line.Split('?')[0]}");
                return strike = cluster.StrikeAsync(victim, aim.Fault);
            });
            var first = aim?.AtLeader == false ? Managers.First(manager => manager != leader) : leader;
            var result = await Command.Run("env", cluster.Skep(buildsOnWorker ? Deployer : user, relays, first, line()), Limit);
            if (strike is not null)
            {
                await strike;
                Report(result, $"{user}, {aim!.Fault} of the {(victim == leader ? "leader" : "follower")} {victim} before the "
                    + $"{(aim.IsAnswered ? "answer" : "request")} of {struck}");
                await cluster.RestoreAsync(victim);
            }
            await check(result.OrFail());
            return (relays.Writes, strike is not null);
        }
    }

    private async Task UndisturbedAsync(string line)
    {
        await using var relays = cluster.Relays(Deployer);
        (await Command.Run("env", cluster.Skep(Deployer, relays, "m1", line), Limit)).OrFail();
    }

    private async Task AssertReleasedAsync(Project before, string action, string version)
    {
        var after = await ObserveAsync();
        Assert.Equal((before.Release + 1, action, "succeeded"), (after.Release, after.Action, after.Outcome));
        Assert.Single(after.Tasks.Except(before.Tasks));
        Assert.Equal(version, await InWebAsync("busybox cat /version"));
        await AssertNothingLeftAsync();
    }

    /// <summary>The scheduler may have a lease and a helper for the cluster's own backup.</summary>
    private async Task AssertNothingLeftAsync()
    {
        Assert.DoesNotContain(await NamesAsync("/configs"), name =>
            name.StartsWith("shop", StringComparison.Ordinal) && name.EndsWith(".lease", StringComparison.Ordinal));
        Assert.DoesNotContain(await cluster.ListAsync("/services"), service =>
            NameOf(service).StartsWith("skep-volumes_helper", StringComparison.Ordinal)
            && $"{service}".Contains("shop_data", StringComparison.Ordinal));
    }

    private async Task<List<string>> NamesAsync(string path) => [.. (await cluster.ListAsync(path)).Select(NameOf)];

    private Task<string> InWebAsync(string command) => cluster.OnAsync("m4", $"docker exec {Web} {command}");

    private Task<JsonArray> TasksAsync(string service) =>
        cluster.ListAsync($"/tasks?filters={Uri.EscapeDataString($$"""{"service":["{{service}}"]}""")}");

    private async Task<string> SchedulerNodeAsync()
    {
        var task = (await TasksAsync("skep-volumes_scheduler"))
            .Single(one => (string?)one!["DesiredState"] == "running" && (string?)one["Status"]!["State"] == "running")!;
        var node = (await cluster.ListAsync("/nodes")).Single(one => $"{one!["ID"]}" == $"{task["NodeID"]}")!;
        return (string)node["Description"]!["Hostname"]!;
    }

    private async Task<Project> ObserveAsync()
    {
        var releases = await SkepTool.Run("-H", cluster.Machines.SkepSocket("m1"), "releases", "shop", "--json");
        var latest = JsonNode.Parse(releases.Out)!.AsArray().MaxBy(release => (int)release!["number"]!)!;
        return new((int)latest["number"]!, (string)latest["action"]!, (string)latest["outcome"]!,
            [.. (await TasksAsync("shop_web")).Select(task => (string)task!["ID"]!)]);
    }

    /// <param name="Write">Its number, from 1; null for a change of a service.</param>
    /// <param name="IsAnswered">Whether the answer is lost, and not the request.</param>
    private sealed record Aim(ManagerFault Fault, int? Write, bool IsAnswered, bool AtLeader)
    {
        public bool Hits(RelayedWrite write) =>
            write.IsAnswered == IsAnswered && (Write is null ? ServiceChange().IsMatch(write.Line) : write.Number == Write);
    }

    /// <summary>Its latest release, and the IDs of its tasks.</summary>
    private sealed record Project(int Release, string Action, string Outcome, IReadOnlyList<string> Tasks);
}
