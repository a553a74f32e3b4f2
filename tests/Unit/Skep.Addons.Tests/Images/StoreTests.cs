using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Skep.Client;
using Skep.Images;
using Skep.Images.Archiving;
using Skep.Planning;
using Skep.Planning.Releases;
using Xunit;

namespace Skep.UnitTests.Images;

/// <summary>Two stores of one cluster, and those who push and pull.</summary>
public sealed class StoreTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-store-");
    private readonly StoreKey _key = new(StoreKey.Make());
    private readonly int[] _ports = [TestPort.Take(), TestPort.Take()];
    private readonly CancellationTokenSource _end = new();
    private readonly List<(StoreServer Server, Task Running)> _servers = [];

    private bool _hasTwo;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync()
    {
        Start(0);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        foreach (var (server, running) in _servers)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
            await server.DisposeAsync();
        }
        _end.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Only_what_the_store_lacks_travels()
    {
        using var client = Client();
        var large = Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(1 << 20));
        var first = await PushAsync(client, "shop/web", "1", SampleArchive.Docker(large, "a"));
        var second = await PushAsync(client, "shop/web", "2", SampleArchive.Docker(large, "b"));
        Assert.True(first.Sent > 1 << 20, $"{first.Sent}");
        Assert.InRange(second.Sent, 1, 1000);
        Assert.Equal(["shop/web:2", "shop/web:1"], (await client.ListAsync(Cancellation)).Select(image => image.Title));
    }

    [Fact]
    public async Task An_engine_pulls_by_tag_and_by_digest_and_goes_on_where_it_stopped()
    {
        using var client = Client();
        var pushed = await PushAsync(client, "web", "1", SampleArchive.Docker("some layer"));
        using var engine = Engine(_key.ReadPassword);
        foreach (var reference in (string[])["1", pushed.Digest])
        {
            using var answer = await engine.GetAsync($"/v2/web/manifests/{reference}", Cancellation);
            Assert.Equal(Manifest.ImageType, answer.Content.Headers.ContentType!.MediaType);
            Assert.Equal(pushed.Digest, Manifest.DigestOf(await answer.Content.ReadAsByteArrayAsync(Cancellation)));
        }
        using var rest = new HttpRequestMessage(HttpMethod.Get, $"/v2/web/blobs/{Manifest.DigestOf("some layer"u8)}") { Headers = { Range = new RangeHeaderValue(5, null) } };
        using var part = await engine.SendAsync(rest, Cancellation);
        Assert.Equal((HttpStatusCode.PartialContent, "layer"), (part.StatusCode, await part.Content.ReadAsStringAsync(Cancellation)));
    }

    [Fact]
    public async Task An_engine_gets_a_digest_only_from_a_repository_that_has_it()
    {
        using var client = Client();
        var theirs = await PushAsync(client, "blog/web", "1", SampleArchive.Docker("private"));
        await PushAsync(client, "shop/web", "1", SampleArchive.Docker("own"));
        using var engine = Engine(_key.ReadPassword);
        foreach (var path in (string[])[$"manifests/{theirs.Digest}", $"blobs/{Manifest.DigestOf("private"u8)}"])
        {
            using var own = await engine.GetAsync($"/v2/blog/web/{path}", Cancellation);
            using var foreign = await engine.GetAsync($"/v2/shop/web/{path}", Cancellation);
            Assert.Equal((HttpStatusCode.OK, HttpStatusCode.NotFound), (own.StatusCode, foreign.StatusCode));
        }
    }

    [Theory]
    [InlineData("its image")]
    [InlineData("an index of its image")]
    [InlineData("an index of an uploaded copy of its manifest")]
    public async Task A_limited_user_cannot_push_a_manifest_with_the_layers_of_another_project(string pushed)
    {
        using var admin = Client();
        await PushAsync(admin, "blog/web", "1", SampleArchive.Docker("private"));
        var image = new Manifest(await admin.ReadAsync("blog/web", "manifests/1", Cancellation));
        using var deployer = Limited("shop/");
        if (pushed.Contains("uploaded", StringComparison.Ordinal))
            await deployer.PutBlobAsync("shop/web", image.Content, Cancellation);

        var manifest = pushed == "its image" ? image : Manifest.IndexOf([image.Describe(platform: null)]);
        var refusal = await Assert.ThrowsAsync<CommandException>(() => deployer.TagAsync("shop/web", "1", manifest, Cancellation));
        Assert.Contains("has not been uploaded", refusal.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<CommandException>(
            () => deployer.ReadAsync("shop/web", $"blobs/{Manifest.DigestOf("private"u8)}", Cancellation));
    }

    [Fact]
    public async Task A_manifest_that_was_pushed_as_a_layer_is_no_image()
    {
        using var admin = Client();
        await PushAsync(admin, "blog/web", "1", SampleArchive.Docker("private"));
        var image = new Manifest(await admin.ReadAsync("blog/web", "manifests/1", Cancellation));
        using var deployer = Limited("shop/");
        await PushAsync(deployer, "shop/web", "1", SampleArchive.Docker(Encoding.UTF8.GetString(image.Content)));
        using var engine = Engine(_key.ReadPassword);
        using var answer = await engine.GetAsync($"/v2/shop/web/manifests/{image.Digest}", Cancellation);
        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
    }

    [Fact]
    public async Task A_limited_user_uploads_a_shared_layer_once_to_any_replica()
    {
        _hasTwo = true;
        Start(1);
        using var admin = Client();
        using var second = Client(1);
        await FirstAnswerAsync(second);
        await PushAsync(admin, "blog/web", "1", SampleArchive.Docker("base"));
        var image = new Manifest(await admin.ReadAsync("blog/web", "manifests/1", Cancellation));
        using var deployer = Limited("shop/");
        using var elsewhere = Limited("shop/", number: 1);
        foreach (var part in image.Needs)
            await elsewhere.PutBlobAsync("shop/web", await admin.ReadAsync("blog/web", $"blobs/{part}", Cancellation), Cancellation);
        await deployer.TagAsync("shop/web", "1", image, Cancellation);

        Assert.Equal(0, (await PushAsync(deployer, "shop/api", "1", SampleArchive.Docker("base"))).Sent);
    }

    [Fact]
    public async Task An_archive_gives_a_new_registry_its_images_unless_it_is_cut_off_or_damaged()
    {
        using var client = Client();
        await PushAsync(client, "shop/web", "1", SampleArchive.Docker("shared", "a"));
        await PushAsync(client, "shop/web", "2", SampleArchive.Docker("shared", "b"));
        var images = await client.ListAsync(Cancellation);
        using var written = new MemoryStream();
        await RegistryArchive.WriteAsync(client, images, written, Cancellation);
        var (archive, folder) = (written.ToArray(), Path.Combine(_folder.FullName, "1"));

        var damaged = archive.ToArray();
        damaged[512] ^= 1;
        await Assert.ThrowsAsync<InvalidDataException>(() => RegistryArchive.UnpackAsync(new MemoryStream(damaged), folder, Cancellation));
        byte[] cut = [.. archive[..(archive.AsSpan().IndexOf("images.json"u8))], .. new byte[1024]];
        await Assert.ThrowsAsync<InvalidDataException>(() => RegistryArchive.UnpackAsync(new MemoryStream(cut), folder, Cancellation));
        await RegistryArchive.UnpackAsync(new MemoryStream(archive), folder, Cancellation);

        Start(1, startsFromCopy: true);
        using var restored = Client(1);
        Assert.Equal(images, await restored.ListAsync(Cancellation));
        using var again = new MemoryStream();
        await RegistryArchive.WriteAsync(restored, images, again, Cancellation);
        Assert.Equal(archive, again.ToArray());
    }

    [Fact]
    public async Task The_rest_of_a_packed_layer_is_sent_unpacked()
    {
        var layer = new string('a', 200_000) + "end";
        using var client = Client();
        Assert.InRange((await PushAsync(client, "web", "1", SampleArchive.Docker(layer))).Sent, 1, 10_000);
        using var engine = Engine(_key.ReadPassword);
        using var rest = new HttpRequestMessage(HttpMethod.Get, $"/v2/web/blobs/{Manifest.DigestOf(Encoding.UTF8.GetBytes(layer))}");
        rest.Headers.Range = new(199_999, null);
        rest.Headers.AcceptEncoding.Add(new("gzip"));
        using var part = await engine.SendAsync(rest, Cancellation);
        Assert.Equal("bytes 199999-200002/200003", $"{part.Content.Headers.ContentRange}");
        Assert.Equal((HttpStatusCode.PartialContent, "aend"), (part.StatusCode, await part.Content.ReadAsStringAsync(Cancellation)));
    }

    [Fact]
    public async Task What_had_a_tag_before_stays_for_the_services_that_need_it()
    {
        using var client = Client();
        var first = await PushAsync(client, "web", "latest", SampleArchive.Docker("a"));
        var second = await PushAsync(client, "web", "latest", SampleArchive.Docker("b"));
        var images = await client.ListAsync(Cancellation);
        Assert.Equal(2, images.Count);
        Assert.Equal(second.Digest, images.Single(image => image.Tag == "latest").Digest);
        var users = new ImageUsers([new() { Spec = new() { Name = "shop", TaskTemplate = new() { ContainerSpec = new() { Image = $"{StoreService.Registry}/web:latest@{first.Digest}" } } } }], []);
        Assert.Equal(["shop"], users.Of(images.Single(image => image.Digest == first.Digest)));
        var spec = new Docker.Types.ServiceSpec { Name = "old", TaskTemplate = new() { ContainerSpec = new() { Image = $"{StoreService.Registry}/web:1@{first.Digest}" } } };
        var content = new Deployment { Name = "old", Networks = [], Configs = [], Secrets = [], Findings = [], Services = [new("old", spec, new Dictionary<string, Readiness>(), [])] };
        Release[] releases = [new("old", 1) { Outcome = Release.Succeeded, Content = content }];
        var released = images.Single(image => image.Digest == first.Digest);
        Assert.Equal(["old"], new ImageUsers([new() { Spec = new() { Labels = Labels.Of("old") } }], releases).Of(released));
        Assert.Empty(new ImageUsers([], releases).Of(released));
        Assert.Empty(users.Of(images.Single(image => image.Tag == "latest")));
    }

    [Fact]
    public async Task Without_a_password_there_is_nothing_and_nodes_may_only_read()
    {
        using var stranger = Engine("guessed");
        Assert.Equal(HttpStatusCode.Unauthorized, (await stranger.GetAsync("/v2/", Cancellation)).StatusCode);
        using var node = Engine(_key.ReadPassword);
        Assert.Equal(HttpStatusCode.OK, (await node.GetAsync("/v2/", Cancellation)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.PutAsync("/v2/web/manifests/1", new StringContent("{}"), Cancellation)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.GetAsync("/images", Cancellation)).StatusCode);
    }

    [Fact]
    public async Task Architectures_that_are_pushed_one_by_one_share_an_index()
    {
        using var client = Client();
        using var node = Engine(_key.ReadPassword);
        Assert.Empty(await client.ArchitecturesAsync("skep", "1", Cancellation));
        foreach (var architecture in (string[])["arm64", "amd64", "arm64"])
        {
            using var archive = await SampleArchive.OpenAsync(SampleArchive.Docker(architecture));
            await client.AddArchitectureAsync(archive, "skep", "1", architecture, Cancellation);
            var index = new Manifest(await node.GetByteArrayAsync("/v2/skep/manifests/1", Cancellation));
            var image = index.Images.Single(image => $"{image["platform"]!["architecture"]}" == architecture);
            Assert.Equal(archive.Root.Content, await node.GetByteArrayAsync($"/v2/skep/manifests/{image["digest"]}", Cancellation));
        }
        Assert.Equal(["amd64", "arm64"], await client.ArchitecturesAsync("skep", "1", Cancellation));
    }

    [Fact]
    public async Task Bad_input_is_refused()
    {
        using var writer = new HttpClient { BaseAddress = Address(0), DefaultRequestHeaders = { Authorization = _key.Writer } };
        foreach (var (path, body, status) in ((string, string, HttpStatusCode)[])[
            ($"/v2/web/blobs/uploads/?digest={Manifest.DigestOf("a"u8)}", "b", HttpStatusCode.BadRequest),
            ("/v2/web/blobs/uploads/?digest=sha256:../../../etc/passwd", "b", HttpStatusCode.NotFound),
            ($"/v2/../web/blobs/uploads/?digest={Manifest.DigestOf("a"u8)}x", "b", HttpStatusCode.NotFound)])
            Assert.Equal(status, (await writer.PostAsync(path, new StringContent(body), Cancellation)).StatusCode);
        foreach (var manifest in (string[])["", "{}", "[]", "{\"config\":{\"digest\":5}}", "{\"config\":{},\"layers\":[7]}"])
            Assert.Equal(HttpStatusCode.BadRequest, (await writer.PutAsync("/v2/web/manifests/1", new StringContent(manifest), Cancellation)).StatusCode);
        var missing = $$"""{"config":{"digest":"{{Manifest.DigestOf("a"u8)}}"},"layers":[]}""";
        Assert.Equal(HttpStatusCode.NotFound, (await writer.PutAsync("/v2/web/manifests/1", new StringContent(missing), Cancellation)).StatusCode);
    }

    [Fact]
    public async Task A_new_store_fills_itself_and_a_removed_image_stays_away()
    {
        using var client = Client();
        Assert.Equal("1/1", (await PushAsync(client, "web", "1", SampleArchive.Docker("a"))).Copies);
        _hasTwo = true;
        Start(1);
        using var other = Client(1);
        await Eventually.SeeAsync("the image on the new store", 20, () => other.ListAsync(Cancellation), images => images.Count == 1);
        Assert.Equal("2/2", (await PushAsync(client, "web", "2", SampleArchive.Docker("b"))).Copies);
        await client.RemoveAsync((await client.ListAsync(Cancellation))[0], Cancellation);
        Assert.Equal(["web:1"], (await other.ListAsync(Cancellation)).Select(image => image.Title));
    }

    [Fact]
    public async Task A_new_replica_does_not_serve_before_it_has_the_images()
    {
        using var client = Client();
        await PushAsync(client, "web", "1", SampleArchive.Docker("a"));
        Start(1, startsFromCopy: true);
        using var other = Client(1);
        await Task.Delay(TimeSpan.FromSeconds(1), Cancellation);
        await Assert.ThrowsAsync<CommandException>(() => other.ListAsync(Cancellation));
        Assert.False(new StoreFiles(Path.Combine(_folder.FullName, "1")).IsComplete);

        _hasTwo = true;
        Assert.Equal(["web:1"], await FirstAnswerAsync(other));
    }

    [Fact]
    public async Task A_replica_with_the_volume_of_an_earlier_version_serves_alone()
    {
        _folder.CreateSubdirectory("1/records");
        Start(1, startsFromCopy: true);
        using var client = Client(1);
        Assert.Empty(await FirstAnswerAsync(client));
    }

    [Fact]
    public async Task A_replica_lists_the_copies_of_those_that_answer()
    {
        using var client = Client();
        await PushAsync(client, "web", "1", SampleArchive.Docker("a"));
        using var writer = new HttpClient { BaseAddress = Address(0), DefaultRequestHeaders = { Authorization = _key.Writer } };
        async Task<IReadOnlyList<ReplicaImages>> CopiesAsync() =>
            (await writer.GetFromJsonAsync("/copies", StoreJson.Default.IReadOnlyListReplicaImages, Cancellation))!;
        _hasTwo = true;
        Assert.Contains("127.0.0.1", Assert.Single(await CopiesAsync()).Addresses);
        Start(1, startsFromCopy: true);
        await Eventually.SeeAsync("two copies", 20, CopiesAsync, copies => copies.Count(copy => copy.Images.Count == 1) == 2);
        using var node = Engine(_key.ReadPassword);
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.GetAsync("/copies", Cancellation)).StatusCode);
    }

    [Fact]
    public async Task Replicas_that_started_apart_get_each_others_images_on_request()
    {
        Start(1);
        using StoreClient client = Client(), other = Client(1);
        await FirstAnswerAsync(other);
        await PushAsync(client, "web", "1", SampleArchive.Docker("a"));
        await PushAsync(other, "db", "1", SampleArchive.Docker("b"));
        _hasTwo = true;
        await client.SynchronizeAsync(Cancellation);
        Assert.Equal((2, 2), ((await client.ListAsync(Cancellation)).Count, (await other.ListAsync(Cancellation)).Count));
    }

    private static async Task<IEnumerable<string>> FirstAnswerAsync(StoreClient client)
    {
        for (var attempts = 0; ; attempts++)
        {
            try
            {
                return (await client.ListAsync(Cancellation)).Select(image => image.Title);
            }
            catch (CommandException) when (attempts < 400)
            {
                await Task.Delay(50, Cancellation);
            }
        }
    }

    private void Start(int number, bool startsFromCopy = false)
    {
        var server = new StoreServer(Path.Combine(_folder.FullName, $"{number}"), _key, _ports[number], _ => Task.FromResult<IReadOnlyList<Uri>>(_hasTwo ? [Address(1 - number)] : []))
        {
            StartsFromCopy = startsFromCopy,
        };
        _servers.Add((server, server.RunAsync(_end.Token)));
    }

    private Uri Address(int number) => new($"http://127.0.0.1:{_ports[number]}");

    private StoreClient Client(int number = 0) => new(_key, cancellation => SocketStream.OpenAsync(new IPEndPoint(IPAddress.Loopback, _ports[number]), cancellation));

    /// <summary>A client whose requests a manager passes on.</summary>
    private StoreClient Limited(string scope, int number = 0) => new(new Scoping(scope, _key, Address(number)));

    private HttpClient Engine(string password) => new() { BaseAddress = Address(0), DefaultRequestHeaders = { Authorization = new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"{StoreKey.User}:{password}"))) } };

    private static async Task<PushResult> PushAsync(StoreClient client, string name, string tag, string file)
    {
        using var archive = await SampleArchive.OpenAsync(file);
        return await client.PushAsync(archive, name, tag, isDeployed: false, progress: null, Cancellation);
    }

    private sealed class Scoping(string scope, StoreKey key, Uri address) : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            (request.RequestUri, request.Headers.Authorization) = (new(address, request.RequestUri!.PathAndQuery), key.Writer);
            request.Headers.Add("Skep-Scope", scope);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
