namespace Skep.Engines;

/// <summary>Notices when an assignments message is missing: each message names the one that it follows.</summary>
public sealed class AssignmentChain
{
    private string _last = "";

    /// <summary>Returns false when a message is missing. The node then needs a full set, from a new session.</summary>
    public bool Take(TaskAssignments message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (_last.Length > 0 && message.AppliesTo != _last)
            return false;
        _last = message.ResultsIn;
        return true;
    }
}
