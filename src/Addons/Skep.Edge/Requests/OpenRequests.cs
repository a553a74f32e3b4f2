using Microsoft.AspNetCore.Http;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Counts open requests where a route limits them.</summary>
internal sealed class OpenRequests
{
    private readonly Dictionary<(string Limit, string Host), long> _open = [];

    /// <returns>False if there are too many. Otherwise the request counts until its response is complete.</returns>
    public bool TryEnter(HttpContext http, ConcurrencyLimit limit, string host)
    {
        var key = (limit.Name, host.ToUpperInvariant());
        lock (_open)
        {
            var open = _open.GetValueOrDefault(key);
            if (open >= limit.Requests)
                return false;
            _open[key] = open + 1;
        }
        http.Response.OnCompleted(() =>
        {
            lock (_open)
            {
                if (--_open[key] == 0)
                    _open.Remove(key);
            }
            return Task.CompletedTask;
        });
        return true;
    }
}
