using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>Real programs that watch clusters, and the dashboards that they must fill.</summary>
public static class Monitoring
{
    private static readonly TimeSpan FetchLimit = TimeSpan.FromMinutes(8);

    public static string Deploy => Path.Combine(Hosts.Repository, "deploy");

    /// <summary>A program of Debian's package; skips the test where it cannot be had.</summary>
    public static async Task<string> ProgramAsync(string package, string name)
    {
        var fetched = await Command.Run(Path.Combine(Hosts.Repository, "scripts/fetch-program"), [package], FetchLimit);
        Assert.SkipWhen(fetched.ExitCode == 3, $"no {package} here: {fetched.Err}");
        fetched.OrFail();
        return Path.Combine(Hosts.Repository, "artifacts/programs", package, "usr/bin", name);
    }

    /// <summary>Puts the agent's image on the engines of h1 and h2, or of the named hosts, as a registry would. Returns its name.</summary>
    public static Task<string> LoadAgentAsync(Hosts hosts, params string[] names) => LoadImageAsync(hosts, "monitor image", names);

    /// <param name="image">The command of skep that writes the image.</param>
    public static Task<string> LoadImageAsync(Hosts hosts, string image, params string[] names) =>
        LoadImageOfAsync(SkepTool.Program, hosts, image, names);

    /// <param name="skep">The program of this build, or of a release.</param>
    public static async Task<string> LoadImageOfAsync(string skep, Hosts hosts, string image, params string[] names)
    {
        var script = $"""
            set -e
            image=$(mktemp); trap 'rm -f "$image"' EXIT
            {skep} {image} >"$image"
            for engine in {string.Join(' ', (names.Length == 0 ? ["h1", "h2"] : names).Select(hosts.EngineSocket))}; do docker -H $engine load -q <"$image"; done
            """;
        return (await Command.Run("bash", ["-c", script], TimeSpan.FromMinutes(2))).OrFail().Lines[^1].Split("image: ")[1];
    }

    /// <summary>The panels of all dashboards for a kind of data source, with their queries.</summary>
    public static IEnumerable<(string Panel, string Query)> Panels(string source, string query) =>
        from file in Directory.EnumerateFiles(Path.Combine(Deploy, "grafana", source), "*.json").Order(StringComparer.Ordinal)
        from panel in JsonNode.Parse(File.ReadAllText(file))!["panels"]!.AsArray()
        from target in panel!["targets"]!.AsArray()
        select ($"{Path.GetFileName(file)}: {panel["title"]} ({target!["refId"]})", target[query]!.GetValue<string>());
}

/// <summary>Serves what the agent on a node tells of it and of the containers of a service, with values that grow.</summary>
public sealed class StandInAgent : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly string _node;
    private readonly string _service;
    private long _answers;

    public StandInAgent(string node, string service)
    {
        (_node, _service) = (node, service);
        Address = $"127.0.0.1:{TestPort.Take()}";
        _listener.Prefixes.Add($"http://{Address}/");
        _listener.Start();
        _ = AnswerAsync();
    }

    public string Address { get; }

    public void Dispose() => _listener.Close();

    private async Task AnswerAsync()
    {
        while (_listener.IsListening)
        {
            try
            {
                var call = await _listener.GetContextAsync();
                call.Response.ContentType = "text/plain; version=0.0.4";
                call.Response.Close(Encoding.UTF8.GetBytes(Metrics(++_answers)), willBlock: false);
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private string Metrics(long grown)
    {
        var text = new StringBuilder();
        void Add(string name, string labels, long value) => text.Append(CultureInfo.InvariantCulture, $"{name}{{node=\"{_node}\"{labels}}} {value}\n");
        foreach (var counter in (string[])["cpu_seconds", "network_receive_bytes", "network_transmit_bytes", "disk_read_bytes", "disk_written_bytes", "restarts"])
            Add($"skep_container_{counter}_total", $",service=\"{_service}\",slot=\"1\"", grown);
        Add("skep_container_memory_bytes", $",service=\"{_service}\",slot=\"1\"", 1 << 20);
        Add("skep_container_memory_limit_bytes", $",service=\"{_service}\",slot=\"1\"", 1 << 22);
        Add("skep_edge_requests_total", $",service=\"{_service}\",code=\"2xx\"", grown);
        Add("skep_edge_request_seconds_bucket", $",service=\"{_service}\",le=\"0.1\"", grown);
        Add("skep_edge_request_seconds_bucket", $",service=\"{_service}\",le=\"+Inf\"", grown);
        Add("skep_node_load1", "", 1);
        Add("skep_node_cpu_seconds_total", ",mode=\"user\"", grown);
        Add("skep_node_memory_bytes", "", 100);
        Add("skep_node_memory_available_bytes", "", 50);
        Add("skep_node_disk_bytes", ",path=\"/\"", 100);
        Add("skep_node_disk_free_bytes", ",path=\"/\"", 50);
        Add("skep_node_clock_offset_seconds", "", 0);
        return text.ToString();
    }
}
