using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Skep.History;

namespace Skep.Dashboard;

/// <summary>Says who may come in: by the names that the server is asked by, by the token, and by the page that asks.</summary>
internal sealed class Door(DashboardOptions options)
{
    /// <summary>Only what the server itself sends is run, shown or asked, and no text ever becomes markup.</summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; manifest-src 'self'; form-action 'self'; "
        + "base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    /// <summary>Whoever guesses tokens waits for each answer.</summary>
    private static readonly TimeSpan WrongTokenPause = TimeSpan.FromSeconds(1);

    /// <summary>The cookie shows that its bearer knew the token, but does not tell it.</summary>
    private readonly string? _pass = options.Token is null ? null : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes("skep dashboard " + options.Token)));

    public static void AddHeaders(IHeaderDictionary headers)
    {
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-store";
    }

    /// <summary>Whether the server is asked by a name of its own.</summary>
    public bool IsOwnName(HostString host) =>
        !options.OnlyLocalNames || string.Equals(host.Host, "localhost", StringComparison.OrdinalIgnoreCase) || (IPAddress.TryParse(host.Host, out var address) && (IPAddress.IsLoopback(address) || address.Equals(options.Address.Address)));

    /// <summary>Whether the request comes from this page, or from the address bar. Pages of other servers, also of this machine, may not even ask.</summary>
    public static bool IsOwnPage(HttpRequest request)
    {
        var isReading = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        return request.Headers["Sec-Fetch-Site"].ToString() switch
        {
            "same-origin" => true,
            // Without TLS, browsers do not say so to other machines. But they name the origin of every request that may change something.
            "" or "none" => isReading || string.Equals(request.Headers.Origin, $"{request.Scheme}://{request.Host}", StringComparison.OrdinalIgnoreCase),
            _ => false,
        };
    }

    /// <summary>Who sends a request, by the certificate or the cookie; null for a stranger.</summary>
    public async Task<Asker?> AskerOfAsync(HttpContext http)
    {
        var pass = http.Request.Cookies[NameOf(http.Request)] ?? "";
        return _pass is not null && AreEqual(pass, _pass) ? Asker.Of(certificate: null, http.Connection.RemoteIpAddress) : await UserOfAsync(http, pass);
    }

    /// <summary>Takes a token, and gives a cookie for it that later requests show.</summary>
    public async Task<bool> EnterAsync(HttpContext http, string token)
    {
        // A person's own token is looked up with each request, so that it ends when it is revoked.
        var pass = options.Token is not null && AreEqual(token, options.Token) ? _pass : await UserOfAsync(http, token) is null ? null : token;
        if (pass is null)
        {
            await Task.Delay(WrongTokenPause, http.RequestAborted);
            return false;
        }
        // "Lax" lets people follow a link to the page. What other sites' pages ask for comes without it.
        var cookie = new SetCookieHeaderValue(NameOf(http.Request), pass) { Path = "/", HttpOnly = true, SameSite = Microsoft.Net.Http.Headers.SameSiteMode.Lax, Secure = http.Request.IsHttps };
        http.Response.Headers.Append(HeaderNames.SetCookie, cookie.ToString());
        return true;
    }

    private async Task<Asker?> UserOfAsync(HttpContext http, string token)
    {
        try
        {
            return (options.Admit is null ? null : await options.Admit(http, token)) switch
            {
                { Permit.Project.Length: > 0 } => null,
                { Standing: Standing.Confirmed } user => user,
                { Standing: Standing.Unconfirmed } user => user.AsViewer(),
                _ => null,
            };
        }
        catch (FormatException)
        {
            // A certificate with a role that there is not permits nothing.
            return null;
        }
    }

    /// <summary>Cookies are shared by all ports of a machine, so each has a name of its own.</summary>
    private static string NameOf(HttpRequest request) => $"skep-{request.HttpContext.Connection.LocalPort}";

    private static bool AreEqual(string left, string right) =>
        CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(left)), SHA256.HashData(Encoding.UTF8.GetBytes(right)));
}
