using Microsoft.AspNetCore.Http;

namespace Skep.Edge.Requests;

/// <summary>The edge's own responses.</summary>
internal static class PlainResponse
{
    public const string NoRoute = "No route matches this request.\n";

    public static Task SendAsync(this HttpResponse response, int status, string text)
    {
        response.StatusCode = status;
        if (text.Length == 0)
            return Task.CompletedTask;
        response.ContentType = "text/plain; charset=utf-8";
        return response.WriteAsync(text);
    }
}
