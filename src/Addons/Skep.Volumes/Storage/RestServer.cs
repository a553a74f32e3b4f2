using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Skep.Volumes.Files;
using Skep.Web;

namespace Skep.Volumes.Storage;

/// <summary>Keeps repositories for restic, by version 2 of its REST protocol. Each opens with its own password, and lies on the disk as restic itself would write it.</summary>
[SupportedOSPlatform("linux")]
public sealed partial class RestServer : IAsyncDisposable
{
    private const int MostConnections = 100;
    private const long LargestFile = 1L << 30;

    private readonly string _folder;
    private readonly string _key;
    private readonly WebApplication _app;

    /// <param name="key">See <see cref="Passwords"/>.</param>
    public RestServer(string folder, string key, int port)
    {
        (_folder, _key) = (folder, key);
        _app = WebServer.CreateBuilder(TimeSpan.FromSeconds(1), kestrel =>
        {
            (kestrel.Limits.MaxConcurrentConnections, kestrel.Limits.MaxRequestBodySize) = (MostConnections, LargestFile);
            kestrel.ListenAnyIP(port);
        }).Build();
        _app.Run(async http => await (await AnswerAsync(http.Request)).ExecuteAsync(http));
    }

    /// <summary>Files wait here until they are whole. No volume has such a name.</summary>
    private string Arriving => $"{_folder}/.arriving";

    public Task StartAsync(CancellationToken cancellation)
    {
        Disk.Remove(Arriving);
        Directory.CreateDirectory(Arriving);
        return _app.StartAsync(cancellation);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task<IResult> AnswerAsync(HttpRequest request)
    {
        var parts = Address().Match(request.Path.Value ?? "");
        var (volume, kind, name) = (parts.Groups["volume"].Value, parts.Groups["kind"].Value, parts.Groups["name"].Value);
        var expected = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"skep:{Passwords.Of(_key, volume)}"))}";
        if (!parts.Success || !CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(expected), Encoding.UTF8.GetBytes($"{request.Headers.Authorization}")))
            return Results.Unauthorized();
        var path = Path.Join(_folder, volume, kind, kind == "data" && name.Length > 0 ? $"{name[..2]}/{name}" : name);
        switch (request.Method, name)
        {
            case ("POST", ""):
                // Folders come with their first file.
                return Results.Ok();
            case ("GET", ""):
                var files = Directory.Exists(path) ? new DirectoryInfo(path).EnumerateFiles("*", SearchOption.AllDirectories) : [];
                request.HttpContext.Response.ContentType = "application/vnd.x.restic.rest.v2";
                await request.HttpContext.Response.WriteAsync(new JsonArray([.. files.Select(file => (JsonNode)new JsonObject { ["name"] = file.Name, ["size"] = file.Length })]).ToJsonString());
                return Results.Empty;
            case ("POST", _):
                return await TakeAsync(request, path);
            case ("GET" or "HEAD", _) when File.Exists(path):
                return Results.File(path, enableRangeProcessing: true);
            case ("DELETE", _) when File.Exists(path):
                File.Delete(path);
                return Results.Ok();
            default:
                return Results.NotFound();
        }
    }

    /// <summary>What is acknowledged is on the disk.</summary>
    private async Task<IResult> TakeAsync(HttpRequest request, string path)
    {
        var (part, folder) = ($"{Arriving}/{Guid.NewGuid()}", Path.GetDirectoryName(path)!);
        try
        {
            await using (var file = File.Create(part))
            {
                await request.Body.CopyToAsync(file);
                file.Flush(flushToDisk: true);
            }
            Directory.CreateDirectory(folder);
            File.Move(part, path, overwrite: true);
            Disk.FlushOne(folder);
            return Results.Ok();
        }
        catch (IOException)
        {
            return Results.StatusCode(StatusCodes.Status507InsufficientStorage);
        }
        finally
        {
            File.Delete(part);
        }
    }

    [GeneratedRegex(@"^/(?<volume>[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254})/((?<name>config)|(?<kind>data|index|keys|locks|snapshots)/(?<name>[0-9a-f]{64})?)?\z")]
    private static partial Regex Address();
}
