using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>The client while a manager fails. The deployment simulation tests what becomes of writes.</summary>
public sealed class AnyManagerTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly FakeManager[] _managers = [new("m0"), new("m1")];
    private readonly ConcurrentQueue<string> _reports = new();
    private readonly DockerApi _api;

    public AnyManagerTests() => _api = Connect(TimeSpan.Zero);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _api.Dispose();

    [Fact]
    public async Task A_read_moves_from_a_silent_manager_to_another_and_back()
    {
        Assert.Equal("m0", await ReadAsync());
        _managers[0].IsSilent = true;
        Assert.Equal("m1", await ReadAsync());
        (_managers[0].IsSilent, _managers[1].IsSilent) = (false, true);
        Assert.Equal("m0", await ReadAsync());
    }

    [Fact]
    public async Task A_long_poll_stays_with_a_manager_that_answers_pings()
    {
        var poll = _api.ReadBytesAsync("/poll", Cancellation);
        await Eventually.TrueAsync(() => _managers[0].Requests.Count(path => path == "/_ping") > 5, Tick);
        _managers[0].News.SetResult();
        Assert.Equal("m0"u8.ToArray(), await poll);
        Assert.Empty(_managers[1].Requests);
    }

    [Theory]
    [InlineData("/exec/e1/start")]
    [InlineData("/containers/c1/exec")]
    [InlineData("/skep/tokens/create")]
    public async Task A_write_that_cannot_be_resolved_fails_and_is_not_repeated(string path)
    {
        using var api = Connect(RetryPolicy.DefaultTimeout);
        await ReadAsync(api);
        _managers[0].IsSilent = true;
        await Assert.ThrowsAsync<DockerConnectionException>(() => FinishAsync(api.PostAsync(path, new JsonObject(), Cancellation)));
        Assert.Equal("m1", await ReadAsync(api));
        Assert.Contains(path, _managers[0].Requests);
        Assert.DoesNotContain(path, _managers[1].Requests);
    }

    [Fact]
    public async Task A_connection_to_one_manager_never_reaches_another()
    {
        await ReadAsync();
        var engine = _api.OnThisManager();
        _managers[0].IsUnavailable = true;
        _managers[0].LacksLeader = true;
        await Assert.ThrowsAsync<DockerException>(() => ReadAsync());
        Assert.Equal("m1", await ReadAsync());
        await Assert.ThrowsAsync<DockerException>(() => ReadAsync(engine));
    }

    [Fact]
    public async Task A_stream_fails_when_its_manager_falls_silent()
    {
        await using var stream = await _api.FollowAsync("/stream", Cancellation);
        var read = stream.ReadAsync(new byte[1], Cancellation).AsTask();
        await Eventually.TrueAsync(() => _managers[0].Requests.Count(path => path == "/_ping") > 5, Tick);
        Assert.False(read.IsCompleted);
        _managers[0].IsSilent = true;
        await Assert.ThrowsAnyAsync<IOException>(() => FinishAsync(read));
    }

    [Theory]
    [InlineData(false, false, "m1")]
    [InlineData(false, true, "m0")]
    [InlineData(true, true, "m1")]
    public async Task A_manager_without_a_leader_is_the_last_choice(bool isFirstSilent, bool isSecondWithoutLeader, string chosen)
    {
        (_managers[0].LacksLeader, _managers[0].IsSilent, _managers[1].LacksLeader) = (true, isFirstSilent, isSecondWithoutLeader);
        Assert.Equal(chosen, await ReadAsync());
    }

    [Fact]
    public async Task Requests_share_one_deadline_for_an_outage()
    {
        using var api = Connect(RetryPolicy.DefaultTimeout);
        await ReadAsync(api);
        (_managers[0].IsUnavailable, _managers[0].LacksLeader) = (true, true);
        Assert.Equal("m1", await ReadAsync(api));

        _managers[1].IsUnavailable = true;
        var began = _time.GetTimestamp();
        await Assert.ThrowsAsync<DockerException>(() => ReadAsync(api));
        Assert.True(_time.GetElapsedTime(began) >= RetryPolicy.DefaultTimeout);
        Assert.Contains("Retrying for", _reports.First(), StringComparison.Ordinal);
        // The clock stands still now, so any further wait would never end.
        await Assert.ThrowsAsync<DockerException>(() => api.ReadBytesAsync("/nodes", Cancellation));
    }

    [Fact]
    public async Task An_address_that_has_never_been_a_manager_fails_at_once()
    {
        using var api = Connect(RetryPolicy.DefaultTimeout);
        (_managers[0].IsOldWorker, _managers[1].IsOldWorker) = (true, true);
        var refusal = await Assert.ThrowsAsync<DockerException>(() => api.ReadBytesAsync("/nodes", Cancellation));
        Assert.Equal(DockerError.NotManager, refusal.Error);
    }

    [Theory]
    [InlineData("/version")]
    [InlineData("/networks")]
    [InlineData("/skep/admission")]
    public async Task The_engine_that_answers_while_skepd_is_down_does_not_pass_for_a_stock_manager(string path)
    {
        await ReadAsync();
        _managers[0].IsOldWorker = true;
        Assert.Equal("m1"u8.ToArray(), await _api.ReadBytesAsync(path, Cancellation));
    }

    [Fact]
    public async Task A_skepd_in_front_of_a_stock_manager_lacks_its_own_routes_and_is_not_waited_for()
    {
        using var api = Connect(RetryPolicy.DefaultTimeout);
        await ReadAsync(api);
        _managers[0].FrontsStock = true;
        var refusal = await Assert.ThrowsAsync<DockerException>(() => api.ReadBytesAsync("/skep/backup", Cancellation));
        Assert.Equal(DockerError.UnknownRoute, refusal.Error);
    }

    [Fact]
    public async Task An_old_engine_that_answers_for_a_stopped_skepd_is_left()
    {
        _managers[0].IsOldWorker = true;
        Assert.Equal("m1", await ReadAsync());
    }

    [Fact]
    public async Task A_write_that_a_worker_has_refused_goes_to_another_manager()
    {
        await ReadAsync();
        _managers[0].IsOldWorker = true;
        await _api.PostAsync("/skep/tokens/create", new JsonObject(), Cancellation);
        Assert.Contains("/skep/tokens/create", _managers[1].Requests);

        _managers[1].IsOldWorker = true;
        var refusal = await Assert.ThrowsAsync<DockerException>(() => _api.PostAsync("/services/create", new JsonObject(), Cancellation));
        Assert.Contains("not a swarm manager", refusal.Message, StringComparison.Ordinal);
    }

    private DockerApi Connect(TimeSpan timeout) => DockerApi.ConnectToAny(
        [.. _managers.Select(manager => DockerApi.Connect(manager, manager.Name))], new(_time, timeout, _reports.Enqueue));

    private void Tick() => _time.Advance(TimeSpan.FromSeconds(1));

    private async Task<T> FinishAsync<T>(Task<T> call)
    {
        await Eventually.TrueAsync(() => call.IsCompleted, Tick);
        return await call;
    }

    private async Task<string> ReadAsync(DockerApi? api = null) =>
        Encoding.UTF8.GetString(await FinishAsync((api ?? _api).ReadBytesAsync("/nodes", Cancellation)));

    private sealed class FakeManager(string name) : HttpMessageHandler
    {
        public string Name => name;

        public bool IsSilent { get; set; }

        public bool IsUnavailable { get; set; }

        /// <summary>Docker 20.10 answers pings without saying what it is in the swarm.</summary>
        public bool IsOldWorker { get; set; }

        public bool LacksLeader { get; set; }

        public bool FrontsStock { get; set; }

        public TaskCompletionSource News { get; } = new();

        public ConcurrentQueue<string> Requests { get; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.AbsolutePath;
            path = path.StartsWith("/v1.", StringComparison.Ordinal) ? path[path.IndexOf('/', 1)..] : path;
            Requests.Enqueue(path);
            if (IsSilent)
                await Task.Delay(Timeout.Infinite, cancellationToken);
            if (path == "/poll")
                await News.Task.WaitAsync(cancellationToken);
            var isRefused = IsOldWorker && path is not ("/_ping" or "/version" or "/networks" or "/skep/admission");
            isRefused |= FrontsStock && path == "/skep/backup";
            var text = FrontsStock ? """{"Components":[{"Name":"Skep","Details":{"SwarmManager":"engine"}}]}""" : name;
            var answer = new HttpResponseMessage
            {
                Content = path == "/stream"
                    ? new StreamContent(new Pipe().Reader.AsStream())
                    : new StringContent(isRefused ? """{"message":"This node is not a swarm manager."}""" : text),
            };
            answer.Headers.Add("Api-Version", "1.41");
            if (isRefused || (IsUnavailable && path != "/_ping"))
                answer.StatusCode = System.Net.HttpStatusCode.ServiceUnavailable;
            if (!IsOldWorker)
                answer.Headers.Add("Server", "Skep/0.5.0");
            if (LacksLeader)
                answer.Headers.Add(Docker.PingHeaders.NoLeader, "true");
            return answer;
        }
    }
}
