using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using System.Text.Json.Nodes;

namespace Skep.Images;

/// <summary>What a push did.</summary>
/// <param name="Sent">The bytes that travelled.</param>
/// <param name="Size">The bytes of the image.</param>
/// <param name="Copies">How many stores have it, of how many: 2/3.</param>
public sealed record PushResult(string Digest, long Sent, long Size, string Copies);

/// <summary>Looks into a cluster's image store, and changes it.</summary>
/// <remarks>With a <see cref="Cluster"/>, each call is repeated as a whole if its manager is lost. Blobs that have arrived stay.</remarks>
public sealed class StoreClient : IDisposable
{
    private const int UploadsAtOnce = 2;

    private readonly HttpClient _client;

    /// <summary>The blobs that are on their way. Concurrent pushes share them.</summary>
    private readonly ConcurrentDictionary<string, Lazy<Task>> _uploads = new();
    private long _sentBytes;

    /// <param name="open">Opens a connection to the store.</param>
    public StoreClient(StoreKey key, Func<CancellationToken, ValueTask<Stream>> open)
        : this(new SocketsHttpHandler
        {
            ConnectCallback = (_, cancellation) => open(cancellation),
            // One connection leads to one store, which has then got all parts.
            MaxConnectionsPerServer = 1,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        }) => _client.DefaultRequestHeaders.Authorization = key.Writer;

    internal StoreClient(HttpMessageHandler handler) => _client = new(handler) { BaseAddress = new Uri("http://store"), Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>The connection whose manager leads to the store; null if no call is repeated.</summary>
    internal DockerApi? Cluster { get; init; }

    /// <summary>What all its pushes have uploaded.</summary>
    public long SentBytes => _sentBytes;

    /// <summary>All images, the newest first.</summary>
    public async Task<IReadOnlyList<ImageRecord>> ListAsync(CancellationToken cancellation) =>
        [.. (await RetryAsync(RecordsAsync, cancellation)).Where(record => record.Digest is not null)
            .OrderByDescending(record => record.Changed)];

    /// <summary>Sends what the store lacks of an image.</summary>
    /// <param name="isDeployed">Whether it goes when no service needs it.</param>
    /// <param name="progress">Is told how many bytes have been sent.</param>
    public Task<PushResult> PushAsync(ImageArchive archive, string name, string tag, bool isDeployed, IProgress<long>? progress, CancellationToken cancellation) =>
        RetryAsync(stop => PushAsync(archive, archive.Root, archive.Images, name, tag, isDeployed, progress, stop), cancellation);

    /// <summary>Gives a deployed image another tag.</summary>
    public async Task TagAsync(ImageRecord image, string tag, CancellationToken cancellation) =>
        await TagAsync(image.Name, tag, new Manifest(await ReadAsync(image.Name, $"manifests/{image.Tag}", cancellation)), cancellation);

    /// <summary>The architectures that the index under a tag has; none if there is no such index.</summary>
    public async Task<IReadOnlyList<string>> ArchitecturesAsync(string name, string tag, CancellationToken cancellation) =>
        [.. (await IndexAsync(name, tag, cancellation)).Select(ArchitectureOf)];

    /// <summary>
    /// Adds an image to the index under a tag, and keeps the other architectures. A lone image gets an index too:
    /// without one, an engine of another architecture would pull it, and replace the image that it has.
    /// </summary>
    public async Task AddArchitectureAsync(ImageArchive archive, string name, string tag, string architecture, CancellationToken cancellation)
    {
        var others = (await IndexAsync(name, tag, cancellation)).Where(image => ArchitectureOf(image) != architecture);
        var added = archive.Root.Describe(new JsonObject { ["os"] = "linux", ["architecture"] = architecture });
        var index = Manifest.IndexOf([.. others.Select(image => image.DeepClone()), added]);
        await RetryAsync(
            stop => PushAsync(archive, index, [archive.Root], name, tag, isDeployed: true, progress: null, stop), cancellation);
    }

    private static string ArchitectureOf(JsonObject image) => image["platform"]?["architecture"]?.GetValue<string>() ?? "";

    private Task<IEnumerable<JsonObject>> IndexAsync(string name, string tag, CancellationToken cancellation) =>
        RetryAsync<IEnumerable<JsonObject>>(async stop =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"/v2/{name}/manifests/{tag}");
            using var answer = await CallAsync(() => _client.SendAsync(request, stop));
            return answer.IsSuccessStatusCode ? new Manifest(await answer.Content.ReadAsByteArrayAsync(stop)).Images : [];
        }, cancellation);

    private async Task<IReadOnlyList<ImageRecord>> RecordsAsync(CancellationToken cancellation) =>
        (await CallAsync(() => _client.GetFromJsonAsync("/images", StoreJson.Default.IReadOnlyListImageRecord, cancellation)))!;

    private Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        var attempts = 0;
        return Cluster is null ? work(cancellation) : ManagerWatch.RetryAsync(Cluster, async stop =>
        {
            try
            {
                attempts++;
                return await work(stop);
            }
            catch (DockerException e) when (e.Status == 502 && attempts > 1)
            {
                // The routing mesh still sends requests to the replica on the lost manager's node.
                throw new DockerConnectionException(e.Message, isRefused: false);
            }
        }, cancellation);
    }

    private Task<byte[]> ExchangeAsync(HttpMethod method, string path, byte[]? body, CancellationToken cancellation) =>
        RetryAsync(stop => ExchangeOnceAsync(method, path, body, stop), cancellation);

    private async Task<byte[]> ExchangeOnceAsync(HttpMethod method, string path, byte[]? body, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : new ByteArrayContent(body) };
        using var answer = await AskAsync(request, cancellation);
        return await answer.Content.ReadAsByteArrayAsync(cancellation);
    }

    /// <param name="root">What the tag names.</param>
    /// <param name="images">The manifests that an index needs.</param>
    private async Task<PushResult> PushAsync(
        ImageArchive archive, Manifest root, IReadOnlyList<Manifest> images, string name, string tag, bool isDeployed,
        IProgress<long>? progress, CancellationToken cancellation)
    {
        long sent = 0;
        await Stacks.Concurrently.ForEachAsync(archive.Parts, UploadsAtOnce, (part, _) =>
            _uploads.GetOrAdd(part.Digest, new Lazy<Task>(() => SendMissingAsync(part))).Value, cancellation);
        foreach (var image in images)
            await SendAsync(image.Digest, new MemoryStream(image.Content), packs: false);
        using var manifest = new HttpRequestMessage(HttpMethod.Put, $"/v2/{name}/manifests/{tag}{(isDeployed ? "?deployed" : "")}") { Content = new ByteArrayContent(root.Content) };
        using var answer = await AskAsync(manifest, cancellation);
        return new PushResult(root.Digest, sent, archive.Parts.Sum(part => part.Size), answer.Headers.TryGetValues(StoreServer.CopiesHeader, out var copies) ? copies.First() : "1/1");

        async Task SendMissingAsync(ImagePart part)
        {
            try
            {
                if (await HasAsync(name, part.Digest, cancellation))
                    return;
                // A layer that was left out is lost only if the registry has answered, and not the engine of a stopped manager.
                if (part.From < 0)
                    await RecordsAsync(cancellation);
                await SendAsync(part.Digest, archive.Open(part), IsWorthPacking(archive.Open(part)));
            }
            finally
            {
                _uploads.TryRemove(part.Digest, out _);
            }
        }

        async Task SendAsync(string digest, Stream content, bool packs)
        {
            await using var body = new PartContent(content, packs, bytes =>
            {
                Interlocked.Add(ref _sentBytes, bytes);
                var total = Interlocked.Add(ref sent, bytes);
                progress?.Report(total);
            });
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/v2/{name}/blobs/uploads/?digest={digest}") { Content = body };
            using var done = await AskAsync(request, cancellation);
        }
    }

    /// <param name="path">manifests/TAG or blobs/DIGEST.</param>
    internal Task<byte[]> ReadAsync(string name, string path, CancellationToken cancellation) =>
        ExchangeAsync(HttpMethod.Get, $"/v2/{name}/{path}", body: null, cancellation);

    /// <summary>Reads a blob of any size.</summary>
    internal async Task ReadBlobAsync(string name, string digest, Func<Stream, Task> read, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v2/{name}/blobs/{digest}");
        using var answer = await AskAsync(request, cancellation, HttpCompletionOption.ResponseHeadersRead);
        await read(await answer.Content.ReadAsStreamAsync(cancellation));
    }

    internal Task PutBlobAsync(string name, byte[] content, CancellationToken cancellation) =>
        ExchangeAsync(HttpMethod.Post, $"/v2/{name}/blobs/uploads/?digest={Manifest.DigestOf(content)}", content, cancellation);

    /// <summary>Names an image whose blobs are there. It goes when no service needs it.</summary>
    internal Task TagAsync(string name, string tag, Manifest manifest, CancellationToken cancellation) =>
        ExchangeAsync(HttpMethod.Put, $"/v2/{name}/manifests/{tag}?deployed", manifest.Content, cancellation);

    public Task RemoveAsync(ImageRecord image, CancellationToken cancellation)
    {
        var attempts = 0;
        return RetryAsync(async stop =>
        {
            // The attempt whose answer was lost may have removed it.
            if (attempts++ > 0 && !(await RecordsAsync(stop)).Any(IsPresent))
                return [];
            return await ExchangeOnceAsync(HttpMethod.Delete, $"/v2/{image.Name}/manifests/{image.Tag}", body: null, stop);
        }, cancellation);

        bool IsPresent(ImageRecord record) => (record.Name, record.Tag, record.Digest) == (image.Name, image.Tag, image.Digest);
    }

    /// <summary>Makes the replicas copy what they lack now, and not within the next minute.</summary>
    public Task SynchronizeAsync(CancellationToken cancellation) => ExchangeAsync(HttpMethod.Post, "/copy", body: null, cancellation);

    public void Dispose() => _client.Dispose();

    /// <summary>Whether the content gets smaller, by its beginning. Layers may be packed already, or have files that are.</summary>
    private static bool IsWorthPacking(Stream content)
    {
        using (content)
        {
            var beginning = new byte[256 << 10];
            beginning = beginning[..content.ReadAtLeast(beginning, beginning.Length, throwOnEndOfStream: false)];
            using var packed = new MemoryStream();
            using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
                gzip.Write(beginning);
            return packed.Length < beginning.Length * 9 / 10;
        }
    }

    private async Task<bool> HasAsync(string name, string digest, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, $"/v2/{name}/blobs/{digest}");
        using var answer = await CallAsync(() => _client.SendAsync(request, cancellation));
        return answer.StatusCode == HttpStatusCode.OK;
    }

    /// <exception cref="CommandException">The store does not answer, or refuses. The message says why.</exception>
    private async Task<HttpResponseMessage> AskAsync(
        HttpRequestMessage request, CancellationToken cancellation, HttpCompletionOption completion = HttpCompletionOption.ResponseContentRead)
    {
        var answer = await CallAsync(() => _client.SendAsync(request, completion, cancellation));
        if (answer.IsSuccessStatusCode)
            return answer;
        using (answer)
            throw new CommandException(
                $"the built-in registry rejected the request: {await answer.Content.ReadAsStringAsync(cancellation)}");
    }

    private static async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (HttpRequestException e)
        {
            for (Exception? cause = e; cause is not null; cause = cause.InnerException)
            {
                if (cause is CommandException known)
                    throw known;
            }
            throw new CommandException(
                $"cannot reach the built-in registry ({e.InnerException?.Message ?? e.Message}). See: docker service "
                + $"ps --no-trunc {StoreService.FullName}");
        }
    }
}

/// <summary>A part of an image on its way.</summary>
internal sealed class PartContent : HttpContent, IAsyncDisposable
{
    private readonly Stream _content;
    private readonly bool _packs;
    private readonly Action<long> _sent;

    public PartContent(Stream content, bool packs, Action<long> sent)
    {
        (_content, _packs, _sent) = (content, packs, sent);
        if (packs)
            Headers.ContentEncoding.Add("gzip");
    }

    public ValueTask DisposeAsync() => _content.DisposeAsync();

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
    {
        await using var counted = new CountedStream(stream, _sent);
        if (!_packs)
        {
            await _content.CopyToAsync(counted);
            return;
        }
        await using var gzip = new GZipStream(counted, CompressionLevel.Fastest, leaveOpen: true);
        await _content.CopyToAsync(gzip);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = _packs ? 0 : _content.Length;
        return !_packs;
    }
}
