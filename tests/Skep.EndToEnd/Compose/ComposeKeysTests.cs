using System.Text;
using System.Text.Json;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Compose;

/// <summary>
/// One project with every service key runs with docker compose up and with skep deploy. A probe in each container must
/// see the same, also after an edit. The support table in the docs lists these cases.
/// </summary>
public sealed class ComposeKeysTests
{
    /// <summary>The main process: arguments, environment, user, capabilities, limits and working directory.</summary>
    private const string ProcessProbe = """
        tr '\0' '|' </proc/1/cmdline; echo; tr '\0' '\n' </proc/1/environ | grep -v '^HOSTNAME=' | sort
        grep -E '^(Uid|Gid|Groups|Cap|NoNewPrivs|Seccomp:)' /proc/1/status; grep -v processes /proc/1/limits; readlink /proc/1/cwd
        """;

    private const string Images = """
        set -e; d=$(mktemp -d); trap 'rm -rf "$d"' EXIT; tar -C "$d" -xf "$1/box.tar"; chmod 755 "$d"; shift
        mkdir -p "$d/etc/web"; echo welcome >"$d/etc/web/default.conf"; echo image >"$d/etc/web/other.conf"
        printf '#!/bin/sh\ntouch /ran 2>/dev/null; export ENTERED=yes; exec "$@"\n' >"$d/entry"; chmod 755 "$d/entry"
        for engine; do
            import() { tar -C "$d" -c . | docker -H "$engine" import -c 'ENV FROM_IMAGE=yes' -c 'ENTRYPOINT ["/entry"]' -c 'CMD ["sleep", "1d"]' "$@"; }
            import - probe:1; import -c 'VOLUME /data' - store:1
        done
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    private static string TablePath => Path.Combine(Hosts.Repository, "docs/reference/compose.md");

    [Fact]
    public void The_support_table_lists_the_cases()
    {
        var rows = KeyCases.All.GroupBy(one => one.Support).OrderBy(group => group.Key).Select(group =>
            $"| {HeadingOf(group.Key)} | {string.Join(", ", group.Select(one => one.Title))} |");
        var table = string.Join('\n', rows);
        Assert.True(File.ReadAllText(TablePath).Contains(table, StringComparison.Ordinal), $"{TablePath} must have these rows:\n{table}");
    }

    [Theory]
    [InlineData(null)]
    [InlineData("5")]
    [Long(Part.Compose)]
    public async Task A_container_sees_what_it_sees_with_compose_or_the_plan_names_the_key(string? version)
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        var program = await TestPrograms.ComposeAsync(version);
        var keys = KeysOf(program);
        // BuildTests compares what is built.
        Assert.Empty(keys.Except(KeyCases.All.Select(one => one.Key)).Except(["build"]));
        var cases = KeyCases.All.Where(one => keys.Contains(one.Key)).ToLookup(one => one.Support);

        await using var cluster = new Cluster();
        await cluster.NeedAsync();
        Assert.Null(cluster.Failure);
        await cluster.Hosts.StartEngine("h3");
        await Monitoring.LoadImageAsync(cluster.Hosts, "volume image");
        await RunAsync("bash", ["-c", Images, "-", cluster.Hosts.Folder, .. ((string[])["h1", "h2", "h3"]).Select(cluster.Hosts.EngineSocket)]);
        using var ours = new ComposeFolder(cluster) { ComposeVersion = version, Timeout = Timeout };
        using var theirs = new ComposeFolder(cluster);
        await MakeFilesAsync(ours, "1");

        var refused = ProjectOf([.. cases[Support.Refused], KeyCases.All.First(one => one.Key == "attach")], "1");
        var refusal = await ours.DeployAsync($"{refused}\nmodels: {{ llm: {{ model: ai/small }} }}", "--dry-run");
        Assert.Equal(1, refusal.ExitCode);
        Assert.All(cases[Support.Refused], one => Assert.Contains($"services.{one.Service}.{one.Key}: ", refusal.Err, StringComparison.Ordinal));
        var ungranted = await ours.DeployAsync(ProjectOf(cases[Support.Granted], "1"), "--dry-run");
        Assert.All(cases[Support.Granted], one => Assert.Contains($"{one.Key}: {one.Service} needs host access", ungranted.Err));

        List<string> differences = [];
        foreach (var round in (string[])["1", "2"])
        {
            await Task.WhenAll(MakeFilesAsync(theirs, round), round == "1" ? Task.CompletedTask : MakeFilesAsync(ours, round));
            theirs.Write("compose.yaml", ProjectOf(cases[Support.Same], round));
            await RunAsync(program, ["-f", $"{theirs.FullName}/compose.yaml", "--progress=quiet", "--profile", "on", "up", "-d", "--wait"], cluster.Hosts.EngineSocket("h3"));
            var project = ProjectOf([.. cases[Support.Same], .. cases[Support.Noted]], round);
            var plan = (await ours.DeployAsync(project, "--profile", "on")).OrFail().Out;
            if (round == "1")
                Assert.All(cases[Support.Noted], one => Assert.Matches($"note: ([^ ]+, )*services.{one.Service}.{one.Key}", plan));
            foreach (var one in cases[Support.Same])
            {
                var expected = await ProbeAsync(cluster, ["h3"], $"com.docker.compose.service={one.Service}", one, round);
                var actual = await ProbeAsync(cluster, ["h1", "h2"], $"com.docker.swarm.service.name=keys_{one.Service}", one, round);
                if (expected != actual)
                    differences.Add($"{one.Service}, round {round}:\n{Lines("compose", expected, actual)}{Lines("skep", actual, expected)}");
            }
            Assert.Contains("nothing to do", (await ours.DeployAsync(project, "--profile", "on")).OrFail().Out, StringComparison.Ordinal);
        }
        Assert.True(differences.Count == 0, string.Concat(differences));
    }

    private static string HeadingOf(Support support) => support switch
    {
        Support.Same => "As in Compose",
        Support.Granted => "As in Compose, with [host access](../guides/devices.md)",
        Support.Noted => "Differs, with a note",
        _ => "Refused",
    };

    private static string Lines(string who, string text, string other) =>
        string.Concat(text.Split('\n').Except(other.Split('\n')).Select(line => $"  {who}: {line}\n"));

    private static string ProjectOf(IEnumerable<KeyCase> cases, string round) =>
        $"name: keys\nservices:\n{string.Concat(cases.Select(one => one.Yaml(round)))}{KeyCases.TopLevel}";

    /// <summary>The service keys in the JSON schema that is part of the program.</summary>
    private static HashSet<string> KeysOf(string program)
    {
        var bytes = File.ReadAllBytes(program).AsSpan();
        var title = bytes.IndexOf("\"title\": \"Compose Specification\""u8);
        var reader = new Utf8JsonReader(bytes[bytes[..title].LastIndexOf((byte)'{')..]);
        var schema = JsonElement.ParseValue(ref reader);
        var definitions = schema.TryGetProperty("definitions", out var found) ? found : schema.GetProperty("$defs");
        IEnumerable<string> Keys(JsonElement node) =>
            (node.TryGetProperty("properties", out var own) ? own.EnumerateObject().Select(key => key.Name) : [])
            .Concat(node.TryGetProperty("allOf", out var parts) ? parts.EnumerateArray().SelectMany(Keys) : [])
            .Concat(node.TryGetProperty("$ref", out var other) ? Keys(definitions.GetProperty(other.GetString()!.Split('/')[^1])) : []);
        var keys = Keys(definitions.GetProperty("service")).ToHashSet();
        Assert.Contains("image", keys);
        return keys;
    }

    private static Task<CommandResult> MakeFilesAsync(ComposeFolder folder, string round) =>
        RunAsync("sh", ["-c", $"cd \"$2\"\n{KeyCases.Files}", "-", round, folder.FullName]);

    /// <summary>What each of a service's containers sees.</summary>
    private static async Task<string> ProbeAsync(Cluster cluster, string[] hosts, string label, KeyCase one, string round)
    {
        var seen = new StringBuilder();
        foreach (var engine in hosts.Select(cluster.Hosts.EngineSocket))
        {
            foreach (var id in await EngineHttp.ContainersAsync(engine, label))
            {
                var isInspect = one.Probe.StartsWith("inspect ", StringComparison.Ordinal);
                var script = $"{ProcessProbe}\n{(round == "1" ? one.Write : "")}\n{(isInspect ? "" : one.Probe)}\ntrue";
                var output = await RunAsync(Cluster.DockerCli, ["exec", id, "sh", "-c", script], engine);
                seen.Append(output.Out).Append(output.Err);
                if (isInspect)
                    seen.Append((await RunAsync(Hosts.NewerDockerCli, ["inspect", "-f", one.Probe["inspect ".Length..], id], engine)).Out);
            }
        }
        Assert.True(seen.Length > 0, $"{label} has no container");
        return seen.ToString();
    }

    private static async Task<CommandResult> RunAsync(string program, string[] arguments, string engine = "") =>
        (await Command.Run(program, arguments, Timeout, environment: new Dictionary<string, string> { ["DOCKER_HOST"] = engine })).OrFail();
}
