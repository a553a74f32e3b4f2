namespace Skep.Client.Transport;

/// <summary>One request. It can be sent any number of times.</summary>
/// <param name="Path">With its query, and without the API version.</param>
/// <param name="Body">JSON; null for none.</param>
internal sealed record ApiCall(HttpMethod Method, string Path, string? Body = null)
{
    public (string Name, string Value)? Header { get; init; }

    /// <summary>The value of <see cref="Docker.LeaseToken.Header"/>; empty for none.</summary>
    public string Leases { get; init; } = "";

    /// <summary>Whether it concerns the manager's own host or engine, and so would mean something else to another manager.</summary>
    public bool IsForOneHost => Segments switch
    {
        ["containers", "json"] => false,
        ["containers" or "exec", ..] => true,
        _ when Method == HttpMethod.Get => false,
        ["images" or "volumes", ..] or ["networks", _, "connect" or "disconnect"] => true,
        ["swarm", not "update"] => true,
        _ => false,
    };

    /// <summary>Whether sending it twice does the same as sending it once.</summary>
    public bool IsIdempotent => Method != HttpMethod.Post || Segments
        is ["auth"] or ["skep", "admission" or "rebalance", ..] or ["skep", _, _, "approve" or "revoke"];

    /// <summary>False for a question that is posted.</summary>
    public bool IsChange => Segments is not (["auth"] or ["skep", "admission"]);

    private string[] Segments => Path.Split('?')[0].Split('/', StringSplitOptions.RemoveEmptyEntries);

    public HttpRequestMessage ToRequest(Uri address)
    {
        var request = new HttpRequestMessage(Method, new Uri(address, Path))
        {
            Content = Body is null ? null : new StringContent(Body, Encoding.UTF8, "application/json"),
        };
        if (Header is var (name, value))
            request.Headers.Add(name, value);
        if (Leases.Length > 0)
            request.Headers.Add(Docker.LeaseToken.Header, Leases);
        return request;
    }
}
