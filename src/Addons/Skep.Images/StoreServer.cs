using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Skep.Web;

namespace Skep.Images;

/// <summary>Serves a store: for engines, which pull, it is a registry. Whoever pushes does it as the registry's protocol says it too, each blob with one request.</summary>
public sealed class StoreServer : IAsyncDisposable
{
    public const string CopiesHeader = Docker.BuiltInRegistry.CopiesHeader;

    /// <summary>The environment variable whose value <see cref="FromCopy"/> sets <see cref="StartsFromCopy"/>.</summary>
    public const string StartVariable = "SKEP_REGISTRY_START";

    public const string FromCopy = "from-copy";

    private const int MostConnections = 300;
    internal const long LargestBlob = 50L << 30;

    private readonly StoreKey _key;
    private readonly StoreFiles _files;
    private readonly StorePeers _peers;
    private readonly RepositoryIndex _index;
    private readonly WebApplication _app;

    /// <param name="folder">Where the images are kept.</param>
    /// <param name="peers">Gives the addresses of the cluster's other stores.</param>
    public StoreServer(string folder, StoreKey key, int port, Func<CancellationToken, Task<IReadOnlyList<Uri>>> peers)
    {
        _key = key;
        _files = new StoreFiles(folder);
        _peers = new StorePeers(peers, key, _files);
        _index = new RepositoryIndex(_files);
        _app = WebServer.CreateBuilder(TimeSpan.FromSeconds(1), kestrel =>
        {
            kestrel.Limits.MaxConcurrentConnections = MostConnections;
            kestrel.Limits.MaxRequestBodySize = Manifest.MostBytes;
            kestrel.ListenAnyIP(port, listen => listen.Protocols = HttpProtocols.Http1);
        }).Build();
        _app.Run(AnswerAsync);
    }

    /// <summary>Whether it listens only when it has caught up with the other replicas, and never with a new, empty folder.</summary>
    public bool StartsFromCopy { get; init; }

    /// <summary>Serves, and copies what others have, until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (StartsFromCopy)
            await _peers.CatchUpAsync(cancellation);
        _files.MarkComplete();
        await _app.StartAsync(cancellation);
        await _peers.RunAsync(swept: _index.Trim, cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        _peers.Dispose();
    }

    private async Task AnswerAsync(HttpContext http)
    {
        var (request, response) = (http.Request, http.Response);
        var access = _key.AccessOf(request.Headers.Authorization);
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        if (access == StoreAccess.None || (access == StoreAccess.Read && !(isRead && request.Path.StartsWithSegments("/v2"))))
        {
            response.StatusCode = StatusCodes.Status401Unauthorized;
            response.Headers.WWWAuthenticate = StoreKey.Challenge;
            return;
        }
        try
        {
            await AnswerAsync(http, isRead, http.RequestAborted);
        }
        catch (Exception e) when (http.RequestAborted.IsCancellationRequested && e is OperationCanceledException or IOException)
        {
            // The caller has gone.
        }
        catch (Exception e) when (e is IOException or InvalidDataException or JsonException && !response.HasStarted)
        {
            await RefuseAsync(response, e is InvalidDataException ? StatusCodes.Status400BadRequest : StatusCodes.Status507InsufficientStorage, "UNKNOWN", e.Message);
        }
    }

    private async Task AnswerAsync(HttpContext http, bool isRead, CancellationToken cancellation)
    {
        var (request, response) = (http.Request, http.Response);
        var path = request.Path.Value!.Trim('/').Split('/');
        switch (path)
        {
            case ["v2"] when isRead:
                await WriteAsync(response, "application/json", "{}"u8.ToArray(), request);
                return;
            case ["images"] when isRead:
                await WriteAsync(response, "application/json", JsonSerializer.SerializeToUtf8Bytes(_files.Records, StoreJson.Default.IReadOnlyListImageRecord), request);
                return;
            case ["copies"] when isRead:
                var copies = await _peers.ListCopiesAsync(cancellation);
                await response.WriteAsJsonAsync(copies, StoreJson.Default.IReadOnlyListReplicaImages, cancellationToken: cancellation);
                return;
            case ["copy"] when HttpMethods.IsPost(request.Method):
                await _peers.CopyMissingAsync(cancellation);
                if (!request.Headers.ContainsKey(StorePeers.Header))
                    await _peers.SpreadAsync(cancellation);
                return;
            case ["v2", .. var name, "blobs", "uploads"] when HttpMethods.IsPost(request.Method) && IsName(name) && request.Query["digest"].ToString() is var digest && Manifest.IsDigest(digest):
                http.Features.Get<IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize = LargestBlob;
                await _files.SaveAsync(digest, request.Body, isPacked: request.Headers.ContentEncoding == "gzip", cancellation);
                if (ScopeOf(request) is { } scope)
                    _index.NoteUpload(scope, digest);
                response.StatusCode = StatusCodes.Status201Created;
                return;
            case ["v2", .. var name, "blobs", var digest] when isRead && IsName(name) && Manifest.IsDigest(digest):
                await SendBlobAsync(http, string.Join('/', name), digest, cancellation);
                return;
            case ["v2", .. var name, "manifests", var wanted] when isRead && IsName(name):
                await SendManifestAsync(http, string.Join('/', name), wanted, cancellation);
                return;
            case ["v2", .. var name, "manifests", var tag] when HttpMethods.IsPut(request.Method) && IsName(name) && ImageRecord.IsTag(tag):
                await TakeManifestAsync(http, string.Join('/', name), tag, cancellation);
                return;
            case ["v2", .. var name, "manifests", var tag] when HttpMethods.IsDelete(request.Method) && _files.Find(string.Join('/', name), tag) is { } record:
                _files.Keep(record with { Digest = null, Changed = DateTimeOffset.UtcNow });
                _files.Sweep();
                await _peers.SpreadAsync(cancellation);
                response.StatusCode = StatusCodes.Status202Accepted;
                return;
            default:
                await RefuseAsync(response, StatusCodes.Status404NotFound, "NAME_UNKNOWN", "repository not found");
                return;
        }

        static bool IsName(string[] name) => ImageRecord.IsName(string.Join('/', name));
    }

    private async Task SendManifestAsync(HttpContext http, string name, string wanted, CancellationToken cancellation)
    {
        string? Find() => !Manifest.IsDigest(wanted) ? _files.Find(name, wanted)?.Digest : _index.HasManifest(name, wanted) ? wanted : null;
        if (Find() is null && !IsPeer(http.Request))
            await _peers.CopyMissingAsync(cancellation);
        if (Find() is not { } digest || await FindBlobAsync(http.Request, digest, cancellation) is null
            || _files.FindManifest(digest) is not { } manifest)
        {
            await RefuseAsync(http.Response, StatusCodes.Status404NotFound, "MANIFEST_UNKNOWN",
                $"there is no image {name}{(ImageRecord.IsTag(wanted) ? ':' : '@')}{wanted}");
            return;
        }
        http.Response.Headers["Docker-Content-Digest"] = manifest.Digest;
        await WriteAsync(http.Response, manifest.Type, manifest.Content, http.Request);
    }

    private static string? ScopeOf(HttpRequest request) => request.Headers[Docker.BuiltInRegistry.ScopeHeader];

    private static bool IsPeer(HttpRequest request) => request.Headers.ContainsKey(StorePeers.Header);

    private async Task<StoredBlob?> FindBlobAsync(HttpRequest request, string digest, CancellationToken cancellation) =>
        _files.Find(digest) ?? (IsPeer(request) ? null : await _peers.FetchAsync(digest, cancellation));

    /// <summary>Admins and replicas share all blobs. A limited user has those of its repositories, and an engine those of one.</summary>
    private async Task<bool> MayUseAsync(HttpRequest request, string name, string digest, CancellationToken cancellation)
    {
        if (ScopeOf(request) is { } scope)
            return _index.IsInScope(scope, digest) || (!IsPeer(request) && await _peers.IsInScopeAsync(scope, digest, cancellation));
        if (_key.AccessOf(request.Headers.Authorization) == StoreAccess.Write || _index.HasBlob(name, digest))
            return true;
        await _peers.CopyMissingAsync(cancellation);
        return _index.HasBlob(name, digest);
    }

    /// <returns>A part of the image, or of an index's images, that is not here for this sender; null if all are.</returns>
    private async Task<string?> FindMissingAsync(HttpRequest request, string name, Manifest root, CancellationToken cancellation)
    {
        var images = new HashSet<string>();
        for (var unread = new Stack<Manifest>([root]); unread.TryPop(out var manifest);)
        {
            foreach (var part in manifest.Needs)
            {
                if (!Manifest.IsDigest(part) || !await MayUseAsync(request, name, part, cancellation)
                    || await FindBlobAsync(request, part, cancellation) is null)
                    return part;
                if (manifest.IsIndex && images.Add(part) && _files.FindManifest(part) is { } image)
                    unread.Push(image);
            }
        }
        return null;
    }

    private async Task SendBlobAsync(HttpContext http, string name, string digest, CancellationToken cancellation)
    {
        var (request, response) = (http.Request, http.Response);
        if (!await MayUseAsync(request, name, digest, cancellation) || await FindBlobAsync(request, digest, cancellation) is not { } blob)
        {
            await RefuseAsync(response, StatusCodes.Status404NotFound, "BLOB_UNKNOWN", $"there is no {digest}");
            return;
        }
        StoreFiles.Touch(blob);
        response.ContentType = "application/octet-stream";
        response.Headers["Docker-Content-Digest"] = digest;
        if (HttpMethods.IsHead(request.Method))
            return;
        if (!blob.IsPacked)
        {
            await SendFileAsync(http, blob.File, cancellation);
        }
        else if (RangeStart(request) is > 0 and var from)
        {
            await SendUnpackedRestAsync(response, blob, from, cancellation);
        }
        else if (request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.Ordinal))
        {
            response.Headers.ContentEncoding = "gzip";
            response.ContentLength = new FileInfo(blob.File).Length;
            await response.SendFileAsync(blob.File, cancellation);
        }
        else
        {
            await using var content = blob.Open();
            await content.CopyToAsync(response.Body, cancellation);
        }
    }

    /// <summary>Engines ask for the rest of what they have a part of.</summary>
    private static async Task SendFileAsync(HttpContext http, string file, CancellationToken cancellation)
    {
        var (response, size) = (http.Response, new FileInfo(file).Length);
        var from = BeginRange(response, RangeStart(http.Request), size);
        await response.SendFileAsync(file, from, size - from, cancellation);
    }

    /// <summary>The offset of a range counts unpacked bytes, whose number is known only after unpacking them.</summary>
    private static async Task SendUnpackedRestAsync(HttpResponse response, StoredBlob blob, long from, CancellationToken cancellation)
    {
        long size;
        await using (var whole = blob.Open())
            size = await SkipAsync(whole, long.MaxValue, cancellation);
        await using var content = blob.Open();
        await SkipAsync(content, BeginRange(response, from, size), cancellation);
        await content.CopyToAsync(response.Body, cancellation);
    }

    /// <returns>How many bytes there were.</returns>
    private static async Task<long> SkipAsync(Stream content, long count, CancellationToken cancellation)
    {
        var (buffer, left) = (new byte[64 << 10], count);
        while (left > 0 && await content.ReadAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, left)), cancellation) is > 0 and var read)
            left -= read;
        return count - left;
    }

    private static long RangeStart(HttpRequest request) => request.GetTypedHeaders().Range?.Ranges.FirstOrDefault()?.From ?? 0;

    /// <returns>The offset at which the body begins.</returns>
    private static long BeginRange(HttpResponse response, long from, long size)
    {
        from = from < size ? from : 0;
        if (from > 0)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = string.Create(CultureInfo.InvariantCulture, $"bytes {from}-{size - 1}/{size}");
        }
        response.ContentLength = size - from;
        return from;
    }

    /// <summary>An image counts as pushed when another store has it too, if there is one.</summary>
    private async Task TakeManifestAsync(HttpContext http, string name, string tag, CancellationToken cancellation)
    {
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body, cancellation);
        var manifest = new Manifest(body.ToArray());
        if (await FindMissingAsync(http.Request, name, manifest, cancellation) is { } part)
        {
            await RefuseAsync(http.Response, StatusCodes.Status404NotFound, "MANIFEST_BLOB_UNKNOWN",
                $"{part} has not been uploaded yet");
            return;
        }
        body.Position = 0;
        await _files.SaveAsync(manifest.Digest, body, isPacked: false, cancellation);
        // Services may still need what had this tag before.
        if (_files.Find(name, tag) is { Digest: { } former } old && former != manifest.Digest)
            _files.Keep(old with { Tag = former["sha256:".Length..][..12], Changed = DateTimeOffset.UtcNow, IsDeployed = true });
        var size = manifest.IsIndex ? manifest.Needs.Sum(image => _files.FindManifest(image)?.Size ?? 0) : manifest.Size;
        _files.Keep(new ImageRecord(name, tag, manifest.Digest, size, DateTimeOffset.UtcNow, http.Request.Query.ContainsKey("deployed")));
        var (done, asked) = await _peers.SpreadAsync(cancellation);
        if (done == 0 && asked > 0)
        {
            await RefuseAsync(http.Response, StatusCodes.Status503ServiceUnavailable, "UNAVAILABLE",
                "no other registry replica could store a copy, so the image is not safe yet. Push it again");
            return;
        }
        http.Response.Headers[CopiesHeader] = string.Create(CultureInfo.InvariantCulture, $"{done + 1}/{asked + 1}");
        http.Response.Headers["Docker-Content-Digest"] = manifest.Digest;
        http.Response.StatusCode = StatusCodes.Status201Created;
    }

    private static async Task WriteAsync(HttpResponse response, string type, byte[] content, HttpRequest request)
    {
        response.ContentType = type;
        response.ContentLength = content.Length;
        if (HttpMethods.IsGet(request.Method))
            await response.Body.WriteAsync(content);
    }

    /// <summary>Engines show the message to users.</summary>
    private static async Task RefuseAsync(HttpResponse response, int status, string code, string message)
    {
        response.StatusCode = status;
        response.ContentType = "application/json";
        await response.WriteAsync(new System.Text.Json.Nodes.JsonObject { ["errors"] = new System.Text.Json.Nodes.JsonArray(new System.Text.Json.Nodes.JsonObject { ["code"] = code, ["message"] = message }) }.ToJsonString());
    }
}
