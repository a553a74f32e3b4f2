using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.View;

namespace Skep.Stacks;

/// <summary>
/// Reads what an image declares, without pulling it. The Docker API tells that only of the manager's own images, so
/// others are read from their registry.
/// </summary>
public sealed partial class ImageConfigs(DockerApi api) : IDisposable
{
    private const string Manifests = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, "
        + "application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v2+json";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new() { MaxResponseContentBufferSize = 4 << 20 };

    /// <returns>The object with Volumes, Cmd and User; null if neither has it.</returns>
    public async Task<JsonObject?> FindAsync(string image, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Timeout);
        async Task<JsonObject?> TryAsync(Func<Task<JsonNode?>> read)
        {
            try
            {
                return await read() as JsonObject;
            }
            catch (Exception e) when (e is CommandException or HttpRequestException or JsonException or InvalidOperationException
                or FormatException or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                return null;
            }
        }
        return await TryAsync(async () => (await api.FindAsync<JsonNode>($"/images/{image}/json", timeout.Token))?["Config"])
            ?? await TryAsync(() => ReadAsync("https", image, timeout.Token))
            ?? await TryAsync(() => ReadAsync("http", image, timeout.Token));
    }

    public void Dispose() => _http.Dispose();

    private async Task<JsonNode?> ReadAsync(string scheme, string image, CancellationToken cancellation)
    {
        var (registry, parts) = (ImageName.RegistryOf(image), Reference().Match(image).Groups);
        var repository = parts["repository"].Value;
        var (host, isHub) = (registry == ImageName.Hub ? "registry-1.docker.io" : registry, registry == ImageName.Hub);
        if (repository.Length == 0 || (isHub && scheme == "http"))
            return null;
        var root = new Uri($"{scheme}://{host}/v2/{(isHub && !repository.Contains('/', StringComparison.Ordinal) ? "library/" : "")}{repository}/");
        AuthenticationHeaderValue? authorization = null;
        async Task<JsonNode?> GetAsync(string path)
        {
            using var first = await SendAsync(new(root, path), authorization, cancellation);
            if (first.StatusCode != HttpStatusCode.Unauthorized || first.Headers.WwwAuthenticate.FirstOrDefault() is not { } challenge)
                return await ParseAsync(first, cancellation);
            authorization = await AuthorizeAsync(root, challenge, await RegistryCredentials.FindAsync(registry, cancellation), cancellation);
            using var second = await SendAsync(new(root, path), authorization, cancellation);
            return await ParseAsync(second, cancellation);
        }

        var reference = new[] { parts["digest"].Value, parts["tag"].Value, "latest" }.First(text => text.Length > 0);
        var manifest = await GetAsync($"manifests/{reference}");
        if ((manifest?["manifests"] as JsonArray)?.FirstOrDefault(entry => (string?)entry?["platform"]?["os"] == "linux") is { } linux)
            manifest = await GetAsync($"manifests/{linux["digest"]}");
        return manifest?["config"]?["digest"] is { } digest ? (await GetAsync($"blobs/{digest}"))?["config"] : null;
    }

    /// <summary>A password is sent only with TLS, or to this machine.</summary>
    private async Task<AuthenticationHeaderValue?> AuthorizeAsync(
        Uri registry, AuthenticationHeaderValue challenge, RegistryCredentials? credentials, CancellationToken cancellation)
    {
        static bool IsSafe(Uri uri) => uri.Scheme == "https" || uri.IsLoopback;
        var basic = credentials is { IsToken: false } && IsSafe(registry)
            ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{credentials.Username}:{credentials.Password}")))
            : null;
        var values = Parameter().Matches(challenge.Parameter ?? "").ToLookup(match => match.Groups[1].Value, match => match.Groups[2].Value);
        if (!challenge.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase) || values["realm"].FirstOrDefault() is not { } realm)
            return basic;
        string Query(string name) => $"{name}={Uri.EscapeDataString(values[name].FirstOrDefault() ?? "")}";
        var server = new Uri($"{realm}?{Query("service")}&{Query("scope")}");
        using var answer = await SendAsync(server, IsSafe(server) ? basic : null, cancellation);
        var token = await ParseAsync(answer, cancellation);
        return new("Bearer", (string?)(token?["token"] ?? token?["access_token"]));
    }

    private async Task<HttpResponseMessage> SendAsync(Uri uri, AuthenticationHeaderValue? authorization, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, uri) { Headers = { Authorization = authorization } };
        request.Headers.Accept.ParseAdd($"{Manifests}, application/json");
        return await _http.SendAsync(request, cancellation);
    }

    private static async Task<JsonNode?> ParseAsync(HttpResponseMessage answer, CancellationToken cancellation) =>
        JsonNode.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(cancellation));

    [GeneratedRegex(@"^(?:(?:localhost|[^/]*[.:][^/]*)/)?(?<repository>[a-z0-9._/-]+)(?::(?<tag>[\w.-]+))?(?:@(?<digest>\w+:[0-9a-f]+))?\z")]
    private static partial Regex Reference();

    [GeneratedRegex("(\\w+)=\"([^\"]*)\"")]
    private static partial Regex Parameter();
}
