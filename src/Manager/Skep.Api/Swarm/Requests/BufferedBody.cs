using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Skep.Api.Swarm.Requests;

/// <summary>A request body that is kept in memory, so that it can be read again or forwarded to the engine.</summary>
internal sealed class BufferedBody
{
    private readonly MemoryStream _bytes;

    private readonly HttpRequest _request;

    private BufferedBody(MemoryStream bytes, HttpRequest request) => (_bytes, _request) = (bytes, request);

    /// <summary>Reads the body, and replaces the request's body by the copy.</summary>
    /// <exception cref="ApiException">413: the body is too large.</exception>
    public static async Task<BufferedBody> ReadAsync(ApiContext context)
    {
        var bytes = new MemoryStream();
        var buffer = new byte[8192];
        int n;
        while ((n = await context.Http.Request.Body.ReadAsync(buffer, context.Aborted)) > 0)
        {
            if (bytes.Length + n > ApiContext.DefaultMaxBodyBytes)
                throw new ApiException(413, $"the request body may hold at most {ApiContext.DefaultMaxBodyBytes} bytes");
            bytes.Write(buffer, 0, n);
        }
        bytes.Position = 0;
        context.Http.Request.Body = bytes;
        return new BufferedBody(bytes, context.Http.Request);
    }

    public ReadOnlyMemory<byte> Bytes => _bytes.GetBuffer().AsMemory(0, (int)_bytes.Length);

    /// <summary>Replaces it by a changed one for the next reader.</summary>
    public void Change(Action<JsonNode> change)
    {
        var json = JsonNode.Parse(Bytes.Span)!;
        change(json);
        _bytes.SetLength(0);
        using (var writer = new Utf8JsonWriter(_bytes))
            json.WriteTo(writer);
        _request.ContentLength = _bytes.Length;
        Rewind();
    }

    /// <summary>Lets the next reader begin at the start.</summary>
    public void Rewind() => _bytes.Position = 0;
}
