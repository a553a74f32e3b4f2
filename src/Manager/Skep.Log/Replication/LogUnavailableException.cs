namespace Skep.Log.Replication;

/// <summary>The log did not fulfil a request: this member does not lead, no longer leads, or has stopped (the inner exception is the cause).</summary>
public sealed class LogUnavailableException(string message, bool outcomeUnknown = false, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>True: the next leader may still commit the proposal. False: it is certain that the proposal will not be committed.</summary>
    public bool OutcomeUnknown { get; } = outcomeUnknown;
}
