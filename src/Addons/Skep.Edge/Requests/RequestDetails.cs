using System.Net;
using Microsoft.AspNetCore.Http;
using Skep.Routes;

namespace Skep.Edge.Requests;

internal sealed class RequestDetails(HttpContext http) : IRequestDetails
{
    public IPAddress? Client => ForwardedRequest.ClientOf(http);

    public IReadOnlyList<string?> Header(string name) => http.Request.Headers[name];

    public IReadOnlyList<string?> Query(string name) => http.Request.Query[name];
}
