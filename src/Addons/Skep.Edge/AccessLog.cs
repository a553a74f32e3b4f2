using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Skep.Edge.Requests;

namespace Skep.Edge;

/// <summary>
/// Writes a line for each request, in the form that Apache calls vhost_combined and that tools such as goaccess read, and behind it the seconds and the service. What stands in queries may
/// be secret, so they are left out.
/// </summary>
public sealed class AccessLog(TextWriter output)
{
    /// <summary>Requests do not wait for the log. If it cannot keep up, lines are missing, and it says how many.</summary>
    private const int MostWaiting = 10_000;

    private const int LongestPath = 1000;
    private const int LongestAgent = 200;

    private readonly Channel<string> _lines = Channel.CreateBounded<string>(new BoundedChannelOptions(MostWaiting) { SingleReader = true });
    private long _missing;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (await _lines.Reader.WaitToReadAsync(cancellation))
        {
            while (_lines.Reader.TryRead(out var line))
                await output.WriteLineAsync(line.AsMemory(), cancellation);
            if (Interlocked.Exchange(ref _missing, 0) is > 0 and var missing)
                await output.WriteLineAsync(
                    $"({missing} lines dropped: requests arrived faster than the log could be written)".AsMemory(), cancellation);
            await output.FlushAsync(cancellation);
        }
    }

    internal void Write(HttpContext http, string service, TimeSpan time)
    {
        if (!_lines.Writer.TryWrite(LineOf(http, service, time, DateTimeOffset.UtcNow)))
            Interlocked.Increment(ref _missing);
    }

    internal static string LineOf(HttpContext http, string service, TimeSpan time, DateTimeOffset now)
    {
        var (request, response) = (http.Request, http.Response);
        return string.Create(CultureInfo.InvariantCulture,
            $"{Clean(request.Headers.Host.ToString(), LongestAgent)} {ForwardedHeaders.ClientOf(http)} - - [{now:dd/MMM/yyyy:HH:mm:ss} +0000] \"{Clean(request.Method, LongestAgent)} {Clean(request.Path.ToUriComponent(), LongestPath)} {request.Protocol}\" {response.StatusCode} {(response.ContentLength is { } length ? length : "-")} \"-\" \"{Clean(request.Headers.UserAgent.ToString(), LongestAgent)}\" {time.TotalSeconds:0.000} {service}");
    }

    /// <summary>What clients send must not look like another line or field.</summary>
    private static string Clean(string text, int most)
    {
        text = text.Length > most ? text[..most] : text;
        return text.All(IsPlain) ? text : string.Concat(text.Select(character => IsPlain(character) ? character.ToString() : string.Create(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}")));

        static bool IsPlain(char character) => character is >= ' ' and <= '~' and not ('"' or '\\');
    }
}
