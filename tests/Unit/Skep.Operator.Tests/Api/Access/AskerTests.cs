using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Api.Engine;
using Skep.Api.Hosting;
using Skep.Api.Routing;
using Skep.Client;
using Skep.Client.Transport;
using Skep.Daemon;
using Skep.Docker.Access;
using Skep.UnitTests.Hosts;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>Certificates, tokens and sockets say who asks. The certificates are those of skep access.</summary>
public sealed class AskerTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-askers");
    private FormerFolder _access = null!;
    private ServerTls _tls = null!;
    private ApiHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        _access = new(In("access"), DateTimeOffset.UtcNow);
        WriteHostFiles();
        _tls = ServerTls.Load(In("people.pem"), In("cert.pem"), In("key.pem"));
        var routes = new ApiRoutes()
            .Map("GET", "/services", context => context.Http.Response.WriteAsync($"{context.Asker.By} {context.Asker.Permit}"))
            .Map("GET", "/events", async context =>
            {
                await context.StartStreamAsync("text/plain");
                await Task.Delay(TimeSpan.FromMinutes(1), context.Aborted);
            });
        _host = new(new() { Listen = [new ListenAddress.Tcp(IPAddress.Loopback, 0), ListenAddress.Parse($"unix://{In("red.sock")}?namespace=red", tls: true)], Tls = _tls, Engine = EngineAddress.None, Routes = routes }, NullLoggerFactory.Instance);
        await _host.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_certificate_has_its_permit_and_only_an_admin_chooses_another()
    {
        using HttpClient alice = Grant("alice", "admin"), bob = Grant("bob", "viewer@red");
        Assert.Equal(["alice admin", "bob viewer@red"], [await alice.GetStringAsync("/services"), await bob.GetStringAsync("/services")]);
        alice.DefaultRequestHeaders.Add(Permit.NamespaceHeader, "blue");
        Assert.Equal("alice admin@blue", await alice.GetStringAsync("/services"));
        foreach (var (name, value) in new[] { (Permit.NamespaceHeader, "blue"), (Permit.NamespaceHeader, ""), (Permit.RoleHeader, "admin") })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/services") { Headers = { { name, value } } };
            Assert.Equal(HttpStatusCode.Forbidden, (await bob.SendAsync(request)).StatusCode);
        }

        // As a manager reads the list that knows no roles.
        var admins = new X509Certificate2Collection();
        admins.ImportFromPemFile(In("people.pem"));
        Assert.Equal(["CN=skep access", "CN=alice"], admins.Select(certificate => certificate.Subject));
    }

    [Fact]
    public async Task A_token_counts_until_it_ends_or_is_revoked_which_ends_its_streams()
    {
        using HttpClient carol = Grant("carol", "developer@red", "carols"), late = Grant("late", "admin", "lates", daysAgo: 2), stranger = Client("nobody");
        Assert.Equal("carol developer@red", await carol.GetStringAsync("/services"));
        foreach (var refused in new[] { late, stranger })
            Assert.Equal(HttpStatusCode.Unauthorized, (await refused.GetAsync("/_ping")).StatusCode);
        await using var events = await carol.GetStreamAsync("/events");
        _access.Revoke("carol");
        Reload();
        await Assert.ThrowsAnyAsync<IOException>(() => events.CopyToAsync(Stream.Null));
        Assert.Equal(HttpStatusCode.Unauthorized, (await carol.GetAsync("/services")).StatusCode);
    }

    [Fact]
    public async Task A_socket_has_its_permit()
    {
        using var api = DockerApi.Connect($"unix://{In("red.sock")}", permit: Permit.All);
        Assert.EndsWith(" developer@red", System.Text.Encoding.UTF8.GetString(await api.ReadBytesAsync("/services", CancellationToken.None)));
        Assert.All(["?", "?namespace=", "?namspace=red", "?role=boss", "?role=developer", "?role=viewer&role=admin"], slip => Assert.Throws<FormatException>(() => ListenAddress.Parse("unix:///a.sock" + slip, tls: false)));
    }

    [Fact]
    public async Task Nothing_is_done_at_a_manager_that_passes_over_the_namespace()
    {
        using var stock = new FakeEngine(In("stock.sock"), (_, stream) => FakeEngine.JsonAsync(stream, "{}"));
        using var api = DockerApi.Connect($"unix://{In("stock.sock")}", permit: Permit.Parse("admin@red"));
        Assert.Contains("does not support namespaces", (await Assert.ThrowsAsync<CommandException>(() => api.DeleteAsync("/services/web", CancellationToken.None))).Message);
    }

    [Fact]
    public async Task The_page_shows_each_person_what_the_permit_allows()
    {
        await using var teams = await TeamsHost.StartAsync();
        File.CreateSymbolicLink(TeamDashboard.SocketOf(_folder.FullName).Path, teams.As("admin").SocketPath);
        var address = new IPEndPoint(IPAddress.Loopback, TestPort.Take());
        await using var dashboard = await TeamDashboard.TryStartAsync(new(address, TokenFile: null, CanWrite: true), _folder.FullName, _tls, NullLoggerFactory.Instance);
        using HttpClient alice = Grant("alice", "admin"), bob = Grant("bob", "developer@blue"), carol = Grant("carol", "viewer@red", "carols");
        var data = $"https://{address}/data";
        Assert.Equal(HttpStatusCode.Forbidden, (await carol.GetAsync($"{data}/services")).StatusCode);
        await carol.GetStringAsync($"https://{address}/?token=carols");
        foreach (var (person, seen, canWrite) in new[] { (alice, "of-nobody of-red of-blue of-green", true), (bob, "of-blue", true), (carol, "of-red", false) })
        {
            foreach (var list in (string[])["services", "tasks", "networks", "data"])
                Assert.Equal(seen, string.Join(' ', TeamsHost.Spaces.Select(TeamsHost.NameIn).Where((await person.GetStringAsync($"{data}/{list}")).Contains)));
            Assert.Equal(canWrite, (await person.GetStringAsync($"{data}/settings")).Contains("\"CanWrite\":true", StringComparison.Ordinal));
        }
        Assert.Contains("needs the role log-viewer", await (await carol.GetAsync($"{data}/logs?service={teams.IdOf("/services", "red")}")).Content.ReadAsStringAsync());
    }

    private string In(string name) => Path.Combine(_folder.FullName, name);

    private HttpClient Grant(string name, string permit, string? token = null, int daysAgo = 0)
    {
        var (certificate, key) = _access.Grant(name, days: 1, DateTimeOffset.UtcNow.AddDays(-daysAgo), Permit.Parse(permit), token);
        Reload();
        var client = token is null ? Client(name, ("cert.pem", certificate), ("key.pem", key)) : Client(name);
        client.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
        return client;
    }

    private HttpClient Client(string name, params (string Name, string Text)[] files)
    {
        var folder = _folder.CreateSubdirectory(name).FullName;
        foreach (var (file, text) in files.Append(("ca.pem", _access.Authority)))
            File.WriteAllText(Path.Combine(folder, file), text);
        return new(DockerTls.Handler(folder)) { BaseAddress = new($"https://{_host.TcpEndPoints.Single()}") };
    }

    private void Reload()
    {
        WriteHostFiles();
        _tls.Reload(In("people.pem"), In("cert.pem"), In("key.pem"));
    }

    private void WriteHostFiles()
    {
        using var archive = _access.ForHosts(DateTimeOffset.UtcNow).FilesFor(["127.0.0.1"]);
        System.Formats.Tar.TarFile.ExtractToDirectory(archive, _folder.FullName, overwriteFiles: true);
    }
}
