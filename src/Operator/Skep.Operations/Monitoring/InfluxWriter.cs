using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Skep.Client;

namespace Skep.Operations.Monitoring;

/// <summary>Writes points to InfluxDB 1 or 2 in batches. Batches that cannot be written are kept for the next time, up to a limit.</summary>
public sealed class InfluxWriter : IDisposable
{
    private const int LinesPerBatch = 5_000;

    /// <summary>About 100 MB of lines. Then the oldest ones are dropped.</summary>
    private const int MostBatches = 100;

    private readonly HttpClient _client;
    private readonly LinkedList<string> _batches = [];
    private readonly Uri _address;

    /// <param name="url">Of the server, with its database (?db=NAME) or its bucket (?org=NAME&amp;bucket=NAME).</param>
    /// <param name="secret">USER:PASSWORD for version 1, a token for version 2; null if the server wants none.</param>
    /// <exception cref="CommandException">The URL does not say where to write.</exception>
    public InfluxWriter(string url, string? secret, HttpMessageHandler? handler = null)
    {
        var isVersion2 = url.Contains("bucket=", StringComparison.Ordinal);
        if (!Uri.TryCreate(url, UriKind.Absolute, out var given) || given.Scheme is not ("http" or "https") || !(isVersion2 || url.Contains("db=", StringComparison.Ordinal)))
            throw new CommandException(
                "invalid InfluxDB URL: use 'http://HOST:8086?db=NAME' for InfluxDB 1, or "
                + "'http://HOST:8086?org=NAME&bucket=NAME' for InfluxDB 2");
        var path = given.AbsolutePath.TrimEnd('/');
        var write = isVersion2 ? "/api/v2/write" : "/write";
        _address = new UriBuilder(given) { UserName = "", Password = "", Path = path.EndsWith("/write", StringComparison.Ordinal) ? path : path + write }.Uri;
        _client = new HttpClient(handler ?? new SocketsHttpHandler()) { Timeout = TimeSpan.FromSeconds(30) };
        secret ??= given.UserInfo.Length > 0 ? Uri.UnescapeDataString(given.UserInfo) : null;
        if (secret is not null)
            _client.DefaultRequestHeaders.Authorization = isVersion2 ? new AuthenticationHeaderValue("Token", secret) : new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(secret)));
    }

    /// <summary>Writes these lines, after those that are left from earlier calls.</summary>
    /// <exception cref="CommandException">Not all could be written. What is left is written by the next call.</exception>
    public async Task WriteAsync(IEnumerable<string> lines, CancellationToken cancellation)
    {
        foreach (var batch in lines.Chunk(LinesPerBatch))
            _batches.AddLast(string.Join('\n', batch));
        while (_batches.Count > MostBatches)
            _batches.RemoveFirst();
        while (_batches.First is { } next)
        {
            await SendAsync(next.Value, cancellation);
            _batches.RemoveFirst();
        }
    }

    public void Dispose() => _client.Dispose();

    private async Task SendAsync(string batch, CancellationToken cancellation)
    {
        try
        {
            using var content = new ByteArrayContent(Compress(batch)) { Headers = { ContentEncoding = { "gzip" } } };
            using var answer = await _client.PostAsync(_address, content, cancellation);
            if (answer.IsSuccessStatusCode)
                return;
            var says = await answer.Content.ReadAsStringAsync(cancellation);
            // It will never take these lines. They must not hold up the next ones.
            if (answer.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.UnprocessableEntity)
                _batches.RemoveFirst();
            throw new CommandException($"InfluxDB at {_address.Authority} answered {(int)answer.StatusCode} ({says[..Math.Min(says.Length, 200)].Trim()}){HelpFor(answer.StatusCode)}");
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new CommandException($"cannot connect to InfluxDB at {_address.Authority} ({e.Message})");
        }
    }

    private static string HelpFor(HttpStatusCode status) => status switch
    {
        HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => "; put its token, or USER:PASSWORD, into INFLUX_TOKEN or --token-file",
        HttpStatusCode.NotFound => "; create the database or bucket first",
        _ => "",
    };

    private static byte[] Compress(string text)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(Encoding.UTF8.GetBytes(text));
        return compressed.ToArray();
    }
}
