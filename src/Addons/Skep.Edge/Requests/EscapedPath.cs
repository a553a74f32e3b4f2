using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Skep.Edge.Requests;

/// <summary>The path of a request with the escapes of addresses. The server takes them away, but leaves %2F, which means something else than / to npm, GitLab and others.</summary>
internal static class EscapedPath
{
    public static string Of(HttpRequest request)
    {
        if (!request.Path.Value!.Contains('%', StringComparison.Ordinal))
            return request.Path.ToUriComponent();
        var escaped = new PathString(request.Path.Value.Replace("%", "%25", StringComparison.Ordinal)).ToUriComponent();
        var hasEscapedEscape = request.HttpContext.Features.Get<IHttpRequestFeature>()!.RawTarget.Contains("%252F", StringComparison.OrdinalIgnoreCase);
        return hasEscapedEscape ? escaped : escaped.Replace("%252F", "%2F", StringComparison.OrdinalIgnoreCase);
    }
}
