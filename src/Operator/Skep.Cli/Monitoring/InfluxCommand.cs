using System.CommandLine;
using Skep.Client;
using Skep.Operations.Monitoring;

namespace Skep.Cli.Monitoring;

/// <summary>
/// skep monitor influx writes a cluster's figures to InfluxDB, or to Telegraf. It is a command of skep and no part of skepd, so that it works with stock managers, and
/// so that one writer is enough for a cluster of many managers.
/// </summary>
internal static class InfluxCommand
{
    public static Command Create(Option<string?> host)
    {
        var url = new Option<string?>("--url")
        {
            Description =
                "InfluxDB URL: http://HOST:8086?db=NAME (InfluxDB 1) or http://HOST:8086?org=NAME&bucket=NAME (InfluxDB 2)",
            HelpName = "url",
        };
        var stdout = new Option<bool>("--stdout") { Description = "Print the points instead, for Telegraf's inputs.execd" };
        var tokenFile = new Option<string?>("--token-file") { Description = "File with the token, or with USER:PASSWORD for InfluxDB 1 (default: INFLUX_TOKEN in the environment)", HelpName = "file" };
        var scrape = new Option<string[]>("--scrape")
        {
            Description =
                "Also write the metrics at this URL; can be repeated. Managers: http://HOST:9323/metrics. Agents, from "
                + "their network: http://tasks.skep-monitor_agent:9324/metrics",
            HelpName = "url",
        };
        var every = CommonOptions.Seconds("--every", "Interval between writes", 10);
        var once = new Option<bool>("--once") { Description = "Write once and exit" };
        return new Command("influx", """
            Write node, service and task metrics to InfluxDB. The series are those of the Swarm2k experiments.

            Examples:
              skep monitor influx --url 'http://10.0.0.9:8086?db=swarm'
              skep monitor influx --stdout --every 10
            """) { url, stdout, tokenFile, scrape, every, once }.Does(async (arguments, cancellation) =>
        {
            if (arguments.GetValue(url) is null != arguments.GetValue(stdout))
                throw new CommandException("specify either --url or --stdout");
            if (arguments.GetValue(every) < 1)
                throw new CommandException("--every must be at least 1 second");
            var targets = arguments.GetValue(scrape)!.Select(target => Uri.TryCreate(target, UriKind.Absolute, out var address) && address.Scheme is "http" or "https"
                ? address
                : throw new CommandException(
                    $"invalid URL '{target}' for --scrape: use one such as http://HOST:9323/metrics")).ToList();
            using var api = DockerApi.Connect(arguments.GetValue(host), retry: RetryPolicy.NoWait);
            using var writer = arguments.GetValue(url) is { } address ? new InfluxWriter(address, await SecretAsync(arguments.GetValue(tokenFile), cancellation)) : null;

            var export = new InfluxExport(arguments.Context(), api, targets, lines =>
                writer?.WriteAsync(lines, cancellation) ?? PrintAsync(lines));
            await (arguments.GetValue(once)
                ? export.OnceAsync(cancellation)
                : export.RepeatAsync(TimeSpan.FromSeconds(arguments.GetValue(every)), cancellation));
        });
    }

    private static async Task<string?> SecretAsync(string? file, CancellationToken cancellation) => file is not null
        ? (await File.ReadAllTextAsync(file, cancellation)).Trim()
        : Environment.GetEnvironmentVariable("INFLUX_TOKEN") is { Length: > 0 } token ? token : null;

    private static async Task PrintAsync(IEnumerable<string> lines)
    {
        foreach (var line in lines)
            await Console.Out.WriteLineAsync(line);
        await Console.Out.FlushAsync();
    }
}
