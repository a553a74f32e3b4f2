using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Skep.Stacks;
using Skep.Web;

namespace Skep.Images.Export;

/// <summary>
/// A registry on the building engine's loopback address, which turns pushes into a tar stream. It claims to have the
/// layers that the cluster has, so the engine skips them, which docker save cannot.
/// </summary>
public sealed class PushReceiver
{
    private const string Repository = ExportTags.Repository;

    /// <summary>The classic image store skips a small layer only if it has pushed it to the same address before.</summary>
    private const int PreferredPort = 9332;

    private readonly ConcurrentDictionary<string, long> _sizes = new();
    private readonly ConcurrentDictionary<string, FileStream> _uploads = new();
    private readonly AsyncLock _writing = new();
    private readonly TarWriter _archive;
    private readonly StoreKey _key;

    private PushReceiver(TarWriter archive, StoreKey key) => (_archive, _key) = (archive, key);

    /// <param name="input">
    /// This run's key in hex, a line "DIGEST SIZE" for each known layer, and an empty line. One more line ends the run.
    /// </param>
    /// <param name="output">Gets the port in five digits, and then the archive.</param>
    public static async Task RunAsync(TextReader input, Stream output, CancellationToken cancellation)
    {
        if (await input.ReadLineAsync(cancellation) is not [_, ..] key)
            return;
        await using var archive = new TarWriter(output, TarEntryFormat.Pax);
        var receiver = new PushReceiver(archive, new(Convert.FromHexString(key)));
        while ((await input.ReadLineAsync(cancellation))?.Split(' ') is [var digest, var size])
            receiver._sizes[digest] = long.Parse(size, CultureInfo.InvariantCulture);
        await using var server = await receiver.ListenAsync(PreferredPort, cancellation);
        await output.WriteAsync(Encoding.ASCII.GetBytes($"{new Uri(server.Urls.First()).Port:D5}"), cancellation);
        await output.FlushAsync(cancellation);
        await input.ReadLineAsync(cancellation);
        await server.StopAsync(cancellation);
    }

    private async Task<WebApplication> ListenAsync(int port, CancellationToken cancellation)
    {
        var server = WebServer.CreateBuilder(TimeSpan.Zero, kestrel =>
        {
            (kestrel.Limits.MaxRequestBodySize, kestrel.Limits.MinRequestBodyDataRate) = (StoreServer.LargestBlob, null);
            kestrel.Listen(IPAddress.Loopback, port);
        }).Build();
        server.Run(async http => http.Response.StatusCode = await AnswerAsync(http.Request, http.Response));
        try
        {
            await server.StartAsync(cancellation);
            return server;
        }
        catch (IOException) when (port != 0)
        {
            await server.DisposeAsync();
            return await ListenAsync(port: 0, cancellation);
        }
    }

    private async Task<int> AnswerAsync(HttpRequest request, HttpResponse response)
    {
        if (_key.AccessOf(request.Headers.Authorization) != StoreAccess.Write)
        {
            response.Headers.WWWAuthenticate = StoreKey.Challenge;
            return StatusCodes.Status401Unauthorized;
        }
        switch (request.Method, request.Path.Value!.Trim('/').Split('/'))
        {
            case ("GET", ["v2"]):
                return StatusCodes.Status200OK;
            case ("HEAD", ["v2", Repository, "blobs", var digest]) when _sizes.TryGetValue(digest, out var size):
                (response.ContentLength, response.Headers["Docker-Content-Digest"]) = (size, digest);
                return StatusCodes.Status200OK;
            case ("POST", ["v2", Repository, "blobs", "uploads"]):
                var created = Guid.NewGuid().ToString();
                _uploads[created] = LargeTemporaryFile.Create();
                return Accept(response, created);
            case ("PATCH", ["v2", Repository, "blobs", "uploads", var id]) when _uploads.TryGetValue(id, out var upload):
                await request.Body.CopyToAsync(upload);
                return Accept(response, id);
            case ("PUT", ["v2", Repository, "blobs", "uploads", var id]) when _uploads.TryRemove(id, out var upload):
                await using (upload)
                    return await FinishAsync(request, response, upload, tag: null);
            case ("PUT", ["v2", Repository, "manifests", var reference]):
                await using (var manifest = LargeTemporaryFile.Create())
                    return await FinishAsync(request, response, manifest, ImageRecord.IsTag(reference) ? reference : null);
            default:
                return StatusCodes.Status404NotFound;
        }
    }

    private int Accept(HttpResponse response, string id)
    {
        response.Headers.Location = $"/v2/{Repository}/blobs/uploads/{id}";
        response.Headers.Range = $"0-{Math.Max(0, _uploads[id].Length - 1)}";
        response.Headers["Docker-Upload-UUID"] = id;
        return StatusCodes.Status202Accepted;
    }

    private async Task<int> FinishAsync(HttpRequest request, HttpResponse response, FileStream content, string? tag)
    {
        await request.Body.CopyToAsync(content);
        content.Position = 0;
        var digest = $"sha256:{Convert.ToHexStringLower(await SHA256.HashDataAsync(content))}";
        if (_sizes.TryAdd(digest, content.Length))
            await WriteAsync(ImageArchive.NameOf(digest), content);
        if (tag is not null)
            await WriteAsync(ImageArchive.TagFolder + tag, content);
        response.Headers["Docker-Content-Digest"] = digest;
        return StatusCodes.Status201Created;
    }

    private Task WriteAsync(string name, FileStream content)
    {
        content.Position = 0;
        var entry = new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = content };
        return _writing.RunAsync(() => _archive.WriteEntryAsync(entry));
    }
}
