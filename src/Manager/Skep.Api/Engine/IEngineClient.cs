using System.Text.Json.Nodes;

namespace Skep.Api.Engine;

/// <summary>
/// Makes skepd's own calls to the local engine's API. A path includes the query, and normally has no version prefix ("/info", "/networks?filters=…"): then the engine
/// uses its newest version. Every call throws <see cref="EngineUnavailableException"/> when the engine cannot be reached, and <see cref="ApiException"/> 504 when it
/// does not answer in time.
/// </summary>
public interface IEngineClient
{
    EngineAddress Address { get; }

    /// <summary>False with <c>--engine none</c>.</summary>
    bool IsConfigured { get; }

    /// <summary>
    /// The API versions that the engine last reported. The engine is asked if it has not reported any yet. If it cannot be reached, this returns
    /// <see cref="ApiVersionRange.OfSwarm"/>, and throws nothing.
    /// </summary>
    ValueTask<ApiVersionRange> GetApiVersionsAsync(CancellationToken cancellationToken = default);

    /// <summary>Sends a request, and reads the complete answer (at most 64 MiB) whatever its status.</summary>
    /// <param name="timeout">The limit for the complete exchange; null means 30 s.</param>
    Task<EngineResponse> SendAsync(HttpRequestMessage request, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <summary>Sends a GET request. An error of the engine is thrown as <see cref="ApiException"/> with its status and message.</summary>
    Task<JsonNode?> GetJsonAsync(string pathAndQuery, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <summary>Sends a POST request with a JSON body (null: none). Errors are thrown as in <see cref="GetJsonAsync"/>.</summary>
    Task<JsonNode?> PostJsonAsync(string pathAndQuery, JsonNode? body, TimeSpan? timeout = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Sends a GET request with an endless answer, such as /events. The time limit applies only until the head of the answer arrives. The stream ends when it is
    /// disposed or when <paramref name="cancellationToken"/> fires.
    /// </summary>
    Task<Stream> OpenStreamAsync(string pathAndQuery, CancellationToken cancellationToken = default);
}
