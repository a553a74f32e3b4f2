using System.Net.Mime;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Skep.History;
using Skep.Api.Engine;
using Skep.Api.Hosting;

namespace Skep.Api.Routing;

/// <summary>
/// One call of an endpoint that skepd claims. A handler does one of three things. It sends an answer (<see cref="WriteJsonAsync(JsonNode)"/>,
/// <see cref="WriteStatus"/>, <see cref="StartStreamAsync"/>). It passes the call to the local engine (<see cref="ForwardAsync"/>). Or it gets the engine's answer to
/// the call and changes it (<see cref="CallEngineAsync"/>).
/// </summary>
public sealed class ApiContext
{
    /// <summary>This is enough for a service spec, or for a config of 1000 KiB in base64.</summary>
    public const int DefaultMaxBodyBytes = 4 << 20;

    private static readonly EngineClient s_noEngine = new(EngineAddress.None);

    private readonly ApiException? _engineRefusal;
    private readonly IReadOnlyDictionary<string, string> _values;
    private readonly EngineForwarder _forwarder;

    /// <param name="engineRefusal">Why this call may not go to the engine; null if it may.</param>
    internal ApiContext(HttpContext http, Asker asker, ApiVersion version, string path, RouteMatch match, IEngineClient engine, EngineForwarder forwarder, ApiException? engineRefusal)
    {
        Http = http;
        Asker = asker;
        Version = version;
        Path = path;
        Endpoint = match.Template;
        _values = match.Values;
        Engine = engineRefusal is null ? engine : s_noEngine;
        _engineRefusal = engineRefusal;
        _forwarder = forwarder;
    }

    public HttpContext Http { get; }

    /// <summary>Who sent the request. Whoever reads or changes the state for it says so by this context.</summary>
    public Asker Asker { get; }

    /// <summary>The namespace in which the asker lives; empty for the whole cluster.</summary>
    public string Namespace => Asker.Permit.Namespace;

    /// <summary>The tokens of the leases on which a write depends; empty for none.</summary>
    public string Leases => Http.Request.Headers[LeaseToken.Header].ToString();

    /// <summary>If not, the handler finds no engine on this host.</summary>
    public bool MayUseEngine => _engineRefusal is null;

    /// <summary>The API version that the client requested; the engine's newest when the path has none.</summary>
    public ApiVersion Version { get; }

    /// <summary>The decoded request path without the version prefix.</summary>
    public string Path { get; }

    /// <summary>The template of the endpoint.</summary>
    public string Endpoint { get; }

    /// <summary>The local engine, for the handler's own calls.</summary>
    public IEngineClient Engine { get; }

    /// <summary>Fires when the client is gone or the daemon stops.</summary>
    public CancellationToken Aborted => Http.RequestAborted;

    /// <summary>The value of a parameter in the template.</summary>
    public string this[string parameter] => _values[parameter];

    /// <summary>Returns the first value of a query parameter; null when it is absent.</summary>
    public string? Query(string name) => Http.Request.Query.TryGetValue(name, out var v) && v.Count > 0 ? v[0] : null;

    /// <summary>Reads a flag as the Engine API does: absent, "", "0", "no", "false" and "none" are false, and all else is true.</summary>
    public bool QueryFlag(string name) => Query(name)?.Trim().ToLowerInvariant() is not (null or "" or "0" or "no" or "false" or "none");

    /// <summary>Reads the request's body. An empty body gives <paramref name="ifEmpty"/>, or 400 when that is null.</summary>
    /// <exception cref="ApiException">400: the body is not JSON or does not fit the type. 413: the body is larger than <paramref name="maxBytes"/>.</exception>
    public async Task<T> ReadJsonAsync<T>(JsonTypeInfo<T> type, T? ifEmpty = null, int maxBytes = DefaultMaxBodyBytes) where T : class
    {
        var body = await ReadBodyAsync(maxBytes);
        if (body.Length == 0) return ifEmpty ?? throw new ApiException(400, "invalid JSON: got EOF while reading request body");
        var media = Http.Request.ContentType?.Split(';')[0].Trim() ?? "";
        if (!media.Equals(MediaTypeNames.Application.Json, StringComparison.OrdinalIgnoreCase))
            throw new ApiException(400, $"unsupported Content-Type header ({media}): must be 'application/json'");
        try
        {
            return JsonSerializer.Deserialize(body.GetBuffer().AsSpan(0, (int)body.Length), type)
                ?? ifEmpty ?? throw new ApiException(400, "invalid JSON: null is not an object");
        }
        catch (JsonException e)
        {
            throw new ApiException(400, "invalid JSON: " + WordsOf(e), e);
        }
    }

    /// <summary>Answers with JSON.</summary>
    public Task WriteJsonAsync(JsonNode value) => WriteJsonAsync(Encoding.UTF8.GetBytes(value.ToJsonString(ApiJson.Options)), 200);

    /// <summary>Answers with a value as JSON.</summary>
    public Task WriteJsonAsync<T>(T value, JsonTypeInfo<T> type, int statusCode = 200) => WriteJsonAsync(JsonSerializer.SerializeToUtf8Bytes(value, type), statusCode);

    /// <summary>Answers without a body.</summary>
    public void WriteStatus(int statusCode) => Http.Response.StatusCode = statusCode;

    /// <summary>Sends the head of a streamed answer. What is written to the stream is sent at once.</summary>
    public async Task<Stream> StartStreamAsync(string contentType, int statusCode = 200)
    {
        Http.Response.StatusCode = statusCode;
        Http.Response.ContentType = contentType;
        await Http.Response.Body.FlushAsync(Aborted); // StartAsync alone would leave the head in the buffer
        return Http.Response.Body;
    }

    /// <summary>Passes the call to the local engine without changes. The body must not have been read.</summary>
    public Task ForwardAsync()
    {
        if (_engineRefusal is not null) throw _engineRefusal;
        Http.Response.Headers.Clear(); // the engine's headers replace them
        return _forwarder.ForwardAsync(Http);
    }

    /// <summary>
    /// Sends the same call (method, path, query, headers, body) to the local engine, and reads the complete answer whatever its status. The body must not have been
    /// read.
    /// </summary>
    /// <param name="timeout">The limit for the complete answer; null means 30 s.</param>
    /// <param name="path">Another path than that of the call.</param>
    public async Task<EngineResponse> CallEngineAsync(TimeSpan? timeout = null, string? path = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(Http.Request.Method), EngineHandler.UriOf(await PathForEngineAsync(path)));
        if (Http.Request.ContentLength > 0 || Http.Request.Headers.TransferEncoding.Count > 0) request.Content = new StreamContent(Http.Request.Body);
        foreach (var (name, values) in Http.Request.Headers)
        {
            if (name is "Host" or "Connection" or "Upgrade" or "Transfer-Encoding" or "Expect" or "Keep-Alive") continue;
            if (!request.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values))
                request.Content?.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
        }
        return await Engine.SendAsync(request, timeout, Aborted);
    }

    /// <summary>As <see cref="CallEngineAsync"/>, for what the cluster can answer alone: null if there is no engine, or it gives no answer.</summary>
    public async Task<EngineResponse?> AskEngineAsync(TimeSpan? timeout = null, string? path = null)
    {
        if (!Engine.IsConfigured)
            return null;
        try
        {
            return await CallEngineAsync(timeout, path);
        }
        catch (ApiException silence) when (silence.StatusCode >= 500)
        {
            return null;
        }
    }

    /// <summary>The path and query of this call for the engine, in the client's version of the API or the nearest that the engine supports.</summary>
    internal async ValueTask<string> PathForEngineAsync(string? path = null)
    {
        var version = (await Engine.GetApiVersionsAsync(Aborted)).Nearest(Version);
        return path is null ? RequestTarget.Of(Http).InVersion(version) : $"/v{version}{path}{Http.Request.QueryString}";
    }

    /// <summary>Returns the message and the place of the error, without the names of Skep's types.</summary>
    private static string WordsOf(JsonException e)
    {
        var words = e.Message.ReplaceLineEndings(" ").Split(" Path: ")[0].TrimEnd('.');
        if (words.StartsWith("The JSON value could not be converted", StringComparison.Ordinal))
            words = "this value has another type";
        return e.Path is { } path ? $"{words} (at {path})" : words;
    }

    private async Task WriteJsonAsync(byte[] body, int statusCode)
    {
        Http.Response.StatusCode = statusCode;
        Http.Response.ContentType = MediaTypeNames.Application.Json;
        Http.Response.ContentLength = body.Length + 1;
        await Http.Response.Body.WriteAsync(body, Aborted);
        await Http.Response.Body.WriteAsync("\n"u8.ToArray(), Aborted);
    }

    private async Task<MemoryStream> ReadBodyAsync(int maxBytes)
    {
        var body = new MemoryStream();
        var buffer = new byte[8192];
        int n;
        while ((n = await Http.Request.Body.ReadAsync(buffer, Aborted)) > 0)
        {
            if (body.Length + n > maxBytes) throw new ApiException(413, $"the request body may hold at most {maxBytes} bytes");
            body.Write(buffer, 0, n);
        }
        return body;
    }
}
