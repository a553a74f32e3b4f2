using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Clients that stay with a task, by a cookie. All edges read it alike. If the task is gone, another one takes over.</summary>
internal static class TaskSession
{
    /// <summary>The task of the client's session comes first.</summary>
    public static IEnumerable<IPAddress> Order(HttpContext http, Route route, IEnumerable<IPAddress> tasks) =>
        route.Session is { } session && http.Request.Cookies[session.Name] is { } id ? tasks.OrderByDescending(task => IdOf(task.ToString()) == id) : tasks;

    public static void Remember(HttpContext http, SessionCookie cookie, string task)
    {
        var id = IdOf(task);
        if (http.Request.Cookies[cookie.Name] == id)
            return;
        http.Response.Cookies.Append(cookie.Name, id, new()
        {
            Secure = cookie.IsSecure || http.Request.IsHttps,
            HttpOnly = cookie.IsHttpOnly,
            SameSite = Enum.TryParse<SameSiteMode>(cookie.SameSite, ignoreCase: true, out var mode) ? mode : SameSiteMode.Unspecified,
            MaxAge = cookie.MaxAge is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
            Path = cookie.Path,
            Domain = cookie.Domain,
        });
    }

    /// <summary>Addresses inside are nobody's business.</summary>
    private static string IdOf(string task) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(task)))[..16];
}
