using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Grpc.Net.Client;
using ReplicasClient = Skep.Wire.Replicas.ReplicasClient;

namespace Skep.Replicas;

/// <summary>Reaches the managers that the engine knows, with its node's certificate. Thread-safe.</summary>
/// <param name="swarm">The engine's swarm directory.</param>
internal sealed class ManagerLink(string swarm, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private (GrpcChannel Channel, string Address)? _present;
    private int _attempts;

    /// <exception cref="ReplicaException">The engine is no node.</exception>
    public string ReadNodeId() => ReadCredentials().Identity.NodeId;

    /// <summary>After a failure, the next call goes to another manager.</summary>
    /// <exception cref="ReplicaException">This one has not answered.</exception>
    public async Task<T> CallAsync<T>(Func<ReplicasClient, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellation)
    {
        (GrpcChannel Channel, string Address) link;
        lock (_gate)
            link = _present ??= Open();
        try
        {
            var deadline = (time.GetUtcNow() + s_timeout).UtcDateTime;
            return await call(new(link.Channel), new(deadline: deadline, cancellationToken: cancellation));
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            cancellation.ThrowIfCancellationRequested();
            lock (_gate)
                _present = _present == link ? null : _present;
            link.Channel.Dispose();
            var reason = e is RpcException failure ? $"{failure.StatusCode} {failure.Status.Detail}" : e.Message;
            throw new ReplicaException($"{link.Address}: {reason}");
        }
    }

    public void Dispose() => _present?.Channel.Dispose();

    private (GrpcChannel, string) Open()
    {
        var managers = Read(() => JsonNode.Parse(File.ReadAllBytes($"{swarm}/state.json")) as JsonArray ?? [])
            .Select(manager => $"{manager?["addr"]}").Order(StringComparer.Ordinal).ToList();
        var address = managers.Count > 0 ? managers[_attempts++ % managers.Count]
            : throw new ReplicaException("the engine knows no manager");
        return (ClusterChannel.ForNode(address, ReadCredentials(), time), address);
    }

    private NodeCredentials ReadCredentials() => Read(() =>
    {
        using var key = ECDsa.Create();
        // Engines write headers into the PEM block, which .NET does not accept.
        key.ImportFromPem(string.Join('\n', File.ReadLines($"{swarm}/certificates/swarm-node.key").Where(line => !line.Contains(':'))));
        var roots = ClusterRoots.Parse(File.ReadAllBytes($"{swarm}/certificates/swarm-root-ca.crt"));
        return new NodeCredentials(File.ReadAllBytes($"{swarm}/certificates/swarm-node.crt"), key, roots);
    });

    private T Read<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or JsonException or FormatException or ArgumentException or CryptographicException)
        {
            throw new ReplicaException($"cannot read the node's identity in {swarm}: {e.Message}");
        }
    }
}
