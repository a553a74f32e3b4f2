using Google.Protobuf.WellKnownTypes;

namespace Skep.Api.Swarm.Logs;

/// <summary>Reads the logs of tasks from the engines that run them.</summary>
public interface IServiceLogs
{
    /// <summary>
    /// Returns messages as they arrive. Without follow, the stream ends when all engines have sent their logs. The error of one engine is thrown after the other
    /// engines' messages, as an <see cref="ApiException"/> for the user.
    /// </summary>
    IAsyncEnumerable<ServiceLogMessage> ReadAsync(ServiceLogQuery query, CancellationToken cancellation);
}

/// <summary>Selects logs. One of the two id lists is not empty, and the ids are complete.</summary>
public sealed record ServiceLogQuery
{
    public IReadOnlyList<string> ServiceIds { get; init; } = [];

    public IReadOnlyList<string> TaskIds { get; init; } = [];

    public bool Follow { get; init; }

    /// <summary>How many of each task's last lines to read; null for all.</summary>
    public long? Tail { get; init; }

    public DateTimeOffset? Since { get; init; }

    public bool Stdout { get; init; }

    public bool Stderr { get; init; }
}

/// <summary>One line of a task's log.</summary>
public sealed record ServiceLogMessage
{
    public required string ServiceId { get; init; }

    public required string NodeId { get; init; }

    public required string TaskId { get; init; }

    public bool IsStderr { get; init; }

    public Timestamp? Timestamp { get; init; }

    /// <summary>The log driver's attributes (labels, env).</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Attributes { get; init; } = [];

    /// <summary>The line with its line break.</summary>
    public required ReadOnlyMemory<byte> Data { get; init; }
}
