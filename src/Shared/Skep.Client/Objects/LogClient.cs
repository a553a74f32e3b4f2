namespace Skep.Client.Objects;

/// <summary>Which part of a service's or a task's logs to read.</summary>
public sealed record LogRequest
{
    private readonly string _path;

    private LogRequest(string kind, string id) => _path = $"/{kind}/{Uri.EscapeDataString(id)}/logs";

    public bool IncludesStderr { get; init; } = true;

    public bool Follows { get; init; }

    /// <summary>How many lines from the end of each task's log; null for all.</summary>
    public long? Tail { get; init; }

    /// <summary>In seconds since 1970; null for the beginning.</summary>
    public string? Since { get; init; }

    public static LogRequest OfService(string id) => new("services", id);

    public static LogRequest OfTask(string id) => new("tasks", id);

    internal string PathWith(bool details, bool timestamps)
    {
        static string Flag(string name, bool isSet) => isSet ? $"&{name}=1" : "";
        return $"{_path}?stdout=1{Flag("stderr", IncludesStderr)}{Flag("follow", Follows)}{Flag("details", details)}"
            + Flag("timestamps", timestamps)
            + (Tail is null ? "" : FormattableString.Invariant($"&tail={Tail}"))
            + (Since is null ? "" : $"&since={Uri.EscapeDataString(Since)}");
    }
}

/// <summary>Reads the logs that managers collect from the nodes.</summary>
public sealed class LogClient(DockerApi api)
{
    /// <summary>The lines of each task come in order. The connection closes when their enumeration ends.</summary>
    /// <remarks>The enumeration throws a <see cref="CommandException"/> if the managers did not get the logs of all nodes.</remarks>
    public async Task<IAsyncEnumerable<LogLine>> OpenAsync(LogRequest request, CancellationToken cancellation)
    {
        var log = await api.FollowAsync(request.PathWith(details: true, timestamps: true), cancellation);
        return CloseAfterAsync(log, LogStream.ReadAsync(log, hasTimes: true, cancellation));
    }

    /// <summary>The output of a container with a TTY has no frames that name its task or stream.</summary>
    public Task<Stream> OpenTtyAsync(LogRequest request, bool timestamps, CancellationToken cancellation) =>
        api.FollowAsync(request.PathWith(details: false, timestamps), cancellation);

    /// <summary>Follows a log until it is cancelled. If its manager is lost, it goes on without losing or repeating a line.</summary>
    /// <param name="hasTty">Whether the containers have a TTY.</param>
    /// <remarks>The enumeration throws a <see cref="CommandException"/> if no manager sends the log any more.</remarks>
    public IAsyncEnumerable<LogLine> FollowAsync(LogRequest request, bool hasTty, TimeProvider clock, CancellationToken cancellation)
    {
        async Task<IAsyncEnumerable<LogLine>> OpenTtyLinesAsync(LogRequest next, CancellationToken stop)
        {
            var log = await api.FollowAsync(next.PathWith(details: true, timestamps: true), stop);
            return CloseAfterAsync(log, TtyLogStream.ReadAsync(log, clock, stop));
        }
        return new LogFollower(api, request with { Follows = true }, hasTty ? OpenTtyLinesAsync : OpenAsync, clock).ReadAsync(cancellation);
    }

    private static async IAsyncEnumerable<LogLine> CloseAfterAsync(Stream log, IAsyncEnumerable<LogLine> lines)
    {
        await using (log)
        {
            await foreach (var line in lines)
                yield return line;
        }
    }
}
