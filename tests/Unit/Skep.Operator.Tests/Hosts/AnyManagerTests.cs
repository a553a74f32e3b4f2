using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>A client that stays connected, such as the dashboard, while a manager loses power.</summary>
public sealed class AnyManagerTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly FakeManager[] _managers = [new(), new()];
    private readonly ConcurrentQueue<(int From, int To)> _changes = new();
    private readonly AnyManager _any;
    private readonly HttpClient _client;

    public AnyManagerTests() => _client = new(_any = new AnyManager(
        [.. _managers.Select((manager, index) => (new Uri($"http://m{index}"), (HttpMessageHandler)manager))],
        (from, to) => _changes.Enqueue((from, to)),
        _time));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task A_read_moves_from_a_silent_manager_to_another_and_back()
    {
        Assert.Equal("m0", await ReadAsync());
        _managers[0].IsSilent = true;
        Assert.Equal("m1", await ReadAsync());
        (_managers[0].IsSilent, _managers[1].IsSilent) = (false, true);
        Assert.Equal("m0", await ReadAsync());
        Assert.Equal([(0, 1), (1, 0)], _changes);
    }

    [Fact]
    public async Task A_long_poll_stays_with_a_manager_that_answers_pings()
    {
        var poll = _client.GetStringAsync(new Uri("http://docker/poll"), Cancellation);
        await Eventually.TrueAsync(() => _managers[0].Requests.Count(path => path == "/_ping") > 5, Tick);
        _managers[0].News.SetResult();
        Assert.Equal("m0", await poll);
        Assert.Empty(_managers[1].Requests);
    }

    [Fact]
    public async Task A_write_is_not_repeated_on_another_manager()
    {
        await ReadAsync();
        _managers[0].IsSilent = true;
        using var stop = new CancellationTokenSource();
        var write = _client.PostAsync(new Uri("http://docker/services/create"), null, stop.Token);
        Assert.Equal("m1", await ReadAsync());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);
        Assert.DoesNotContain("/services/create", _managers[1].Requests);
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
    public async Task A_retried_read_leaves_a_manager_that_has_become_unavailable()
    {
        using var api = DockerApi.Connect(_any, "cluster");
        async Task<byte[]> RetryAsync()
        {
            api.RetryReads(new(_time, _ => { }));
            return await api.ReadBytesAsync("/nodes", Cancellation);
        }

        await api.ReadBytesAsync("/nodes", Cancellation);
        _managers[0].IsUnavailable = true;
        var read = RetryAsync();
        await Eventually.TrueAsync(() => read.IsCompleted, Tick);
        Assert.Equal("m1"u8.ToArray(), await read);
        _managers[1].IsUnavailable = true;
        await Assert.ThrowsAsync<DockerException>(() => api.ReadBytesAsync("/nodes", Cancellation));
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
        using var spec = new StringContent("{}");
        using var answer = await _client.PostAsync(new Uri("http://docker/services/create"), spec, Cancellation);
        Assert.Equal("m1", await answer.Content.ReadAsStringAsync(Cancellation));

        _managers[1].IsOldWorker = true;
        using var refusal = await _client.PostAsync(new Uri("http://docker/services/create"), spec, Cancellation);
        Assert.Contains("not a swarm manager", await refusal.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
    }

    private void Tick() => _time.Advance(TimeSpan.FromSeconds(1));

    private async Task<string> ReadAsync()
    {
        var read = _client.GetStringAsync(new Uri("http://docker/nodes"), Cancellation);
        await Eventually.TrueAsync(() => read.IsCompleted, Tick);
        return await read;
    }

    private sealed class FakeManager : HttpMessageHandler
    {
        public bool IsSilent { get; set; }

        public bool IsUnavailable { get; set; }

        /// <summary>Docker 20.10 answers pings without saying what it is in the swarm.</summary>
        public bool IsOldWorker { get; set; }

        public bool LacksLeader { get; set; }

        public TaskCompletionSource News { get; } = new();

        public ConcurrentQueue<string> Requests { get; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var address = request.RequestUri!;
            Requests.Enqueue(address.AbsolutePath);
            if (IsSilent)
                await Task.Delay(Timeout.Infinite, cancellationToken);
            if (address.AbsolutePath == "/poll")
                await News.Task.WaitAsync(cancellationToken);
            var text = IsOldWorker ? "This node is not a swarm manager." : address.Host;
            var answer = new HttpResponseMessage { Content = new StringContent(text) };
            if (IsUnavailable || (IsOldWorker && address.AbsolutePath != "/_ping"))
                answer.StatusCode = System.Net.HttpStatusCode.ServiceUnavailable;
            if (LacksLeader)
                answer.Headers.Add(Docker.PingHeaders.NoLeader, "true");
            return answer;
        }
    }
}
