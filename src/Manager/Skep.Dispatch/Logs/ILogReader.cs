namespace Skep.Dispatch.Logs;

/// <summary>Reads the logs of tasks from the engines that run them.</summary>
public interface ILogReader
{
    /// <summary>
    /// Returns the messages of each task in order, mixed with those of other tasks. Without follow it ends when every engine has sent what it has;
    /// with follow it ends only when it is cancelled. A slow reader slows the engines down, and nothing is dropped.
    /// </summary>
    /// <param name="selector">Services or tasks by their full ids. Unknown ids are ignored.</param>
    /// <param name="options">SwarmKit's options. A tail of 0 means all lines, -1 none, -2 the last line, …</param>
    /// <param name="cancellation">Ends the reading, and tells the engines.</param>
    /// <exception cref="LogsIncompleteException">Thrown after all messages, when some engine did not send everything.</exception>
    /// <exception cref="ControlException">Unavailable: there are too many readers, or this manager stops.</exception>
    IAsyncEnumerable<Wire.LogMessage> ReadAsync(Wire.LogSelector selector, Wire.LogSubscriptionOptions options, CancellationToken cancellation);
}

/// <summary>Some logs could not be read. The message names the nodes and the reasons, in SwarmKit's words.</summary>
public sealed class LogsIncompleteException(IEnumerable<string> reasons)
    : Exception($"warning: incomplete log stream. some logs could not be retrieved for the following reasons: {string.Join(", ", reasons)}");
