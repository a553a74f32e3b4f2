namespace Skep.EdgeParity.Lab;

/// <summary>A request, and the backend's response. Each character is one byte.</summary>
public sealed record Case(string Target = "/", params string[] Headers)
{
    public string Host { get; init; } = "plain.test";

    public string Method { get; init; } = "GET";

    public string? Body { get; init; }

    public bool IsChunked { get; init; }

    public string Version { get; init; } = "HTTP/1.1";

    /// <summary>For what HTTP/2 cannot express.</summary>
    public bool IsHttp1Only { get; init; }

    /// <summary>After "HTTP/1.1 ", with \n for the line ends before the body.</summary>
    public string Response { get; init; } = "200 OK\nContent-Type: text/plain\nContent-Length: 2\n\nok";

    /// <summary>Takes the place of <see cref="Response"/>; see <see cref="Backend.Expect"/>.</summary>
    public Func<RawConnection, Message, Task<bool>>? Reply { get; init; }

    public async Task<bool> RespondAsync(RawConnection wire, Message request)
    {
        if (Reply is not null)
            return await Reply(wire, request);
        var parts = Response.Split("\n\n", 2);
        var body = request.Method == "HEAD" ? "" : parts[1];
        await wire.WriteAsync($"HTTP/1.1 {parts[0].Replace("\n", "\r\n", StringComparison.Ordinal)}\r\n\r\n{body}");
        if (!Response.StartsWith("101", StringComparison.Ordinal))
            return !parts[0].Contains("Connection: close", StringComparison.Ordinal);
        await wire.WriteAsync($"{await wire.ReadLineAsync()} back\n");
        return false;
    }

    public override string ToString() =>
        $"{Method} {Host}{Outcome.Shorten(Target)} [{Outcome.Shorten(string.Join(" | ", Headers))}] -> {Outcome.Shorten(Response)}";
}
