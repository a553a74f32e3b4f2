using System.Text.RegularExpressions;
using Skep.Docker.Grants;

namespace Skep.Docker;

public enum ObstacleKind
{
    Other,
    Down,
    NotResponding,

    /// <summary>The node is drained or paused.</summary>
    Unavailable,

    /// <summary>It fails constraints, and all of them are about labels that can be edited.</summary>
    Labels,

    Resources,
    HostPort,
    MaxReplicas,
    Affinity,

    /// <summary>It lacks the runtime wrapper, a device or a GPU.</summary>
    HostAccess,

    /// <summary>The service has not opted in to untrusted nodes.</summary>
    Untrusted,

    Unapproved,

    /// <summary>Only tasks that are stopping hold the room.</summary>
    Stopping,
}

/// <summary>A constraint on a label of the node.</summary>
/// <param name="IsRequired">Whether the node must have it. Otherwise it must not.</param>
public sealed record LabelRule(string Name, string Value, bool IsRequired)
{
    /// <summary>The flag of docker node update with which a node meets it.</summary>
    public string Flag => IsRequired ? $"--label-add {Name}={Value}" : $"--label-rm {Name}";

    /// <summary>Null unless it requires a label that skep apply sets, and that it does not help to add by hand.</summary>
    public HostLabel? HostLabel => IsRequired && HostLabel.IsOne(Name) ? new(Name, Value) : null;
}

/// <summary>Something that keeps a task from one node.</summary>
/// <param name="Text">In words that follow the node's name.</param>
public sealed partial record NodeObstacle(ObstacleKind Kind, string Text)
{
    public static readonly NodeObstacle Down = new(ObstacleKind.Down, "is down");
    public static readonly NodeObstacle NotResponding = new(ObstacleKind.NotResponding, "is not responding");
    public static readonly NodeObstacle Drained = new(ObstacleKind.Unavailable, "is drained");
    public static readonly NodeObstacle Paused = new(ObstacleKind.Unavailable, "is paused");
    public static readonly NodeObstacle Untrusted = new(ObstacleKind.Untrusted, "is untrusted, and the service has not opted in");
    public static readonly NodeObstacle Unapproved = new(ObstacleKind.Unapproved, "awaits approval");

    private const string And = " and ";
    private const string Separator = ", and ";

    public IReadOnlyList<LabelRule> Labels { get; init; } = [];

    /// <summary>The first host port that is in use.</summary>
    public int Port { get; init; }

    /// <summary>Who has the resources or the port, for people; empty if that is not known.</summary>
    public string Users { get; init; } = "";

    /// <summary>Whether the task would fit without the old one that it replaces.</summary>
    public bool EndsWithOldTask { get; init; }

    /// <param name="failed">The constraints that the node does not meet.</param>
    public static NodeObstacle Of(IReadOnlyList<Constraint> failed)
    {
        if (failed.Select(constraint => constraint.Label?.HostLabel).FirstOrDefault(label => label is not null) is { } missing)
            return new(ObstacleKind.HostAccess, $"lacks {missing.Subject}");
        var text = string.Join(And, failed.Select(constraint => constraint.Label is { } label
            ? $"{(label.IsRequired ? "lacks" : "has")} the label {label.Name}={label.Value}"
            : $"does not fit {constraint}"));
        return WithLabels(text, [.. failed.Select(constraint => constraint.Label)]);
    }

    /// <summary>For <see cref="VolumeWait"/>, which reaches clients as a task's error.</summary>
    public static string Format(IEnumerable<NodeObstacle> obstacles) => string.Join(Separator, obstacles.Select(one => one.Text));

    /// <summary>Reads what <see cref="Format"/> wrote, as far as an operator can change it on the node.</summary>
    public static IReadOnlyList<NodeObstacle> Parse(string text) => [.. text.Split(Separator).Select(ParseOne)];

    private static NodeObstacle ParseOne(string text) =>
        Array.Find([Down, NotResponding, Drained, Paused], known => known.Text == text)
        ?? (HostAccessPattern().IsMatch(text) ? new(ObstacleKind.HostAccess, text)
            : ResourcesPattern().IsMatch(text) ? new(ObstacleKind.Resources, text)
            : HostPortPattern().IsMatch(text) ? new(ObstacleKind.HostPort, text)
            : WithLabels(text, [.. text.Split(And).Select(ParseLabel)]));

    private static LabelRule? ParseLabel(string text) => LabelPattern().Match(text) is { Success: true } match
        ? new(match.Groups["name"].Value, match.Groups["value"].Value, IsRequired: match.Groups["lacks"].Success)
        : null;

    private static NodeObstacle WithLabels(string text, List<LabelRule?> labels) =>
        labels.Exists(label => label is null || NodeTrust.Labels.Contains(label.Name))
            ? new(ObstacleKind.Other, text)
            : new(ObstacleKind.Labels, text) { Labels = [.. labels.OfType<LabelRule>()] };

    [GeneratedRegex(@"^(?:(?<lacks>lacks)|has) the label (?<name>[^=]+)=(?<value>.*)\z")]
    private static partial Regex LabelPattern();

    [GeneratedRegex(@"^lacks ([\d.]+ (CPUs|[MG]iB of memory)|\S*\z)")]
    private static partial Regex ResourcesPattern();

    [GeneratedRegex(@"^has port [\d, ]+ in use\z")]
    private static partial Regex HostPortPattern();

    [GeneratedRegex("^lacks (host access|the device |(an|the) NVIDIA GPU)")]
    private static partial Regex HostAccessPattern();
}
