using System.Globalization;
using Skep.Docker;
using Skep.Leader.Automation;
using Skep.Wire;

namespace Skep.Leader.Scaling;

/// <summary>How the replicas of a service follow its load, as its labels say.</summary>
/// <param name="DownAfter">For so long fewer replicas must have been enough.</param>
public sealed record ScalePolicy(int Least, int Most, TimeSpan DownAfter, IReadOnlyList<LoadTarget> Targets)
{
    private const int MostReplicas = 1_000_000;

    /// <summary>A sample covers a minute, and is the newest for another one.</summary>
    private static readonly TimeSpan s_sampleAge = TimeSpan.FromMinutes(2);

    /// <summary>What a task uses for this long after its start says nothing of the load.</summary>
    public TimeSpan WarmUp { get; init; }

    /// <summary>Whether the newest sample of a task was taken after its warm-up.</summary>
    public bool IsWarm(TimeSpan running) => WarmUp <= TimeSpan.Zero || running - s_sampleAge >= WarmUp;

    public static bool IsAskedFor(Service? service) => service?.Spec.Annotations.Label($"{AutomationLabels.Scale}.max") is not null;

    /// <returns>Null if the service has none.</returns>
    /// <exception cref="FormatException">A label is wrong.</exception>
    public static ScalePolicy? Of(ServiceSpec spec)
    {
        var labels = new LabelGroup(spec.Annotations, AutomationLabels.Scale);
        if (!labels.RequireOnly("min", "max", "cpu", "memory", "requests", "query", "prometheus", "queue", "field", "target", "down-after", "warm-up"))
            return null;
        if (spec.Replicated is null || Schedules.Schedule.RunsToItsEnd(spec))
            throw new FormatException($"the labels {AutomationLabels.Scale} are for replicated services that keep running");
        var policy = new ScalePolicy(labels.Count("min", MostReplicas) ?? 1, labels.Count("max", MostReplicas) ?? 0, labels.Duration("down-after") ?? TimeSpan.FromMinutes(5), [.. TargetsOf(spec, labels)])
        {
            WarmUp = labels.Duration("warm-up") ?? TimeSpan.FromSeconds(90),
        };
        if (policy.Most < Math.Max(1, policy.Least))
            throw labels.Wrong("max", $"the maximum replica count, at least {Math.Max(1, policy.Least)}");
        if (policy.Targets.Count == 0)
            throw new FormatException(
                $"autoscaling needs a metric: set the label {AutomationLabels.Scale}.cpu, .memory, .requests, .query "
                + "or .queue");
        if (policy.Least == 0 && policy.Targets.All(target => target.Address is null))
            throw labels.Wrong("min", "1 or more. Only a service that scales by a query or a queue can go down to 0");
        return policy;
    }

    private static IEnumerable<LoadTarget> TargetsOf(ServiceSpec spec, LabelGroup labels)
    {
        Resources?[] sizes = [spec.Task.Resources?.Reservations, spec.Task.Resources?.Limits];
        if (labels["cpu"] is { } cpu)
            yield return new(LoadKind.Cpu, Share(cpu, SizeOf(size => size.NanoCpus / 1e9) ?? 1) ?? (Positive(cpu) is <= 16 and var cores ? cores : throw labels.Wrong("cpu",
                "a percentage such as 70%, or up to 16 CPUs, such as 0.5")));
        if (labels["memory"] is { } memory)
            yield return new(LoadKind.Memory, Share(memory, SizeOf(size => size.MemoryBytes)) ?? (DockerSize.TryParse(memory, out var bytes) && bytes >= 1 << 20 ? bytes : throw labels.Wrong("memory",
                "a size such as 300M, or a percentage such as 70% if the service reserves or limits memory")));
        if (labels["requests"] is { } requests)
            yield return new(LoadKind.Requests, Positive(requests) ?? throw labels.Wrong("requests",
                "the requests per second for one replica, such as 100"));
        if (labels["query"] is { } query)
            yield return Asked(LoadKind.Query, "prometheus", query);
        if (labels["queue"] is not null)
            yield return Asked(LoadKind.Queue, "queue", labels["field"] ?? "");

        double? SizeOf(Func<Resources, double> of) => sizes.OfType<Resources>().Select(size => (double?)of(size)).FirstOrDefault(size => size > 0);

        LoadTarget Asked(LoadKind kind, string key, string question) => spec.Annotations.IsConfined()
            ? throw new FormatException(
                $"a service in a namespace cannot autoscale by a URL: use {AutomationLabels.Scale}.cpu, .memory or "
                + ".requests")
            : new(kind, Positive(labels["target"]) ?? throw labels.Wrong("target",
                "the target value per replica, such as 100"),
                Uri.TryCreate(labels[key], UriKind.Absolute, out var address) && address.Scheme is "http" or "https" ? address : throw labels.Wrong(key,
                    "a URL that the managers can reach, such as http://10.0.0.5:9090"), question);
    }

    private static double? Share(string text, double? whole) => text.EndsWith('%') ? Positive(text[..^1]) / 100 * whole : null;

    private static double? Positive(string? text) => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && number > 0 && double.IsFinite(number) ? number : null;
}
