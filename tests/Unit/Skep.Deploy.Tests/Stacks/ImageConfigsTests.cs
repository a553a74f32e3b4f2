using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Skep.Client;
using Skep.Stacks;
using Xunit;
using Task = System.Threading.Tasks.Task;

namespace Skep.UnitTests.Stacks;

/// <summary>
/// Reads images from loopback servers that behave as Docker Hub's: a registry that demands a bearer token, a token
/// server, and a CDN for blobs.
/// </summary>
public sealed class ImageConfigsTests : IAsyncLifetime
{
    private const string Scope = "repository:team/db:pull";
    private const string Token = "t0815";

    private const string Index = """
        { "manifests": [
          { "digest": "sha256:a1", "platform": { "os": "unknown", "architecture": "unknown" } },
          { "digest": "sha256:b2", "platform": { "os": "linux", "architecture": "amd64" } } ] }
        """;

    private readonly List<WebApplication> _servers = [];
    private string _registry = "";
    private string _tokenServer = "";
    private string _cdn = "";
    private string _challenge = "";
    private string _tokenField = "token";
    private int _tokenRequests;

    /// <summary>The Authorization header or refresh token that the token server demands; empty for a public image.</summary>
    private string _login = "";

    public async ValueTask InitializeAsync()
    {
        _registry = await StartAsync(AnswerAsRegistryAsync);
        _tokenServer = await StartAsync(AnswerAsTokenServerAsync);
        _cdn = await StartAsync(AnswerAsCdnAsync);
        _challenge = $"Bearer realm=\"{_tokenServer}/token\",service=\"registry.test\",scope=\"{Scope}\"";
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    [Theory]
    [InlineData("team/db", "token")]
    [InlineData("team/db:17", "access_token")]
    [InlineData("team/db:gone@sha256:b2", "token")]
    public async Task A_public_image_is_read_with_one_anonymous_token(string image, string field)
    {
        _tokenField = field;
        Assert.Equal(["/data"], await VolumesAsync(image));
        Assert.Equal(1, _tokenRequests);
    }

    [Fact]
    public async Task A_private_image_needs_the_password_of_docker_login()
    {
        _login = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes("carol:pä:ss"))}";
        Assert.Null(await VolumesAsync("team/db"));
        Assert.Null(await VolumesAsync("team/db", registry => new(registry, "carol", "wrong")));
        Assert.Equal(["/data"], await VolumesAsync("team/db", registry => new(registry, "carol", "pä:ss")));
    }

    [Fact]
    public async Task An_identity_token_is_exchanged_for_a_bearer_token()
    {
        (_login, _tokenField) = ("refresh+1", "access_token");
        Assert.Equal(["/data"], await VolumesAsync("team/db", registry => new(registry, "", "refresh+1", IsToken: true)));
    }

    [Fact]
    public async Task A_public_image_is_read_although_the_credential_helper_is_missing() =>
        Assert.Equal(["/data"], await VolumesAsync("team/db", _ => throw new CredentialHelperException("it is not installed")));

    [Theory]
    [InlineData("Bearer realm=\"SERVER/token\",service=\"registry.test\"")]
    [InlineData("bearer realm=\"SERVER/token?tenant=1\", service=\"registry.test\", scope=\"" + Scope + "\"")]
    public async Task A_challenge_may_lack_the_scope_and_its_realm_may_have_a_query(string challenge)
    {
        _challenge = challenge.Replace("SERVER", _tokenServer, StringComparison.Ordinal);
        Assert.Equal(["/data"], await VolumesAsync("team/db"));
    }

    [Theory]
    [InlineData("Bearer")]
    [InlineData("Bearer realm=\"/token\"")]
    [InlineData("Bearer realm=\"ftp://127.0.0.1/token\"")]
    [InlineData("Bearer realm=\"not a URL\"")]
    public async Task An_unusable_challenge_leaves_the_image_unknown(string challenge)
    {
        _challenge = challenge;
        Assert.Null(await VolumesAsync("team/db"));
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("html")]
    [InlineData("array")]
    [InlineData("twice")]
    public async Task A_missing_or_invalid_manifest_leaves_the_image_unknown(string tag) =>
        Assert.Null(await VolumesAsync($"team/db:{tag}"));

    /// <returns>Null if the image is unknown.</returns>
    private async Task<IEnumerable<string>?> VolumesAsync(string image, Func<string, RegistryCredentials>? login = null)
    {
        using var manager = new ManagerWithoutImages();
        using var api = DockerApi.Connect(manager, "manager");
        using var configs = new ImageConfigs(api) { FindCredentials = (registry, _) => Task.FromResult(login?.Invoke(registry)) };
        var config = await configs.FindAsync($"{new Uri(_registry).Authority}/{image}", TestContext.Current.CancellationToken);
        return config?["Volumes"]!.AsObject().Select(volume => volume.Key);
    }

    private async Task<string> StartAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        _servers.Add(app);
        app.Run(answer);
        await app.StartAsync();
        return app.Urls.First();
    }

    private Task AnswerAsRegistryAsync(HttpContext http)
    {
        if (http.Request.Headers.Authorization != $"Bearer {Token}")
        {
            http.Response.Headers.WWWAuthenticate = _challenge;
            return Results.Unauthorized().ExecuteAsync(http);
        }
        var acceptsIndex = $"{http.Request.Headers.Accept}".Contains("oci.image.index.v1+json", StringComparison.Ordinal);
        var result = http.Request.Path.Value switch
        {
            "/v2/team/db/manifests/latest" or "/v2/team/db/manifests/17" when acceptsIndex => Results.Text(Index),
            "/v2/team/db/manifests/sha256:b2" => Results.Text("""{ "config": { "digest": "sha256:c3" } }"""),
            "/v2/team/db/manifests/html" => Results.Text("<html>"),
            "/v2/team/db/manifests/array" => Results.Text("[]"),
            "/v2/team/db/manifests/twice" => Results.Text("""{ "config": 1, "config": 2 }"""),
            "/v2/team/db/blobs/sha256:c3" => Results.Redirect($"{_cdn}/c3", preserveMethod: true),
            _ => Results.NotFound(),
        };
        return result.ExecuteAsync(http);
    }

    private async Task AnswerAsTokenServerAsync(HttpContext http)
    {
        _tokenRequests++;
        var form = http.Request.HasFormContentType ? await http.Request.ReadFormAsync() : null;
        string Field(string name) => $"{form?[name] ?? http.Request.Query[name]}";
        var isRefresh = form is not null && Field("grant_type") == "refresh_token" && Field("client_id").Length > 0;
        var login = isRefresh ? Field("refresh_token") : $"{http.Request.Headers.Authorization}";
        var isGranted = login == _login && Field("service") == "registry.test" && Field("scope") == Scope;
        await (isGranted ? Results.Text($$"""{ "{{_tokenField}}": "{{Token}}" }""") : Results.Unauthorized()).ExecuteAsync(http);
    }

    /// <summary>S3 refuses a signed URL that comes with a token too.</summary>
    private static Task AnswerAsCdnAsync(HttpContext http) => (http.Request.Headers.Authorization.Count > 0
        ? Results.BadRequest()
        : Results.Text("""{ "config": { "Volumes": { "/data": {} } } }""")).ExecuteAsync(http);

    private sealed class ManagerWithoutImages : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.NotFound) { Content = new StringContent("{}") });
    }
}
