using Google.Protobuf.WellKnownTypes;
using Skep.Dispatch.LogSharing;

namespace Skep.Dispatch.Logs;

/// <summary>Asks the other managers, for one reader, for the logs of their nodes, and passes them to the subscription.</summary>
/// <remarks>
/// For a reader that follows, it asks a lost manager again for the messages since it was last heard, and a new one for those since the
/// last round. A node that moves to another manager meanwhile is asked again there, and may repeat messages.
/// </remarks>
internal sealed class LogsElsewhere : IAsyncDisposable
{
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(2);

    private readonly BackgroundWork _work;
    private readonly LogBroker _broker;
    private readonly LogSubscription _subscription;
    private readonly IManagerPeers _peers;
    private readonly DispatchOptions _options;
    private readonly TimeProvider _time;

    public LogsElsewhere(LogBroker broker, LogSubscription subscription, IManagerPeers peers, DispatchOptions options, TimeProvider time, ILogger logger)
    {
        _broker = broker;
        _subscription = subscription;
        _peers = peers;
        _options = options;
        _time = time;
        _work = new BackgroundWork(time, logger);
        if (subscription.Follows)
            _work.Keep("following service logs through the other managers", FollowAsync);
        else
            _work.Start("reading service logs through the other managers", _ => CollectAsync());
    }

    public ValueTask DisposeAsync() => _work.DisposeAsync();

    private async Task CollectAsync()
    {
        try
        {
            var request = new LogShareRequest { Selector = _subscription.Selector, Options = _subscription.Options, NodeIds = { _broker.Elsewhere(_subscription) } };
            if (request.NodeIds.Count > 0)
                await Task.WhenAll(_peers.Others.Select(peer => CollectFromAsync(peer, request))).ConfigureAwait(false);
        }
        finally
        {
            _broker.EndElsewhere(_subscription);
        }
    }

    private async Task CollectFromAsync(ManagerPeer peer, LogShareRequest request)
    {
        var asked = new HashSet<string>();
        var failures = new Dictionary<string, string>();
        try
        {
            await foreach (var share in AskAsync(peer, request).ConfigureAwait(false))
            {
                _broker.BegunElsewhere(_subscription, share.AskedNodeIds);
                asked.UnionWith(share.AskedNodeIds);
                foreach (var failure in share.Failures)
                    failures[failure.NodeId] = failure.Reason;
                await DeliverAsync(share).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is RpcException or IOException or OperationCanceledException)
        {
            // It is not known which of its nodes had sent everything.
            _broker.Absent(_subscription, peer.ManagerId);
            foreach (var nodeId in asked)
                failures[nodeId] = $"node {nodeId} disconnected unexpectedly";
        }
        foreach (var nodeId in asked)
            _broker.Done(_subscription, nodeId, failures.GetValueOrDefault(nodeId));
    }

    private async Task FollowAsync(CancellationToken ending)
    {
        var followed = new Dictionary<string, FollowedManager>();
        DateTimeOffset? lastRound = null;
        try
        {
            while (true)
            {
                var now = _time.GetUtcNow();
                foreach (var peer in _peers.Others)
                {
                    if (!followed.TryGetValue(peer.ManagerId, out var manager))
                        followed[peer.ManagerId] = manager = new(lastRound);
                    if (manager.Stream.IsCompleted)
                        manager.Stream = FollowOneAsync(peer, manager);
                    manager.NoteRound(now);
                }
                lastRound = now;
                await Task.Delay(RetryPeriod, _time, ending).ConfigureAwait(false);
            }
        }
        finally
        {
            await Task.WhenAll(followed.Values.Select(manager => manager.Stream)).ConfigureAwait(false);
        }
    }

    private async Task FollowOneAsync(ManagerPeer peer, FollowedManager manager)
    {
        var options = _subscription.Options.Clone();
        if (manager.Since is { } time)
        {
            options.Since = Timestamp.FromDateTimeOffset(time);
            options.Tail = 0;
        }
        try
        {
            await foreach (var share in AskAsync(peer, new LogShareRequest { Selector = _subscription.Selector, Options = options }).ConfigureAwait(false))
            {
                manager.NoteAnswer(_time.GetUtcNow());
                await DeliverAsync(share).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is RpcException or IOException or OperationCanceledException)
        {
            // The loop asks this manager again soon, unless the reader has left.
        }
        manager.NoteEnd();
    }

    /// <summary>Asks one manager. It counts as absent when it does not begin to answer in time; after that, its nodes may take their time.</summary>
    private async IAsyncEnumerable<LogShare> AskAsync(ManagerPeer peer, LogShareRequest request)
    {
        using var patience = new CancellationTokenSource(_options.PeerPatience, _time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, _work.Ending);
        using var call = new ManagerLogs.ManagerLogsClient(peer.Channel).Subscribe(request, cancellationToken: ended.Token);
        while (await call.ResponseStream.MoveNext(ended.Token).ConfigureAwait(false))
        {
            patience.CancelAfter(Timeout.InfiniteTimeSpan);
            yield return call.ResponseStream.Current;
        }
    }

    private async ValueTask DeliverAsync(LogShare share)
    {
        if (share.Messages.Count > 0)
            await _subscription.WriteAsync(share.Messages, _work.Ending).ConfigureAwait(false);
    }

    /// <summary>One manager's part of a followed log.</summary>
    private sealed class FollowedManager(DateTimeOffset? since)
    {
        private readonly Lock _lock = new();
        private DateTimeOffset? _since = since;
        private bool _isConnected;

        public Task Stream { get; set; } = Task.CompletedTask;

        /// <summary>When it was last connected; null for the reader's own options. Failed attempts do not count.</summary>
        public DateTimeOffset? Since
        {
            get
            {
                lock (_lock)
                    return _since;
            }
        }

        public void NoteAnswer(DateTimeOffset now)
        {
            lock (_lock)
                (_isConnected, _since) = (true, _isConnected ? _since : now);
        }

        public void NoteRound(DateTimeOffset now)
        {
            lock (_lock)
                _since = _isConnected ? now : _since;
        }

        public void NoteEnd()
        {
            lock (_lock)
                _isConnected = false;
        }
    }
}
