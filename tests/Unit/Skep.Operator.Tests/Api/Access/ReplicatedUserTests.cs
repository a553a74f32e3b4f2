using System.Formats.Tar;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Api.Access;
using Skep.Api.Engine;
using Skep.Api.Hosting;
using Skep.Api.Routing;
using Skep.Client;
using Skep.Client.Transport;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Hosts.Access;
using Skep.Hosts.Release020;
using Skep.Leader;
using Skep.Leader.Recovery;
using Skep.State;
using Skep.UnitTests.Api.Swarm;
using Skep.UnitTests.Hosts;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>A TLS port whose CA file has only fred, beside a manager whose state has the users.</summary>
public sealed class ReplicatedUserTests : IAsyncLifetime, IManager
{
    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("skep-users");
    private SwarmHost _swarm = null!;
    private DockerApi _admin = null!;
    private FormerFolder _folder = null!;
    private ApiHost _host = null!;
    private HttpClient _fred = null!;
    private bool _hasQuorum = true;
    private bool _isLocked;

    ManagerSelf IManager.Self => _swarm.Manager!.Self;

    StateStore IManager.Store => _swarm.Store;

    bool IManager.IsLeader => false;

    private ClusterUsers Users => new(_admin);

    Task IManager.ReadBarrierAsync(CancellationToken cancellation) => _hasQuorum ? Task.CompletedTask : throw ManagerService.NoLeader();

    Task<TReply> IManager.SubmitAsync<TReply>(Input<TReply> input, CancellationToken cancellation) => _swarm.Manager!.SubmitAsync(input, cancellation);

    public async ValueTask InitializeAsync()
    {
        _swarm = await SwarmHost.StartAsync();
        _admin = DockerApi.Connect($"unix://{_swarm.SocketPath}", permit: Permit.All);
        _folder = new(In("access"), DateTimeOffset.UtcNow);
        var (certificate, key) = _folder.Grant("fred", 1, DateTimeOffset.UtcNow);
        await using (var archive = _folder.ForHosts(DateTimeOffset.UtcNow).FilesFor(["127.0.0.1"], CaFile.Copy))
            await TarFile.ExtractToDirectoryAsync(archive, _work.FullName, overwriteFiles: true);
        await Users.CreateAsync(FormerAccess.FromFolder(_folder.Path)!, [], CancellationToken.None);
        var tls = ServerTls.Load(In("people.pem"), In("cert.pem"), In("key.pem"));
        tls.Users = new(() => _isLocked ? null : this, new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMinutes(1) });
        static Task Who(ApiContext context) => context.Http.Response.WriteAsync($"{context.Asker.By} {context.Asker.Permit}");
        var routes = new ApiRoutes().Map("GET", "/services", Who).Map("POST", "/services/create", Who).Map("POST", "/swarm/unlock", Who)
            .Map("GET", "/tasks", context => context.Http.Response.WriteAsync(context.Asker.Credential!))
            .Map("GET", "/events", async context =>
            {
                await context.StartStreamAsync("text/plain");
                await Task.Delay(TimeSpan.FromMinutes(1), context.Aborted);
            });
        _host = new(new() { Listen = [new ListenAddress.Tcp(IPAddress.Loopback, 0)], Tls = tls, Engine = EngineAddress.None, Routes = routes }, NullLoggerFactory.Instance);
        await _host.StartAsync();
        _fred = ClientOf("fred", new(certificate, key, Token: null));
    }

    public async ValueTask DisposeAsync()
    {
        _fred.Dispose();
        _admin.Dispose();
        await _host.DisposeAsync();
        await _swarm.DisposeAsync();
        _work.Delete(recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_grant_and_a_revocation_need_no_new_file_and_end_open_streams(bool hasToken)
    {
        var credential = Credential.Issue(new("gina", Permit.Parse("operator"), hasToken, Days: 1), DateTimeOffset.UtcNow);
        using var gina = ClientOf("gina", credential);
        Assert.Equal(HttpStatusCode.Unauthorized, (await gina.GetAsync("/services")).StatusCode);
        await Users.GrantAsync("gina", credential, former: null, CancellationToken.None);
        Assert.Equal("gina operator", await gina.GetStringAsync("/services"));
        await using var events = await gina.GetStreamAsync("/events");

        await Users.RevokeAsync("gina", CancellationToken.None);
        await Assert.ThrowsAnyAsync<IOException>(() => events.CopyToAsync(Stream.Null));
        Assert.Contains("was revoked", await (await gina.GetAsync("/services")).Content.ReadAsStringAsync());
        Assert.Equal("fred admin", await _fred.GetStringAsync("/services"));
        var history = (await _swarm.GetAsync("/skep/history?kind=user")).AsArray().Select(entry => $"{entry!["what"]} {entry["name"]}");
        Assert.Equal(["grant operator to gina", "revoke gina"], history);
    }

    [Fact]
    public async Task The_state_overrules_the_file_and_a_certificate_of_the_same_name_is_nobody()
    {
        using var forged = ClientOf("forged", Credential.Issue(new("fred", Permit.All, HasToken: false, Days: 1), DateTimeOffset.UtcNow));
        Assert.Equal(HttpStatusCode.Unauthorized, (await forged.GetAsync("/services")).StatusCode);
        await Users.RevokeAsync("fred", CancellationToken.None);
        Assert.Equal(HttpStatusCode.Unauthorized, (await _fred.GetAsync("/services")).StatusCode);
    }

    [Fact]
    public async Task The_credential_of_a_request_has_access_until_it_expires_or_is_revoked()
    {
        var (credential, time) = (await _fred.GetStringAsync("/tasks"), new FakeTimeProvider(DateTimeOffset.UtcNow));
        bool HasAccess(TimeProvider clock) => new Credentials(new(() => this, clock), tls: null, clock).HasAccess(credential);
        Assert.True(HasAccess(time));
        time.Advance(TimeSpan.FromDays(2));
        Assert.False(HasAccess(time));
        await Users.RevokeAsync("fred", CancellationToken.None);
        Assert.False(HasAccess(TimeProvider.System));

        var successor = Credential.Issue(new("fred", Permit.All, HasToken: false, Days: 1), DateTimeOffset.UtcNow);
        await Users.GrantAsync("fred", successor, former: null, CancellationToken.None);
        Assert.False(HasAccess(TimeProvider.System));
    }

    [Fact]
    public async Task A_manager_replaces_the_stamp_of_a_lease_and_refuses_a_stale_token()
    {
        using var deployer = DockerApi.Connect($"unix://{_swarm.SocketPath}", permit: Permit.Parse("deployer:shop"));
        var labels = new Dictionary<string, string>
        {
            [RecordLabels.Kind] = RecordLabels.Lease,
            [LeaseLabels.Token] = "mine",
            [LeaseLabels.Stamp] = "admin host 0",
        };
        var id = await deployer.Configs.CreateAsync(new() { Name = "shop.project.lease", Labels = labels, Data = [1] }, default);
        var stamp = _swarm.Store.Read(state => LeaseStamp.Of(state, state.Configs[id]));
        Assert.Equal(new(Permit.Parse("deployer:shop"), Credentials.Host), stamp);

        string? RefusalOf(string leases) => _swarm.Store.Read(state => LeaseFence.RefusalOf(state, leases))?.Message;
        Assert.Null(RefusalOf($"{id}=mine"));
        Assert.All([$"{id}=other", $"{id}=", id, $"{id}=mine,gone=mine"],
            leases => Assert.StartsWith(LeaseToken.Refusal, RefusalOf(leases), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Without_a_quorum_users_only_read_and_a_locked_manager_only_unlocks()
    {
        _hasQuorum = false;
        Assert.Equal("fred viewer", await _fred.GetStringAsync("/services"));
        foreach (var path in (string[])["/services/create", "/containers/create"])
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await _fred.PostAsync(path, null)).StatusCode);
        _isLocked = true;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await _fred.GetAsync("/services")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await _fred.PostAsync("/swarm/unlock", null)).StatusCode);
        (_hasQuorum, _isLocked) = (true, false);
        Assert.Equal("fred admin", await _fred.GetStringAsync("/services"));
    }

    [Fact]
    public async Task Nobody_removes_the_list_and_only_admins_change_it()
    {
        Assert.Contains("in use", (await Assert.ThrowsAsync<DockerException>(
            () => _admin.Configs.DeleteAsync(UserList.ConfigName, CancellationToken.None))).Message);
        using var api = DockerApi.Connect($"unix://{_swarm.SocketPath}", permit: Permit.Parse("operator"));
        Assert.Equal(403, (await Assert.ThrowsAsync<DockerException>(
            () => new ClusterUsers(api).RevokeAsync("fred", CancellationToken.None))).Status);
        var credential = Credential.Issue(new("fred", Permit.All, HasToken: false, Days: 1), DateTimeOffset.UtcNow);
        await Assert.ThrowsAsync<AccessChangedException>(
            () => Users.GrantAsync("fred", credential, former: null, CancellationToken.None));
    }

    private string In(string name) => Path.Combine(_work.FullName, name);

    private HttpClient ClientOf(string name, Credential credential)
    {
        var folder = _work.CreateSubdirectory(name).FullName;
        File.WriteAllText($"{folder}/ca.pem", _folder.Authority);
        if (credential.Token is null)
        {
            File.WriteAllText($"{folder}/cert.pem", credential.Certificate);
            File.WriteAllText($"{folder}/key.pem", credential.Key);
        }
        return new(DockerTls.Handler(folder))
        {
            BaseAddress = new($"https://{_host.TcpEndPoints.Single()}"),
            DefaultRequestHeaders = { Authorization = credential.Token is null ? null : new("Bearer", credential.Token) },
        };
    }
}
