namespace Skep.Docker;

/// <summary>What the leader has done about a killed command. It passes through the log, so every manager's history gets it.</summary>
/// <param name="Kind">project, service or volume.</param>
public sealed record RecoveryNote(string Kind, string Name, string What, string Why)
{
    /// <summary>The name of the background job, whose record holds the note.</summary>
    public const string Job = "resolving abandoned work";

    public const string RolledBack = "was rolled back";
    public const string NotRolledBack = "was not rolled back";
    public const string Started = "was started again";
    public const string NotStarted = "stays stopped";

    public static RecoveryNote? Parse(string text) =>
        text.Split('\n', 4) is [var kind, var name, var what, var why] ? new(kind, name, what, why) : null;

    public override string ToString() => $"{Kind}\n{Name}\n{What}\n{Why}";
}

/// <summary>How the leader's attempt has ended.</summary>
/// <param name="IsDone">Whether it has rolled back or started anything, or found that it need not.</param>
/// <param name="Text">What it did, or why it did not.</param>
public sealed record RecoveryOutcome(bool IsDone, string Text)
{
    private const string Done = "done";

    public static RecoveryOutcome Of(RecoveryDoubt doubt, string details = "") =>
        new(false, $"the leader changed nothing, because {doubt.Reason()}{(details.Length > 0 ? $" ({details})" : "")}");

    /// <summary>Reads what skep has printed for the leader.</summary>
    public static RecoveryOutcome Parse(string output) =>
        output.Split('\n', 2) is [var state, var text] ? new(state == Done, text.Trim()) : new(false, "skep reported no result");

    public override string ToString() => $"{(IsDone ? Done : "left")}\n{Text}";
}
