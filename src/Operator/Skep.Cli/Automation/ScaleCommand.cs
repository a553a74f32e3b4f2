using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations.Autoscaling;

namespace Skep.Cli.Automation;

/// <summary>skep scale sets the labels by which replicas follow the load, or tries them on the past.</summary>
internal static class ScaleCommand
{
    public static Command Create(Option<string?> host)
    {
        var name = new Argument<string>("SERVICE") { Description = "A replicated service" };
        var settings = new Argument<string[]>("KEY=VALUE") { Description = "min, max, cpu, memory, requests, query, prometheus, queue, field, target, down-after, warm-up. KEY= removes one", Arity = ArgumentArity.ZeroOrMore };
        var off = new Option<bool>("--off") { Description = "Turn autoscaling off, and keep the current replica count" };
        var dryRun = CommonOptions.DryRun();
        var since = new Option<string>("--since")
        {
            Description = "With --dry-run: how far back, up to 7d",
            DefaultValueFactory = _ => "24h",
            HelpName = CommonOptions.DurationValue,
        };
        var prometheus = new Option<string?>("--prometheus")
        {
            Description = "With --dry-run: Prometheus server with past metrics (default: the logs of monitoring agents and proxies)",
            HelpName = "url",
        };
        var json = CommonOptions.Json();
        return new Command("autoscale", """
            Configure autoscaling for a service. It scales up at once, and down after five minutes of lower load. With
            --dry-run, the settings are replayed against past metrics. For a fixed replica count, use 'docker service
            scale'.

            Examples:
              skep service autoscale web min=2 max=8 cpu=70% --dry-run      what that would have done since yesterday
              skep service autoscale web min=2 max=8 requests=100
              skep service autoscale web --off
            """) { name, settings, off, dryRun, since, prometheus, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var service = await api.Services.GetAsync(arguments.GetRequiredValue(name), cancellation);
            var scaling = new ServiceAutoscaling(api, service, arguments.GetValue(settings) ?? [], arguments.GetValue(off));
            if (arguments.GetValue(dryRun))
            {
                var start = DateTimeOffset.UtcNow - SpanOf(arguments.GetRequiredValue(since));
                Print(await scaling.ReplayAsync(AddressOf(arguments.GetValue(prometheus)), start, cancellation),
                    arguments.GetValue(json));
                return;
            }
            await scaling.ApplyAsync(cancellation);
            var present = scaling.Settings.Select(setting => KeyValuePair.Create(setting.Key, (JsonNode?)setting.Value));
            Console.WriteLine(arguments.GetValue(json) ? new JsonObject(present).ToJsonString()
                : scaling.IsOn
                    ? $"{service.Spec.Name} autoscales: {string.Join(' ', present.Select(label => $"{label.Key}={label.Value}"))}"
                : $"Autoscaling is off for {service.Spec.Name}.");
        });
    }

    private static Uri? AddressOf(string? text) => text is null ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var address) && address.Scheme is "http" or "https" ? address : throw new CommandException(
            "invalid URL for --prometheus: use one such as http://localhost:9090");

    private static TimeSpan SpanOf(string text) =>
        Durations.TryParse(text, out var span) && span.TotalDays <= 7
            ? span
            : throw new CommandException($"invalid duration '{text}' for --since: use a value up to 7d, such as 24h");

    private static void Print(ScaleReplay replay, bool isJson)
    {
        var steps = replay.Steps;
        if (isJson)
        {
            Console.WriteLine(new JsonArray([.. steps.Select(step => (JsonNode)new JsonObject { ["at"] = step.At, ["replicas"] = step.Replicas, ["why"] = step.Why })]).ToJsonString());
            return;
        }
        TextTable.Write(["TIME", "REPLICAS", "WHY"], steps.Select(step => new[] { step.At.ToLocalTime().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture), $"{step.Replicas}", step.Why }));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{replay.AverageReplicas:0.#} replicas on average over {replay.Minutes} min. Nothing was changed."));
    }
}
