using System.Text.Json.Serialization;
using Skep.Docker.Access;

namespace Skep.View.Health;

public enum Severity
{
    /// <summary>Nothing is wrong. skep why also states such facts.</summary>
    Good,

    Unknown,

    Warning,

    /// <summary>Something does not run, or may soon be lost.</summary>
    Critical,
}

/// <summary>One thing that is wrong, and its remedy. Decisions read its types, and never its text.</summary>
/// <param name="Text">Whole sentences. Lines that begin with spaces are details.</param>
/// <param name="Since">When it began; null if that is not known.</param>
[JsonConverter(typeof(ProblemConverter))]
public sealed record Problem(
    Cause Cause, Severity Severity, Subject Subject, string Text, Remedy Remedy, DateTimeOffset? Since = null)
{
    /// <summary>Null if it makes neither requests nor tasks fail.</summary>
    public Place? Place
    {
        get => Severity == Severity.Good || field == Health.Place.Nowhere ? null
            : field ?? (Cause.Step == PathStep.None ? null : new(Cause.Step, Subject.Name.Length > 0 ? Subject.Name : "nodes"));
        init;
    }

    /// <summary>Whether the failing requests or an update single out its place. Then no fault further away explains it.</summary>
    public bool IsSingledOut { get; init; }

    /// <summary>The services whose logs may show that the place is there. They are looked up when they are read.</summary>
    public IEnumerable<Dependency> Dependencies { get; init; } = [];

    /// <summary>The ID of the task whose log explains it; null for none.</summary>
    public string? LogOf { get; init; }

    /// <summary>What that task printed last, the oldest line first.</summary>
    public IReadOnlyList<string>? LastWords { get; init; }

    /// <summary>The error that its tasks have in common. It keeps apart two failures with the same cause.</summary>
    public string TaskError { get; init; } = "";

    /// <summary>For a failure that is over, the problem while it lasted.</summary>
    public Problem? Earlier { get; init; }

    /// <summary>The applications that it harms.</summary>
    public IReadOnlyList<string> Applications { get; init; } = [];

    /// <summary>The IDs of the nodes whose faults could explain it; empty if it is not tied to a few.</summary>
    public IReadOnlyList<string> Nodes
    {
        get => field ?? (Subject is { Kind: SubjectKind.Node or SubjectKind.Link, Id.Length: > 0 } ? [Subject.Id] : []);
        init;
    }

    /// <summary>For a failure between only two nodes, the ID of the other one. Either may be at fault.</summary>
    public string? Peer { get; init; }

    /// <summary>The kinds of conditions that it is a cause of.</summary>
    public IReadOnlyList<string> Conditions { get; init; } = [];

    /// <summary>The name of the node that is down, if the service waits for its data there.</summary>
    public string? LostNode { get; init; }

    /// <summary>The name of the node with the service's data, if that is down or was removed.</summary>
    public string? DataNode { get; init; }

    /// <summary>Whether all data on <see cref="DataNode"/> has a backup.</summary>
    public bool HasBackup { get; init; }

    /// <summary>Null unless others may have the same root cause, such as a CA or a storage that is unreachable.</summary>
    public SharedCause? Shared { get; init; }

    /// <summary>Whether it concerns the safety of data, and makes no task fail.</summary>
    public bool IsAboutData { get; init; }

    /// <summary>The text without its details.</summary>
    public string Summary => Text.Split('\n')[0];

    /// <summary>The role that the remedy needs. Without a command, nodes and managers need work on their hosts.</summary>
    public Role RequiredRole => Remedy.Commands.FirstOrDefault()?.Role
        ?? (Subject.Kind is SubjectKind.Node or SubjectKind.Managers || LostNode is not null ? Role.Admin : Role.Viewer);

    /// <summary>For those who explain a rollback, which has ended the failure.</summary>
    public Problem WhileItLasted() => Earlier is null ? this : Earlier with { LastWords = LastWords };

    /// <summary>The text, and for how long it has been so.</summary>
    public string TextAt(DateTimeOffset now) =>
        Since is { } since ? Text.Insert(Summary.TrimEnd(':').Length, $" (for {ServiceProblems.Ago(now - since)})") : Text;
}
