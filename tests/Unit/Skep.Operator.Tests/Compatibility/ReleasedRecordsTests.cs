using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.Client;
using Skep.Client.View;
using Skep.Docker;
using Skep.Docker.Grants;
using Skep.Docker.Json;
using Skep.Edge.Certificates;
using Skep.Hosts.Access;
using Skep.Images;
using Skep.Operations.GitOps;
using Skep.Routes;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.UnitTests.Api.Access;
using Skep.Volumes.Saving;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;
using Xunit;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Compatibility;

/// <summary>Today's code reads the records that a release has written. lab/records creates the fixtures.</summary>
public abstract class ReleasedRecordsTests(string version) : IAsyncLifetime
{
    private readonly JsonNode _fixture =
        JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Compatibility", $"records-{version}.json")))!;

    private TeamsHost _teams = null!;
    private DockerApi _api = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private List<Types.ConfigSpec> Configs => Specs<Types.ConfigSpec>("Configs");

    private List<Types.SecretSpec> Secrets => Specs<Types.SecretSpec>("Secrets");

    public async ValueTask InitializeAsync()
    {
        _teams = await TeamsHost.StartAsync();
        _api = DockerApi.Connect($"unix://{_teams.As("admin").SocketPath}");
        foreach (var config in Configs)
            await _api.Configs.CreateAsync(config, Cancellation);
        foreach (var secret in Secrets)
        {
            // A lock's data means nothing, and was gone before it could be read.
            await _api.Secrets.CreateAsync(new() { Name = secret.Name, Labels = secret.Labels, Data = secret.Data ?? [0] }, Cancellation);
        }
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        _api.Dispose();
        return _teams.DisposeAsync();
    }

    [Fact]
    public void The_reference_lists_each_record()
    {
        var patterns = File.ReadLines(Path.Combine(SourceTree.Root, "docs/reference/records.md"))
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(line => $"^{Regex.Replace(Regex.Escape(line.Split('`')[1]), @"[A-Z]+|\\\*", ".*")}$")
            .ToList();
        var names = Configs.Select(config => config.Name).Concat(Secrets.Select(secret => secret.Name));
        Assert.All(names, name => Assert.Contains(patterns, pattern => Regex.IsMatch(name, pattern)));
    }

    [Fact]
    public async Task Releases_volume_records_and_leases()
    {
        var release = (await new ReleaseStore(_api).ReadAsync("shop", Cancellation)).Current!;
        Assert.Equal("shop_web", Assert.Single(release.Content!.Services).Name);
        Assert.Equal(Configs.Single(config => config.Name == release.ConfigName).Labels, release.ToLabels());
        Assert.Equal("m1", (await new VolumeRecordStore(_api).ReadAllAsync(Cancellation))["shop_data"].Hostname);

        var context = new DeployContext(_api, TimeProvider.System, new LineProgress(_ => { }));
        Assert.Contains("skep deploy", await new Lease(context, "project", "shop").HolderAsync(Cancellation), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Users_and_the_key_of_their_ca()
    {
        var users = new ClusterUsers(_api);
        Assert.Equal("viewer", (await users.ReadAsync(Cancellation))!.List.Find("ann")!.Permit.ToString());
        Assert.Contains("PRIVATE KEY", (await users.ReadKeyAsync(Cancellation))!.Key, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_key_of_the_registry()
    {
        var key = Configs.Single(config => config.Name == BuiltInRegistry.KeyConfig).Data!;
        Assert.Equal(StoreKey.Make().Length, key.Length);
        Assert.NotNull(await _api.ConfigRecords.FindAsync(BuiltInRegistry.KeyConfig, Cancellation));
    }

    [Fact]
    public async Task Certificates_orders_and_letters()
    {
        var key = Secret("skep-edge_key").Data!;
        var store = new CertificateStore(_api, key);
        var stored = await store.ReadAsync(Cancellation);

        var certificate = stored.Certificates.Single(one => one.Host == "shop.test");
        Assert.Contains("PRIVATE KEY", SealedCertificate.Open(key, certificate.Content), StringComparison.Ordinal);
        Assert.Contains(stored.Orders, one => one.Order.Host == "shop.test");
        Assert.Contains("PRIVATE KEY", await store.OpenAsync(Assert.Single(stored.Letters).Spec.Data!, Cancellation), StringComparison.Ordinal);
        Assert.Contains("PRIVATE KEY", await store.NeedAccountAsync(() => "", Cancellation), StringComparison.Ordinal);
        Assert.Contains("CERTIFICATE", await store.FindRootAsync(Cancellation), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Probes_and_request_counts()
    {
        var configs = (await StockAddresses.ConfigsAsync(_api, Cancellation)).ToDictionary(one => one.Spec.Name, one => one.Spec.Labels!);
        Assert.NotNull(RouteProbes.Read(configs[EdgeNames.Probes])!.At);
        Assert.NotEqual(0, RouteTraffic.Read(configs[EdgeNames.Traffic], "shop_web").Total);
    }

    [Fact]
    public async Task Backups_and_their_keys()
    {
        var record = (await BackupRecord.ListAsync(_api, Cancellation))["shop_data"];
        var (key, scheduler) = (TextOf(VolumeLabels.KeySecret), new SchedulerService(_api));

        Assert.NotNull(record.State.Saved);
        Assert.Equal(Passwords.Of(key, "shop_data"), BackupStorage.PasswordIn(TextOf(record.Name)));
        Assert.Equal("node:m1", await scheduler.StorageAsync(Cancellation));
        Assert.Equal("node:m1", BackupStorage.Read(TextOf("skep-volumes_backup-storage-")).Address);
    }

    [Fact]
    public async Task A_followed_repository()
    {
        var followed = Assert.Single(await FollowedRepositories.ListAsync(_api, Cancellation));
        var settings = JsonSerializer.Deserialize(TextOf(Wire.FollowedRepository.Prefix), FollowJson.Default.FollowSettings)!;
        Assert.Equal(("blog", "https://127.0.0.1:1/blog.git", "main"), (followed.Name, settings.Url, settings.Branch));
    }

    private List<T> Specs<T>(string kind) => [.. _fixture[kind]!.AsArray().Select(spec => spec.Deserialize(GoJson.TypeOf<T>())!)];

    private Types.SecretSpec Secret(string prefix) =>
        Secrets.First(secret => secret.Name.StartsWith(prefix, StringComparison.Ordinal));

    private string TextOf(string secret) => Encoding.UTF8.GetString(Secret(secret).Data!);

    public sealed class Release030() : ReleasedRecordsTests("0.3.0");

    public sealed class Release040() : ReleasedRecordsTests("0.4.0")
    {
        [Fact]
        public async Task The_generation_of_a_volume()
        {
            var record = (await new VolumeRecordStore(_api).ReadAllAsync(Cancellation))["shop_data"];
            var stored = Configs.Single(config => config.Name == record.ConfigName).Labels!;
            Assert.Equal(stored["io.skep.volume.generation"], $"{record.Generation}");
            Assert.Equal(stored, record.ToLabels());
        }

        [Fact]
        public void The_backup_order_of_a_deployer()
        {
            var order = Assert.Single(Configs.Select(config => BackupOrder.Parse(config.Labels)).OfType<BackupOrder>());
            Assert.Equal(("shop", "shop_data"), (order.Project, Assert.Single(order.Volumes)));
            Assert.NotEqual(BackupOrderState.Waiting, order.State);
        }

        [Fact]
        public void A_grant_of_host_access()
        {
            var grant = HostGrant.Of(Assert.Single(Specs<Types.ServiceSpec>("Services")).TaskTemplate.ContainerSpec)!;
            Assert.Equal(["pid"], grant.Namespaces!);
            Assert.Equal(["c 188:* rw"], grant.DeviceRules!);
            Assert.Equal(new DeviceMapping("/dev/net/tun", "/dev/radio", "rw"), Assert.Single(grant.Devices!));
        }
    }
}
