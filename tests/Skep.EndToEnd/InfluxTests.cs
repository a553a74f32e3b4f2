using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A real InfluxDB that skep monitor influx fills, with the queries of the dashboards.</summary>
[Trait("Category", "slow")]
public sealed class InfluxTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skep-influxdb").FullName;
    private readonly HttpClient _client = new() { BaseAddress = new Uri($"http://127.0.0.1:{TestPort.Take()}") };
    private readonly int _port = TestPort.Take();

    public void Dispose()
    {
        _client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_running_cluster_fills_every_panel_even_if_InfluxDB_was_away()
    {
        var program = await Monitoring.ProgramAsync("influxdb", "influxd");
        await using var cluster = await WatchedCluster.UpAsync(managers: 1);
        var manager = cluster.Managers[0];
        using var writer = new BackgroundProgram(SkepTool.Program, [
            "-H", manager.Socket, "monitor", "influx", "--url", $"{_client.BaseAddress}?db=swarm", "--every", "1",
            "--scrape", $"http://127.0.0.1:{manager.MetricsPort}/metrics", "--scrape", $"http://{cluster.Agent.Address}/metrics"]);
        await Eventually.SeeAsync("the writer to say that nobody answers", 20, () => Task.FromResult(writer.Said), said => said.Contains("cannot connect to InfluxDB", StringComparison.Ordinal));
        var away = DateTimeOffset.UtcNow;

        using var influx = await StartAsync(program);
        await Eventually.SeeAsync("all panels to have data", 60, async () =>
        {
            influx.MustRun();
            writer.MustRun();
            await cluster.UseAsync();
            return await EmptyPanelsAsync();
        }, empty => empty.Count == 0);
        Assert.NotEmpty(await QueryAsync($"SELECT n_tasks FROM swarm WHERE time <= {away.ToUnixTimeSeconds()}s"));
    }

    [Fact]
    public async Task Telegraf_gets_the_points_on_standard_output()
    {
        await using var cluster = await WatchedCluster.UpAsync(managers: 1);
        var lines = (await SkepTool.Run("-H", cluster.Managers[0].Socket, "monitor", "influx", "--stdout", "--once")).Lines;
        Assert.Contains(lines, line => line.StartsWith("swarm n_nodes=4i,n_services=2i,n_tasks=2i ", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.StartsWith("swarm_task,err=no\\ suitable\\ node\\ ", StringComparison.Ordinal));
    }

    private async Task<BackgroundProgram> StartAsync(string program)
    {
        var influx = new BackgroundProgram(program, [], new Dictionary<string, string>
        {
            ["INFLUXDB_REPORTING_DISABLED"] = "true",
            ["INFLUXDB_BIND_ADDRESS"] = $"127.0.0.1:{_port}",
            ["INFLUXDB_HTTP_BIND_ADDRESS"] = _client.BaseAddress!.Authority,
            ["INFLUXDB_META_DIR"] = $"{_folder}/meta",
            ["INFLUXDB_DATA_DIR"] = $"{_folder}/data",
            ["INFLUXDB_DATA_WAL_DIR"] = $"{_folder}/wal",
        });
        await Eventually.SeeAsync("InfluxDB to answer", 30, async () =>
        {
            influx.MustRun();
            try
            {
                return (await _client.PostAsync("/query?q=CREATE DATABASE swarm", null)).IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }, isReady => isReady);
        return influx;
    }

    private async Task<List<string>> EmptyPanelsAsync()
    {
        var empty = new List<string>();
        foreach (var (panel, query) in Monitoring.Panels("influxdb", "query"))
        {
            var values = await QueryAsync(query.Replace("$timeFilter", "time > now() - 30s", StringComparison.Ordinal).Replace("$__interval", "2s", StringComparison.Ordinal)
                .Replace("$instance", ".*", StringComparison.Ordinal).Replace("$service", WatchedCluster.Service, StringComparison.Ordinal).Replace("$node", WatchedCluster.Node, StringComparison.Ordinal));
            if (values.Count == 0)
                empty.Add(panel);
        }
        return empty;
    }

    /// <summary>All values that an answer has, of all its series.</summary>
    private async Task<List<JsonNode>> QueryAsync(string query)
    {
        using var answer = await _client.GetAsync($"/query?db=swarm&q={Uri.EscapeDataString(query)}");
        var result = JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["results"]![0]!;
        Assert.True(result["error"] is null, $"{query}: {result["error"]}");
        return [.. (result["series"]?.AsArray() ?? []).SelectMany(series => series!["values"]!.AsArray()).Select(row => row![1]).OfType<JsonNode>()];
    }
}
