using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.Json;

namespace Skep.Images;

/// <summary>The other stores of the cluster. Each gets from the others what it lacks, so a new one fills itself.</summary>
/// <param name="find">Gives the addresses of the others that run.</param>
internal sealed class StorePeers(Func<CancellationToken, Task<IReadOnlyList<Uri>>> find, StoreKey key, StoreFiles files) : IDisposable
{
    /// <summary>Marks requests of stores, which ask no further ones.</summary>
    public const string Header = "Skep-Store";

    private const int MaxParallelRequests = 32;

    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RecordsLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CopyLimit = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan LostAfter = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly HttpClient _client = new(new SocketsHttpHandler { ConnectTimeout = ConnectLimit, PooledConnectionLifetime = Pause, ConnectCallback = ConnectAsync })
    {
        Timeout = CopyLimit,
        DefaultRequestHeaders = { { Header, "1" }, { "Accept-Encoding", "gzip" }, { "Authorization", key.Writer.ToString() } },
    };

    /// <summary>Copies what is missing, now and again, until it is cancelled.</summary>
    /// <param name="swept">Called after each cleanup.</param>
    public async Task RunAsync(Action swept, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(Pause);
        do
        {
            try
            {
                await CopyMissingAsync(cancellation);
                files.Sweep();
                swept();
            }
            catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
            {
                Tell($"cannot sync or clean up this registry replica; retrying later: {e.Message.TrimEnd('.')}. "
                    + "If this repeats, check this node's disk");
            }
        }
        while (await timer.WaitForNextTickAsync(cancellation));
    }

    /// <summary>Copies what is missing. A folder that has never been complete waits until it has all that another replica has.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        for (var attempts = 0; !await CopyMissingAsync(cancellation) && !files.IsComplete; attempts++)
        {
            if (attempts == 0)
                Tell("this node has no complete copy of the images yet. Waiting for a replica that has one");
            await Task.Delay(RetryDelay, cancellation);
        }
    }

    /// <summary>Learns all records of the others, and copies their images.</summary>
    /// <returns>Whether one has answered, and all images were copied.</returns>
    public async Task<bool> CopyMissingAsync(CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            var (hasAnswer, hasAll) = (false, true);
            foreach (var peer in await find(cancellation))
            {
                var records = await RecordsOfAsync(peer, cancellation);
                hasAnswer |= records is not null;
                foreach (var record in records ?? [])
                {
                    if (files.Records.Any(known => known.Title == record.Title && known.Changed >= record.Changed))
                        continue;
                    if (record.Digest is null || await CopyAsync(record.Digest, cancellation))
                    {
                        files.Keep(record);
                        continue;
                    }
                    hasAll = false;
                    Tell($"cannot copy {record.Title} from the replica {peer}; retrying later");
                }
            }
            return hasAnswer && hasAll;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>The images of this replica, and of the others that answer.</summary>
    public async Task<IReadOnlyList<ReplicaImages>> ListCopiesAsync(CancellationToken cancellation)
    {
        var copies = new ConcurrentQueue<ReplicaImages>();
        copies.Enqueue(new([.. PeerNames.OwnAddresses().Select(address => address.ToString())], files.Records));
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelRequests, CancellationToken = cancellation };
        await Parallel.ForEachAsync(await find(cancellation), options, async (peer, stop) =>
        {
            if (await RecordsOfAsync(peer, stop) is { } records)
                copies.Enqueue(new([peer.IdnHost], records));
        });
        return [.. copies];
    }

    /// <summary>Gets a blob from any other store.</summary>
    /// <returns>Null if no store has it.</returns>
    public async Task<StoredBlob?> FetchAsync(string digest, CancellationToken cancellation)
    {
        foreach (var peer in await find(cancellation))
        {
            try
            {
                using var answer = await _client.GetAsync(new Uri(peer, $"/v2/any/blobs/{digest}"), HttpCompletionOption.ResponseHeadersRead, cancellation);
                if (!answer.IsSuccessStatusCode)
                    continue;
                await files.SaveAsync(digest, await answer.Content.ReadAsStreamAsync(cancellation), answer.Content.Headers.ContentEncoding.Contains("gzip"), cancellation);
                return files.Find(digest);
            }
            catch (Exception e) when (IsFailure(e, cancellation))
            {
                Tell($"cannot fetch {digest} from the replica {peer}; trying any other replicas: {e.Message}");
            }
        }
        return null;
    }

    /// <summary>Whether another store knows a blob as a limited user's. The requests of one push may reach several.</summary>
    public async Task<bool> IsInScopeAsync(string scope, string digest, CancellationToken cancellation)
    {
        foreach (var peer in await find(cancellation))
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            limit.CancelAfter(RecordsLimit);
            using var request = new HttpRequestMessage(HttpMethod.Head, new Uri(peer, $"/v2/any/blobs/{digest}"));
            request.Headers.Add(Docker.BuiltInRegistry.ScopeHeader, scope);
            try
            {
                using var answer = await _client.SendAsync(request, limit.Token);
                if (answer.IsSuccessStatusCode)
                    return true;
            }
            catch (Exception e) when (IsFailure(e, cancellation))
            {
                Tell($"cannot ask the replica {peer} for {digest}; trying any other replicas: {e.Message}");
            }
        }
        return false;
    }

    /// <summary>Lets the others copy what is new here.</summary>
    /// <returns>How many have it now, and how many were asked.</returns>
    public async Task<(int Done, int Asked)> SpreadAsync(CancellationToken cancellation)
    {
        var peers = await find(cancellation);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var done = await Task.WhenAll(peers.Select(async peer =>
        {
            try
            {
                using var answer = await _client.PostAsync(new Uri(peer, "/copy"), content: null, limit.Token);
                if (!answer.IsSuccessStatusCode)
                    return false;
                // One more copy is enough. Those that need longer get theirs by themselves.
                limit.CancelAfter(RecordsLimit);
                return true;
            }
            catch (Exception e) when (IsFailure(e, cancellation))
            {
                Tell($"cannot replicate to {peer}; that replica catches up by itself later: {e.Message}");
                return false;
            }
        }));
        return (done.Count(isDone => isDone), peers.Count);
    }

    public void Dispose()
    {
        _client.Dispose();
        _turn.Dispose();
    }

    /// <summary>Copies an image, parts first.</summary>
    private async Task<bool> CopyAsync(string digest, CancellationToken cancellation)
    {
        if ((files.Find(digest) ?? await FetchAsync(digest, cancellation)) is null || files.FindManifest(digest) is not { } manifest)
            return false;
        foreach (var part in manifest.Needs)
        {
            if (manifest.IsIndex ? !await CopyAsync(part, cancellation) : (files.Find(part) ?? await FetchAsync(part, cancellation)) is null)
                return false;
        }
        return true;
    }

    /// <returns>Null if it does not answer.</returns>
    private async Task<IReadOnlyList<ImageRecord>?> RecordsOfAsync(Uri peer, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(RecordsLimit);
        try
        {
            return await _client.GetFromJsonAsync(new Uri(peer, "/images"), StoreJson.Default.IReadOnlyListImageRecord, limit.Token);
        }
        catch (Exception e) when (IsFailure(e, cancellation))
        {
            Tell($"cannot reach the replica {peer}; retrying later: {e.Message}");
            return null;
        }
    }

    /// <summary>A host that is lost in the middle of a copy says nothing: the kernel finds it out within half a minute.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 4);
            // Without this, what was sent to it is repeated for a quarter of an hour.
            socket.SetUserTimeout(LostAfter);
            await socket.ConnectAsync(context.DnsEndPoint, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static bool IsFailure(Exception e, CancellationToken cancellation) =>
        e is HttpRequestException or IOException or InvalidDataException or JsonException or OperationCanceledException && !cancellation.IsCancellationRequested;

    private static void Tell(string what) => Console.Error.WriteLine($"skep: {what}");
}
