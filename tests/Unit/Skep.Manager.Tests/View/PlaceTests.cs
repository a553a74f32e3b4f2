using System.Text.Json;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Routes;
using Skep.Sample;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>Where requests to shop_web fail, from the proxy's counts and the logs.</summary>
public sealed class PlaceTests
{
    private static readonly DateTimeOffset s_since = SampleCluster.Morning.AddMinutes(-1);

    /// <param name="groups">Of 100 requests, of which 30 fail. A number stands for that task or node.</param>
    [Theory]
    [InlineData("task,0,30/30 proxy,0,50/15 proxy,1,50/15", "shop_web.1 on h", "All of those went to shop_web.1 on h")]
    [InlineData("task,0,35/10 task,1,35/10 task,2,30/10 proxy,1,30/30", "the proxy on h2 (proxy)",
        "They arrive at h2. Other nodes work.")]
    [InlineData("task,0,35/10 task,1,35/10 task,2,30/10 kind,POST:/cart,30/30", "shop_web on h",
        "They are POST /cart. Other requests work.")]
    [InlineData("proxy,0,60/30 kind,POST:/cart,30/30", "shop_web on h", "They are POST /cart.")]
    [InlineData("task,0,35/14 task,1,35/8 task,2,30/8 kind,GET:/,100/30", "shop_web on h", "or broke off.")]
    public void What_only_the_failing_requests_have_is_named(string groups, string place, string text)
    {
        var cluster = Scenes.Applications();
        var tasks = cluster.TasksOf(new() { Service = IdOf(cluster, "shop_web") }).Rows;
        RequestGroup GroupOf(string[] parts) => new(parts[0],
            parts[0] == RequestGroup.Kind ? parts[1] : parts[0] == RequestGroup.Task
                ? tasks[Number(parts[1])].Id : cluster.Nodes[Number(parts[1])].Id,
            new(Number(parts[2].Split('/')[0]), Number(parts[2].Split('/')[1]), 0));
        RequestFailure failure =
            new("shop_web", new(100, 30, 0), s_since) { Groups = [.. groups.Split(' ').Select(one => GroupOf(one.Split(',')))] };
        cluster.Probes = cluster.Probes with { Requests = [failure] };

        var sent = JsonSerializer.Serialize(cluster.Overview, ViewJson.Default.Overview);
        var problem = Assert.Single(JsonSerializer.Deserialize(sent, ViewJson.Default.Overview)!.Problems);
        Assert.StartsWith(place, $"{problem.Place}", StringComparison.Ordinal);
        Assert.Contains(text, problem.Summary, StringComparison.Ordinal);
        Assert.Equal(problem.Place, cluster.Why(IdOf(cluster, "shop_web"))[1].Place);
        Assert.Equal(problem.Place, cluster.Application("shop")!.Problems[0].Place);
    }

    [Theory]
    [InlineData("a removed service", "billing_api (manager)")]
    [InlineData("a removed route", "shop.example.com (proxy)")]
    [InlineData("a port that is no longer published", "port 15432 of shop_db (public port)")]
    [InlineData("a removed backup schedule", "")]
    public void What_a_release_has_lost_is_the_place(string fault, string place) =>
        Assert.Equal(place, $"{Assert.Single(HealthReportTests.Staged(fault).Overview.Problems).Place}");

    /// <param name="db">A line that begins with "old" is also in the log from before the problem.</param>
    [Theory]
    [InlineData("", "FATAL: too many clients", "", "shop_db")]
    [InlineData("error: connect to db:5432 timed out", "", "", "shop_db")]
    [InlineData("psycopg.errors: postgres says no (error 53300)", "", "", "shop_db")]
    [InlineData("", "FATAL: too many clients", "error: no connection", "shop_db")]
    [InlineData("", "old ERROR: duplicate key 17", "", "shop_web")]
    [InlineData("GET /api/db error 500", "checkpoint complete", "", "shop_web")]
    [InlineData("", "", "error: no connection", "shop_web")]
    public async Task New_errors_of_a_dependency_or_about_it_make_it_the_place(string web, string db, string worker, string place)
    {
        var cluster = Failing();
        var logs = new Dictionary<string, string> { ["shop_web"] = web, ["shop_db"] = db, ["shop_worker"] = worker };
        Task<IReadOnlyList<TimedLine>> ReadAsync(string task, CancellationToken _)
        {
            var line = logs[cluster.TasksOf(new()).Rows.Single(row => row.Id == task).Service];
            return Task.FromResult<IReadOnlyList<TimedLine>>(
                [new(s_since.AddHours(-1), line.StartsWith("old", StringComparison.Ordinal) ? $"{line}0" : "ready"),
                    new(s_since, line)]);
        }
        foreach (var problems in (IReadOnlyList<Problem>[])[cluster.Overview.Problems, cluster.Why(IdOf(cluster, "shop_db"))])
        {
            var heard = await new LastWords(ReadAsync, TimeProvider.System)
                .AddToAsync(problems, TimeSpan.FromMinutes(1), CancellationToken.None);
            var problem = Assert.Single(heard, one => one.Cause == Cause.RequestsFail);
            Assert.StartsWith($"{place} on ", problem.Place!.Name, StringComparison.Ordinal);
            Assert.Equal(place == "shop_db" && db.Length > 0, problem.LastWords!.Contains($"shop_db.1: {db}"));
        }
    }

    [Theory]
    [InlineData("shop_api", "shop_api")]
    [InlineData("shop_api shop_db", "shop_db")]
    public void The_last_service_of_a_chain_that_has_new_errors_is_the_place(string failing, string place)
    {
        var cluster = Failing().Service("shop_api", "api:1", 2, stack: "shop");
        (cluster.Settings["shop_web"], cluster.Settings["shop_api"]) = (["API=http://api/"], ["DB=db"]);
        var problem = cluster.Overview.Problems.Single() with { LastWords = ["error: http://api/ says 500"] };
        IReadOnlyList<string> LinesOf(Dependency one) => failing.Split(' ').Contains(one.Service.Name) ? ["ERROR: no"] : [];
        var found = Dependencies.Locate(problem, [.. problem.Dependencies.Select(one => (one, LinesOf(one)))]);
        Assert.StartsWith($"{place} on ", found.Place!.Name, StringComparison.Ordinal);
        Assert.Equal(cluster.TasksOf(new() { Service = IdOf(cluster, place) }).Rows.Select(task => task.NodeId).Distinct(), found.Nodes);
    }

    [Fact]
    public void An_update_with_which_requests_began_to_fail_stays_the_place()
    {
        Assert.False(Failing().Overview.Problems.Single().IsSingledOut);
        var problem = Failing().Change("shop_web", web => web with { UpdatedAt = s_since }).Overview.Problems.Single();
        var found = Dependencies.Locate(problem, [.. problem.Dependencies.Select(one => (one, (IReadOnlyList<string>)["ERROR: no"]))]);
        Assert.Equal((PathStep.Task, problem.Remedy, true), (found.Place?.Step, found.Remedy, found.IsSingledOut));
    }

    [Fact]
    public void An_earlier_update_is_named_with_the_time_that_has_passed()
    {
        var cluster = Failing().Change("shop_web", web => web with { UpdatedAt = s_since.AddMinutes(-3) });
        cluster.LastChanges = [new("Environment", ["A"], ["A (changed)"])];
        Assert.Contains("It began 3 min after shop_web was updated", cluster.Overview.Problems.Single().Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_is_also_known_by_a_product_that_no_other_runs_and_its_clients_are_no_dependencies()
    {
        var cluster = Failing().Service("shop_cache", "shop:1", 1, stack: "shop")
            .Service("shop_api", "registry/web:1", 1, stack: "shop");
        (cluster.Settings["shop_cache"], cluster.Settings["shop_api"], cluster.Settings["shop_worker"]) =
            (["A=b", "/usr/bin/redis-server"], [], ["URL=http://web/"]);
        Assert.Equal(["shop_db db postgres", "shop_cache cache redis", "shop_api api"],
            cluster.Overview.Problems.Single().Dependencies.Select(one => string.Join(' ', one.Names)));
    }

    [Fact]
    public void A_deployer_gets_no_log_of_another_project()
    {
        var cluster = Failing();
        cluster.Settings["shop_web"] = ["DB=db", "BLOG=http://blog_web/"];
        cluster.Settings["blog_web"] = [];
        IEnumerable<string> NamesFor(Permit reader) =>
            Advice.For(reader, cluster.Overview.Problems).Single(one => one.Cause == Cause.RequestsFail)
                .Dependencies.Select(one => one.Service.Name).Order(StringComparer.Ordinal);
        Assert.Equal(["blog_web", "shop_db"], NamesFor(Permit.All));
        Assert.Equal(["shop_db"], NamesFor(Permit.OfDeployer("shop", "")!));
    }

    [Theory]
    [InlineData(TaskState.Shutdown, 900, 9, 6, false)]
    [InlineData(TaskState.Shutdown, 900, 37, 34, true)]
    [InlineData(TaskState.Shutdown, 900, 57, 6, true)]
    [InlineData(TaskState.Shutdown, 5, 9, 6, true)]
    [InlineData(TaskState.Failed, 900, 9, 6, true)]
    public void Requests_that_fail_while_a_task_moves_are_not_blamed_on_the_new_one(
        TaskState former, int updatedFor, int runningFor, int failingFor, bool isProblem)
    {
        static DateTimeOffset Ago(int seconds) => SampleCluster.Morning.AddSeconds(-seconds);
        var cluster = Scenes.Applications().Change("shop_web", web => web with { UpdatedAt = Ago(updatedFor) })
            .Replaced("shop_web", Ago(runningFor), former);
        cluster.Probes = cluster.Probes with { Requests = [new("shop_web", new(26, 6, 0), Ago(failingFor))] };
        Assert.Equal(isProblem, cluster.Overview.Problems.Any(problem => problem.Cause == Cause.RequestsFail));
        Assert.NotEqual(Condition.Good, cluster.Overview.Health);
    }

    private static SampleCluster Failing()
    {
        var cluster = Scenes.Applications().Service("shop_worker", "worker:1", 1, stack: "shop");
        (cluster.Settings["shop_web"], cluster.Settings["shop_worker"], cluster.Settings["shop_db"]) =
            (["URL=pg://u:p@db/shop"], ["DB=db"], []);
        cluster.Probes = cluster.Probes with { Requests = [new("shop_web", new(10, 10, 0), s_since)] };
        return cluster;
    }

    private static string IdOf(SampleCluster cluster, string service) => cluster.Services.Single(row => row.Name == service).Id;

    private static int Number(string text) => int.Parse(text, System.Globalization.CultureInfo.InvariantCulture);
}
