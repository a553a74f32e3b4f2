using Microsoft.AspNetCore.Http;

namespace Skep.Edge.Probes;

/// <summary>
/// Remembers hashes of the pages that a service has served in the last day, and of their clients. A 404 for one of the pages is
/// a loss, whereas one for any other is a scanner's guess. A new hash displaces an old one, so mostly the popular ones stay.
/// </summary>
internal sealed class FoundPages
{
    public static readonly TimeSpan Period = TimeSpan.FromDays(1);

    private const int Slots = 64;

    /// <summary>The hash in the upper half, and the minute in the lower one.</summary>
    private readonly long[] _pages = new long[Slots];
    private readonly long[] _clients = new long[Slots];

    /// <param name="now">Since the machine started.</param>
    public void Add(HttpRequest request, TimeSpan now)
    {
        Add(_pages, PageOf(request), now);
        Add(_clients, ClientOf(request), now);
    }

    public bool Contains(HttpRequest request, TimeSpan now, TimeSpan period) => Contains(_pages, PageOf(request), now, period);

    /// <summary>Whether a request from the same address, with the same credentials, was served.</summary>
    public bool KnowsClient(HttpRequest request, TimeSpan now) => Contains(_clients, ClientOf(request), now, Period);

    public static bool HasCredentials(HttpRequest request) => request.Headers.Cookie.Count + request.Headers.Authorization.Count > 0;

    private static void Add(long[] slots, int hash, TimeSpan now)
    {
        var entry = ((long)hash << 32) | (uint)now.TotalMinutes;
        if (slots[(uint)hash % Slots] != entry)
            slots[(uint)hash % Slots] = entry;
    }

    private static bool Contains(long[] slots, int hash, TimeSpan now, TimeSpan period) =>
        slots[(uint)hash % Slots] is var entry && entry >> 32 == hash && now - TimeSpan.FromMinutes((uint)entry) < period;

    private static int PageOf(HttpRequest request) =>
        HashCode.Combine(request.Method, request.Headers.Host.ToString(), request.Path.Value, request.QueryString.Value, HasCredentials(request));

    private static int ClientOf(HttpRequest request) =>
        HashCode.Combine(request.HttpContext.Connection.RemoteIpAddress, request.Headers.Authorization.ToString());
}
