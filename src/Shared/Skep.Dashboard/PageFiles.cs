using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Skep.Dashboard;

/// <summary>The files of the page, which are part of the program.</summary>
internal static class PageFiles
{
    private const string Folder = "page/";

    private static readonly Dictionary<string, PageFile> All = typeof(PageFiles).Assembly.GetManifestResourceNames()
        .Where(name => name.StartsWith(Folder, StringComparison.Ordinal)).ToDictionary(name => "/" + name[Folder.Length..], Read, StringComparer.Ordinal);

    public static PageFile Index => All["/index.html"];

    public static PageFile Refused => All["/refused.html"];

    public static PageFile? Find(string path) => All.GetValueOrDefault(path);

    private static PageFile Read(string name)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream(name)!;
        var content = new byte[stream.Length];
        stream.ReadExactly(content);
        var type = Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".svg" => "image/svg+xml",
            var other => throw new InvalidOperationException($"the page has a file of unknown type {other}"),
        };
        return PageFile.Of(content, type);
    }
}

/// <param name="Tag">Changes with the content, so that browsers load it only once.</param>
internal sealed record PageFile(byte[] Content, string Type, string Tag)
{
    public static PageFile Of(byte[] content, string type) => new(content, type, $"\"{Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 12))}\"");

    public async Task SendAsync(HttpContext http, int status = StatusCodes.Status200OK)
    {
        http.Response.Headers.ETag = Tag;
        http.Response.Headers.CacheControl = "no-cache"; // kept, but asked for each time
        if (status == StatusCodes.Status200OK && http.Request.Headers.IfNoneMatch == Tag)
        {
            http.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        http.Response.StatusCode = status;
        http.Response.ContentType = Type;
        http.Response.ContentLength = Content.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
            await http.Response.Body.WriteAsync(Content, http.RequestAborted);
    }
}
