using System.Text.Json.Nodes;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Docker;
using Skep.Docker.Types;
using Skep.Planning;
using Xunit;

namespace Skep.UnitTests.Compose;

/// <summary>Any project that Compose can print is planned or refused, and never crashes skep.</summary>
public sealed class GeneratedProjectTests
{
    private static readonly string[] s_keys = ["web", "db", "a.b", "a-b", "web-skep-files", "X_1", new('n', 70)];
    private static readonly string[] s_paths = [".", "conf", "conf/a", "data", ".data", "my docs", "ünï", "st", "st/pub", "big", "../settings/x", "/srv/media", "/"];
    private static readonly string[] s_targets = ["/", "/a", "/a/", "/a/b", "/data", "/{{x}}", "/run/secrets/key"];

    /// <summary>Values as Compose prints them, with odd ones that its schema allows.</summary>
    private static readonly Dictionary<string, string[]> s_values = new()
    {
        ["command"] = ["null", "[]", """["httpd", "-p", "$HOSTNAME:80"]""", """["web", "db"]"""],
        ["entrypoint"] = ["null", "[]", """[""]""", """["sh"]"""],
        ["environment"] = ["{}", """{ "A": null, "B": "{{ x }}", "": "", "HOSTNAME": "{{.Node.ID}}" }"""],
        ["restart"] = ["\"no\"", "\"always\"", "\"on-failure\"", "\"on-failure:3\"", "\"on-failure:x\"", "\"on-failure:99999999999999999999\"", "\"\""],
        ["ulimits"] = ["""{ "core": {} }""", """{ "core": 0, "nofile": { "hard": 2 } }""", """{ "nproc": -1 }""", """{ "nproc": "x" }""", """{ "nproc": null }"""],
        ["extra_hosts"] = ["""["a=1.2.3.4", "b:::1"]""", """["alone"]""", """["web=10.0.0.1"]"""],
        ["tmpfs"] = ["""["/a"]""", """["/run:mode=999"]""", """["/run:size=x"]""", """["/run:mode=,uid=1"]""", """[""]"""],
        ["ports"] = ["""[{ "target": 80 }]""", """[{ "target": 80, "published": "" }]""", """[{ "target": 80, "published": "80-90" }]""",
            """[{ "target": 80, "published": "x" }]""", """[{ "target": 80, "published": "99999999999" }]""", """[{ "target": 1, "published": "1", "mode": "host" }]"""],
        ["secrets"] = ["""[{ "source": "key" }]""", """[{ "source": "key", "mode": 256 }]""", """[{ "source": "key", "mode": "0400", "target": "/a/b" }]""",
            """[{ "source": "key", "mode": "9" }]""", """[{ "source": "unknown" }]"""],
        ["configs"] = ["""[{ "source": "site", "target": "" }]""", """[{ "source": "site", "mode": 1e30 }]"""],
        ["healthcheck"] = ["{}", """{ "test": [] }""", """{ "test": ["CMD", "pg_isready", "-h", "db"], "interval": "x" }""", """{ "disable": true }""", """{ "test": ["CMD", "db"] }"""],
        ["network_mode"] = ["\"none\"", "\"host\"", "\"service:db\"", "\"\""],
        ["networks"] = ["{}", """{ "default": null }""", """{ "back": { "aliases": ["", "db"] } }"""],
        ["links"] = ["""["db"]""", """["db:base", ":"]"""],
        ["depends_on"] = ["""{ "db": { "condition": "service_completed_successfully" } }""", """{ "web": { "condition": "service_healthy" }, "gone": { "condition": "" } }"""],
        ["deploy"] = ["""{ "replicas": 0 }""", """{ "replicas": 18446744073709551615 }""", """{ "mode": "global" }""", """{ "mode": "replicated-job" }""", """{ "endpoint_mode": "dnsrr", "replicas": 2 }""",
            """{ "placement": { "constraints": ["", "a"] } }""", """{ "update_config": { "order": "start-first", "monitor": "9999999999h" } }""", """{ "resources": { "limits": { "memory": "x", "cpus": 1e300 } } }"""],
        ["platform"] = ["\"\"", "\"linux\"", "\"linux/arm64/v8\""],
        ["hostname"] = ["\"\"", "\"db\"", "\"{{\""],
        ["shm_size"] = ["\"64m\"", "\"-1\"", "\"99999999999999999999g\""],
        ["security_opt"] = ["""[""]""", """["label:disable", "seccomp=x"]"""],
        ["x-ports"] = ["""["a.test:80/http"]""", """[""]""", """["::"]"""],
        ["labels"] = ["""{ "skep.schedule": "x" }""", """{ "skep.files.owner": "x" }""", """{ "traefik.http.routers.a.rule": "Host(" }"""],
    };

    [Fact]
    public void A_project_is_planned_or_refused_and_the_same_project_then_changes_nothing()
    {
        var planned = 0;
        for (var seed = 1; seed <= 300; seed++)
        {
            try
            {
                planned += Try(new Random(seed)) ? 1 : 0;
            }
            catch (Exception e)
            {
                Assert.Fail($"seed {seed}: {e}");
            }
        }
        Assert.InRange(planned, 50, 290);
    }

    /// <returns>Whether the first project was planned without a refusal.</returns>
    private static bool Try(Random random)
    {
        var files = new FakeProject().Add("conf/a/b").Add("data/.gitkeep").Add("../settings/x").Add("big/").Add("st/pub/");
        files.Problems["/srv/shop/big"] = "it is too large";
        if (random.Next(20) == 0)
            files.Add("conf/empty", "");
        files.Declare("image:1", "/data", "/a/b/", "relative");
        files.State = files.State with { SystemImage = random.Next(2) == 0 ? FakeProject.SystemImage : null };
        var project = Generate(random);
        var first = Translation.Of(project, files, files.State);
        var cluster = new ClusterFacts { Nodes = [Worker("w1"), Worker("w2")] };
        var plan = Planner.Plan(first, cluster, new());
        Assert.NotNull(PlanText.Lines(plan).ToList());
        if (plan.Refusals.Any())
            return false;

        var state = files.State with { Running = plan.Services.ToDictionary(step => step.Name, step => step.Spec) };
        Assert.Equal(VersionsOf(first), VersionsOf(Translation.Of(project, files, state)));
        cluster = cluster with { Services = [.. plan.Services.Select(step => new Docker.Types.Service { ID = step.Name, Spec = step.Spec })] };
        Assert.NotNull(PlanText.Lines(Planner.Plan(Translation.Of(Generate(random), files, state), cluster, new())).ToList());
        return true;
    }

    private static IEnumerable<string?> VersionsOf(Deployment deployment) => deployment.Services.Select(service => Labels.VersionOf(service.Spec));

    private static Node Worker(string name) =>
        new()
        {
            ID = name,
            Description = new() { Hostname = name },
            Spec = new() { Availability = "active" },
            Status = new() { State = NodeState.Ready },
        };

    private static Project Generate(Random random)
    {
        T Any<T>(IReadOnlyList<T> values) => values[random.Next(values.Count)];
        var services = new JsonObject();
        for (var count = random.Next(1, 4); count > 0; count--)
        {
            var mounts = random.GetItems(s_targets, random.Next(3)).Distinct().Select(target => random.Next(4) switch
            {
                0 => $$"""{ "type": "volume", "source": "{{Any(["", "data", "unknown"])}}", "target": "{{target}}" }""",
                _ => FakeProject.Bind($"{Any(s_paths)}:{target}{Any(["", ":ro"])}"),
            });
            var service = new JsonObject { ["image"] = "image:1", ["volumes"] = JsonNode.Parse($"[{string.Join(',', mounts)}]") };
            foreach (var key in random.GetItems(s_values.Keys.ToArray(), random.Next(4)))
                service[key] = JsonNode.Parse(Any(s_values[key]));
            services[Any(s_keys)] = service;
        }
        // A secret's name takes a slow hash.
        var secrets = random.Next(10) == 0 ? """{ "key": { "environment": "TOKEN" } }""" : "{}";
        var folders = Any(["[]", "[]", "[]", """["./conf"]""", """["", "\u0000"]""", "1"]);
        return Project.Parse($$"""
            { "name": "shop", "services": {{services.ToJsonString()}}, "volumes": { "data": { "name": "shop_data" } },
              "networks": { "default": { "name": "shop_default" }, "back": null }, "secrets": {{secrets}},
              "configs": { "site": { "content": "{{Any(["", "a"])}}" } }, "x-data-folders": {{folders}} }
            """);
    }
}
