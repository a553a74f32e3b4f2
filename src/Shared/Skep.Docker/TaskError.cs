namespace Skep.Docker;

/// <summary>Why a task has failed or waits. Engines and managers give that only as text.</summary>
public enum TaskError
{
    /// <summary>There is no error, or one that Skep does not know.</summary>
    Other,

    /// <summary>The container has run, and has ended with an exit code.</summary>
    NonZeroExit,

    NoSuitableNode,

    /// <summary>The node does not have the image, and could not pull it.</summary>
    NoSuchImage,

    MissingBindSource,

    /// <summary>The command was sh, and the image has none.</summary>
    MissingShell,
}

public static class TaskErrors
{
    public static TaskError Error(this Types.Task task) => Classify(task.Status.Err);

    public static TaskError Classify(string message)
    {
        bool Says(string phrase) => message.Contains(phrase, StringComparison.OrdinalIgnoreCase);
        return message.StartsWith("no suitable node", StringComparison.Ordinal) ? TaskError.NoSuitableNode
            : Says("bind source path does not exist: ") ? TaskError.MissingBindSource
            : Says("No such image") ? TaskError.NoSuchImage
            : Says("\"sh\": executable file not found") ? TaskError.MissingShell
            : Says("non-zero exit") ? TaskError.NonZeroExit
            : TaskError.Other;
    }
}
