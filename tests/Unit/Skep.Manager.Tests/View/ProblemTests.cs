using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Sample;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>Problems are types. Their text is only shown.</summary>
public sealed class ProblemTests
{
    private static readonly string[] s_errors =
    [
        "task: non-zero exit (137): dockerexec: unhealthy container",
        "starting container failed: Bind for 0.0.0.0:9443 failed: port is already allocated",
        "No such image: shop:1",
        "bind source path does not exist: /srv/data",
        "path / is mounted on / but it is not a shared or slave mount",
        "starting container failed: exec: \"serve\": executable file not found in $PATH",
        "unable to find user www-data: no matching entries",
        "no space left on device",
    ];

    private static readonly string[] s_waits = ["is down", "is drained", "lacks the label a=1", VolumeWait.Held,
        VolumeWait.NodeRemoved];

    [Fact]
    public void No_decision_changes_when_all_text_is_nonsense()
    {
        var own = typeof(ProblemTests).Assembly;
        var context = new ScrambledTextContext(typeof(Problem).Assembly, typeof(Scenes).Assembly, own);
        var copy = context.LoadFromAssemblyName(own.GetName()).GetType(typeof(ProblemTests).FullName!)!;
        var scrambled = (List<(string Decision, string Text)>)copy.GetMethod(nameof(Describe))!.Invoke(null, null)!;
        var plain = Describe();

        Assert.Equal(plain.Select(one => one.Decision), scrambled.Select(one => one.Decision));
        Assert.All(plain.Zip(scrambled), pair => Assert.NotEqual(pair.First.Text, pair.Second.Text));
    }

    [Fact]
    public void Every_command_in_a_remedy_is_typed() => Assert.All(All(), problem =>
    {
        Assert.Equal(problem.Remedy.Text.Split('`').Where((_, index) => index % 2 == 1),
            problem.Remedy.Commands.Select(one => one.Line));
        Assert.DoesNotContain(nameof(RemedyCommand), problem.Text + problem.Remedy.Text, StringComparison.Ordinal);
    });

    [Fact]
    public void Clients_get_the_types()
    {
        var problems = All().ToList();
        var json = JsonSerializer.Serialize(problems, ViewJson.Default.IReadOnlyListProblem);
        var read = JsonSerializer.Deserialize(json, ViewJson.Default.IReadOnlyListProblem)!;
        Assert.Equal(problems.Select(DecisionOf), read.Select(DecisionOf));
    }

    [Fact]
    public void The_json_of_0_3_0_is_read_and_still_written()
    {
        const string Released = """
            [{"Severity":"critical","Kind":"service","Id":"s","Name":"web","Text":"web fails.","Remedy":"`skep why web`",
              "LogOf":"t","Since":"2026-12-01T08:00:00+00:00","LastWords":["oops"],"Applications":["shop"],"Conditions":["release"]}]
            """;
        var read = JsonSerializer.Deserialize(Released, ViewJson.Default.IReadOnlyListProblem)!;
        var written = JsonSerializer.SerializeToNode(read, ViewJson.Default.IReadOnlyListProblem)![0]!;
        Assert.All(JsonNode.Parse(Released)![0]!.AsObject(), field => Assert.Equal($"{field.Value}", $"{written[field.Key]}"));

        var overview = JsonSerializer.SerializeToNode(Scenes.Make("fire").Overview, ViewJson.Default.Overview)!;
        Assert.Equal((int)overview["TroublesTotal"]!, overview["Troubles"]!.AsArray().Count);
    }

    [Theory]
    [InlineData("node.labels.a==1", "node.labels.b!=2", ObstacleKind.Labels)]
    [InlineData("node.labels.a==1", "node.role==worker", ObstacleKind.Other)]
    public void Obstacles_survive_the_error_of_a_task(string first, string second, ObstacleKind kind)
    {
        var failed = NodeObstacle.Of(Constraint.Parse([first, second]));
        var read = NodeObstacle.Parse(NodeObstacle.Format([NodeObstacle.Paused, failed]));
        Assert.Equal([ObstacleKind.Unavailable, kind], read.Select(obstacle => obstacle.Kind));
        Assert.Equal(failed.Labels, read[1].Labels);
    }

    public static List<(string Decision, string Text)> Describe() => [.. All().Select(problem => (DecisionOf(problem), problem.Text))];

    private static string DecisionOf(Problem problem) => string.Join(" | ",
        problem.Cause.Name, problem.Severity, problem.Subject.Kind, problem.Subject.Id, problem.RequiredRole, problem.Since,
            problem.LogOf,
        string.Join(' ', problem.Applications), problem.Remedy.Without(CommandKind.Doctor).Steps.Count,
        string.Join(' ', problem.Remedy.Commands.Select(command => (command.Role, command.Kind))));

    /// <summary>The problems of each staged cluster, and what skep why says of its services.</summary>
    private static IEnumerable<Problem> All()
    {
        static SampleCluster With(string state, string error, string update = "") =>
            Scenes.Applications().Service("shop_mail", "mail:1", 3, stack: "shop", odd: [(state, error, 3)], update: update);
        ClusterPicture[] clusters =
        [
            .. HealthReportTests.FaultNames.Select(HealthReportTests.Staged),
            Scenes.Make("fire"),
            Scenes.Make("no-leader"),
            .. s_errors.SelectMany(error => new[] { With("failed", error), With("failed", error, update: "paused") }),
            .. s_waits.Select(wait => With("pending", $"no suitable node ({new VolumeWait("shop_data", "h1", wait)})")),
        ];
        return clusters.SelectMany(cluster =>
            cluster.Overview.Problems.Concat(cluster.Services.SelectMany(service => cluster.Why(service.Id))));
    }
}
