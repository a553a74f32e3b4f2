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

    private const int MaxAnswerBytes = 4 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new() { MaxResponseContentBufferSize = MaxAnswerBytes };

    internal Func<string, CancellationToken, Task<RegistryCredentials?>> FindCredentials { get; init; } =
        RegistryCredentials.FindAsync;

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
        return await TryAsync(() => api.Images.ConfigAsync(image, timeout.Token))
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
        if (isHub && !repository.Contains('/', StringComparison.Ordinal))
            repository = $"library/{repository}";
        var root = new Uri($"{scheme}://{host}/v2/{repository}/");
        AuthenticationHeaderValue? authorization = null;
        async Task<JsonNode?> GetAsync(string path)
        {
            using var first = await SendAsync(new(root, path), authorization, cancellation);
            if (first.StatusCode != HttpStatusCode.Unauthorized || first.Headers.WwwAuthenticate.FirstOrDefault() is not { } challenge)
                return await ParseAsync(first, cancellation);
            var credentials = IsSafe(root) ? await TryFindCredentialsAsync(registry, cancellation) : null;
            authorization = await AuthorizeAsync(challenge, repository, credentials, cancellation);
            using var second = await SendAsync(new(root, path), authorization, cancellation);
            return await ParseAsync(second, cancellation);
        }

        var reference = new[] { parts["digest"].Value, parts["tag"].Value, "latest" }.First(text => text.Length > 0);
        var manifest = await GetAsync($"manifests/{reference}");
        if ((manifest?["manifests"] as JsonArray)?.FirstOrDefault(entry => (string?)entry?["platform"]?["os"] == "linux") is { } linux)
            manifest = await GetAsync($"manifests/{linux["digest"]}");
        return manifest?["config"]?["digest"] is { } digest ? (await GetAsync($"blobs/{digest}"))?["config"] : null;
    }

    /// <summary>Credentials are sent only with TLS, or to this machine.</summary>
    private static bool IsSafe(Uri uri) => uri.Scheme == "https" || uri.IsLoopback;

    private async Task<RegistryCredentials?> TryFindCredentialsAsync(string registry, CancellationToken cancellation)
    {
        try
        {
            return await FindCredentials(registry, cancellation);
        }
        catch (CommandException)
        {
            // A public image needs none, and the deployment warns of it.
            return null;
        }
    }

    private async Task<AuthenticationHeaderValue?> AuthorizeAsync(
        AuthenticationHeaderValue challenge, string repository, RegistryCredentials? credentials, CancellationToken cancellation)
    {
        var basic = credentials is { IsToken: false }
            ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{credentials.Username}:{credentials.Password}")))
            : null;
        if (!challenge.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
            return basic;
        var values = Parameter().Matches(challenge.Parameter ?? "").ToLookup(match => match.Groups[1].Value, match => match.Groups[2].Value);
        if (!Uri.TryCreate(values["realm"].FirstOrDefault(), UriKind.Absolute, out var server) || server.Scheme is not ("https" or "http"))
            return null;
        var fields = new Dictionary<string, string>
        {
            ["service"] = values["service"].FirstOrDefault() ?? "",
            ["scope"] = values["scope"].FirstOrDefault() ?? $"repository:{repository}:pull",
        };
        var query = string.Join('&', fields.Select(field => $"{field.Key}={Uri.EscapeDataString(field.Value)}"));
        using var answer = credentials is { IsToken: true } && IsSafe(server)
            ? await RefreshAsync(server, fields, credentials.Password, cancellation)
            : await SendAsync(new($"{server}{(server.Query.Length > 0 ? '&' : '?')}{query}"), IsSafe(server) ? basic : null, cancellation);
        var token = await ParseAsync(answer, cancellation);
        return new("Bearer", (string?)(token?["token"] ?? token?["access_token"]));
    }

    /// <summary>An identity token, such as that of az acr login, is an OAuth 2 refresh token.</summary>
    private static async Task<HttpResponseMessage> RefreshAsync(
        Uri server, Dictionary<string, string> fields, string token, CancellationToken cancellation)
    {
        // A redirect would take the body, and so the token, to another server.
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        using var http = new HttpClient(handler) { MaxResponseContentBufferSize = MaxAnswerBytes };
        using var form = new FormUrlEncodedContent(
            [.. fields, new("grant_type", "refresh_token"), new("refresh_token", token), new("client_id", "skep")]);
        return await http.PostAsync(server, form, cancellation);
    }

    private async Task<HttpResponseMessage> SendAsync(Uri uri, AuthenticationHeaderValue? authorization, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, uri) { Headers = { Authorization = authorization } };
        request.Headers.Accept.ParseAdd($"{Manifests}, application/json");
        return await _http.SendAsync(request, cancellation);
    }

    private static async Task<JsonNode?> ParseAsync(HttpResponseMessage answer, CancellationToken cancellation) =>
        JsonNode.Parse(
            await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(cancellation),
            documentOptions: new() { AllowDuplicateProperties = false });

    [GeneratedRegex(@"^(?:(?:localhost|[^/]*[.:][^/]*)/)?(?<repository>[a-z0-9._/-]+)(?::(?<tag>[\w.-]+))?(?:@(?<digest>\w+:[0-9a-f]+))?\z")]
    private static partial Regex Reference();

    [GeneratedRegex("(\\w+)=\"([^\"]*)\"")]
    private static partial Regex Parameter();
}
