using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Leader.Scaling;

namespace Skep.Cli.Automation;

/// <summary>skep scale sets the labels by which replicas follow the load, or tries them on the past.</summary>
internal static class ScaleCommand
{
    private const string Prefix = $"{Wire.AutomationLabels.Scale}.";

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
            var (given, isOff) = (arguments.GetValue(settings) ?? [], arguments.GetValue(off));
            Set(service.Spec, given, isOff);
            var policy = PolicyOf(service.Spec);
            if (arguments.GetValue(dryRun))
            {
                var past = new PastLoads(api, service.Spec.Name, AddressOf(arguments.GetValue(prometheus)), DateTimeOffset.UtcNow - SpanOf(arguments.GetRequiredValue(since)));
                await ReplayAsync(policy ?? throw new CommandException("specify the settings to try, such as: min=2 max=8 cpu=70%"), past, arguments.GetValue(json), cancellation);
                return;
            }
            await SkepManagers.RequireAsync(api, cancellation);
            if (given.Length > 0 || isOff)
                await api.Services.UpdateAsync(service.ID, spec => Set(spec, given, isOff), cancellation);
            var present = service.Spec.Labels!.Where(label => IsSetting(label.Key)).Select(label => KeyValuePair.Create(label.Key[Prefix.Length..], (JsonNode?)label.Value));
            Console.WriteLine(arguments.GetValue(json) ? new JsonObject(present).ToJsonString() : policy is null ? $"Autoscaling is off for {service.Spec.Name}."
                : $"{service.Spec.Name} autoscales: {string.Join(' ', present.Select(label => $"{label.Key}={label.Value}"))}");
        });
    }

    private static bool IsSetting(string label) => label.StartsWith(Prefix, StringComparison.Ordinal);

    private static Uri? AddressOf(string? text) => text is null ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var address) && address.Scheme is "http" or "https" ? address : throw new CommandException(
            "invalid URL for --prometheus: use one such as http://localhost:9090");

    private static TimeSpan SpanOf(string text) =>
        Durations.TryParse(text, out var span) && span.TotalDays <= 7
            ? span
            : throw new CommandException($"invalid duration '{text}' for --since: use a value up to 7d, such as 24h");

    private static void Set(Types.ServiceSpec spec, string[] settings, bool isOff)
    {
        spec.Labels = (spec.Labels ?? []).Where(label => !(isOff && IsSetting(label.Key))).ToDictionary();
        foreach (var setting in settings)
        {
            if (setting.Split('=', 2) is not [var key, var value])
                throw new CommandException(
                    $"invalid setting '{setting}': use KEY=VALUE, such as max=8. For a fixed replica count: docker "
                    + $"service scale {spec.Name}=N");
            if (value.Length == 0)
                spec.Labels.Remove(Prefix + key);
            else
                spec.Labels[Prefix + key] = value;
        }
    }

    private static ScalePolicy? PolicyOf(Types.ServiceSpec spec)
    {
        var (reserved, limit) = (spec.TaskTemplate.Resources?.Reservations ?? new(), spec.TaskTemplate.Resources?.Limits ?? new());
        try
        {
            return ScalePolicy.Of(new()
            {
                Annotations = new() { Name = spec.Name, Labels = { spec.Labels! } },
                Replicated = spec.Mode.Replicated is null ? null : new(),
                Task = new() { Resources = new() { Reservations = new() { NanoCpus = reserved.NanoCPUs, MemoryBytes = reserved.MemoryBytes }, Limits = new() { NanoCpus = limit.NanoCPUs, MemoryBytes = limit.MemoryBytes } } },
            });
        }
        catch (FormatException e)
        {
            throw new CommandException(e.Message);
        }
    }

    private static async Task ReplayAsync(ScalePolicy policy, PastLoads source, bool isJson, CancellationToken cancellation)
    {
        var pasts = await Task.WhenAll(policy.Targets.Select(target => source.ReadAsync(target, cancellation)));
        var (minutes, scaler, replicas, sum) = (pasts.SelectMany(past => past.Keys).Distinct().Order().ToList(), new Scaler(), policy.Least, 0.0);
        var steps = new List<(DateTimeOffset At, int Replicas, string Why)> { (minutes[0], replicas, "first metrics") };
        foreach (var minute in minutes)
        {
            if (scaler.Decide(policy, replicas, [.. policy.Targets.Zip(pasts, (target, past) => new LoadReading(target, past.GetValueOrDefault(minute), past.ContainsKey(minute)))], minute - minutes[0]) is var (wanted, why))
                steps.Add((minute, replicas = wanted, why));
            sum += replicas;
        }
        if (isJson)
        {
            Console.WriteLine(new JsonArray([.. steps.Select(step => (JsonNode)new JsonObject { ["at"] = step.At, ["replicas"] = step.Replicas, ["why"] = step.Why })]).ToJsonString());
            return;
        }
        TextTable.Write(["TIME", "REPLICAS", "WHY"], steps.Select(step => new[] { step.At.ToLocalTime().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture), $"{step.Replicas}", step.Why }));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{sum / minutes.Count:0.#} replicas on average over {minutes.Count} min. Nothing was changed."));
    }
}
