using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.ResponseCompression;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Chooses the responses to compress by a route's settings, in place of ASP.NET's short list of types.</summary>
internal sealed class ResponseCompressor(IResponseCompressionProvider encodings, Compression settings) : IResponseCompressionProvider
{
    private static readonly string[] s_compressed =
    [
        "application/grpc", "application/gzip", "application/zip", "application/zstd", "audio/", "video/", "font/woff",
        "image/avif", "image/gif", "image/jpeg", "image/png", "image/webp",
    ];

    public Task RunAsync(HttpContext http, RequestDelegate next)
    {
        if (GetCompressionProvider(http) is null)
            return next(http);
        // Another response for this URL may be compressed.
        http.Response.OnStarting(() =>
        {
            if (!http.Response.Headers.Vary.ToString().Contains("Accept-Encoding", StringComparison.OrdinalIgnoreCase))
                http.Response.Headers.Append("Vary", "Accept-Encoding");
            return Task.CompletedTask;
        });
        return new ResponseCompressionMiddleware(next, this).Invoke(http);
    }

    public bool CheckRequestAcceptsCompression(HttpContext context) => encodings.CheckRequestAcceptsCompression(context);

    public ICompressionProvider? GetCompressionProvider(HttpContext context) => encodings.GetCompressionProvider(context);

    public bool ShouldCompressResponse(HttpContext context)
    {
        var response = context.Response;
        if (response.Headers.ContentEncoding.Count > 0 || response.Headers.ContentRange.Count > 0 || response.ContentLength < settings.MinBytes
            || response.StatusCode is 101 or 204 or 205 or 304 || HttpMethods.IsHead(context.Request.Method))
            return false;
        var type = (response.ContentType ?? "").Split(';')[0].Trim();
        return settings.Included.Count > 0
            ? settings.Included.Contains(type, StringComparer.OrdinalIgnoreCase)
            : !settings.Excluded.Contains(type, StringComparer.OrdinalIgnoreCase)
                && !Array.Exists(s_compressed, start => type.StartsWith(start, StringComparison.OrdinalIgnoreCase));
    }
}
