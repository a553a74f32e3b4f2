namespace Skep.Log;

/// <summary>
/// Acknowledged data on disk is damaged. Continuing could break a promise to another manager or to a client. The message is one line with the file, the place, the
/// damage and what to do.
/// </summary>
public sealed class LogCorruptException(string file, long offset, string what)
    : IOException($"{file}: damaged at byte {offset}: {what}; {WhatToDo}")
{
    internal const string WhatToDo =
        "if other managers have a quorum, move this manager's data directory away and "
        + "join the cluster again as a new manager (see skep status). Otherwise restore a backup: skep cluster restore";
}
