using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Api;
using Skep.Daemon.Swarm.Stock;
using Skep.Manager.Life;
using Skep.Security.Managers;

namespace Skep.Daemon.Swarm;

/// <summary>The host of this skepd: its data directory, its certificate, and its calls to the managers.</summary>
/// <param name="options">How its manager works.</param>
internal sealed class SkepdHost(string dataDirectory, LocalEngine engine, ManagersClient client, ManagerOptions options, TimeProvider time, ILoggerFactory loggers) : IHost
{
    /// <summary>A watch ends after this time, so that the next one checks whether the certificate must be renewed.</summary>
    private static readonly TimeSpan RenewalCheck = TimeSpan.FromHours(1);

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = loggers.CreateLogger<SkepdHost>();
    private ManagerCertificate? _certificate;

    /// <summary>Raised when the manager's log or loop cannot go on.</summary>
    public event Action<Exception>? Failed;

    public event Action? LeaderChanged;

    /// <summary>What ends the stock manager on this host, as soon as the next manager is ready to take its place.</summary>
    public RaftGuest? Guest { get; set; }

    /// <summary>This skepd's certificate. There is one while this host has a part in a cluster.</summary>
    public ManagerCertificate Certificate
    {
        get => _certificate ?? throw new InvalidOperationException("this host has no certificate");
        set => _certificate = value;
    }

    public void Write(SwarmFile file) => file.Write(dataDirectory);

    public void DeleteLogsBut(SwarmFile? file) => DataDirectory.DeleteLogsBut(dataDirectory, file);

    public async Task<IOpenMember> OpenAsync(SwarmNotes notes, ReplicaStart start)
    {
        var manager = await RunningManager.OpenAsync(
            notes, DataDirectory.LogOf(dataDirectory, notes.Present), start, Certificate, options, fault => Failed?.Invoke(fault), () => LeaderChanged?.Invoke(), time, loggers).ConfigureAwait(false);
        (manager.Guest, Guest) = (Guest, null);
        return manager;
    }

    public async Task<Wire.NodeIdentity> TakeManagerKeysAsync(string address, CancellationToken cancellation)
    {
        using var manager = Open(address);
        await RenewAsync(manager, cancellation).ConfigureAwait(false);
        return Certificate.Identity;
    }

    public void DropManagerKeys() => Certificate.Keys.Unlock();

    public async Task<ReportedRole?> AskRoleAsync(string address, CancellationToken cancellation)
    {
        using var manager = Open(address);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(AnswerLimit);
        using var call = ManagersClient.Watch(manager, limit.Token);
        return await ReadAsync(call, limit.Token).ConfigureAwait(false) is { } said ? said.Role : null;
    }

    public async Task<IReadOnlyList<string>> AskEngineForManagersAsync(CancellationToken cancellation)
    {
        try
        {
            return (await engine.AskAsync(cancellation).ConfigureAwait(false)).Managers;
        }
        catch (ApiException)
        {
            return [];
        }
    }

    public async IAsyncEnumerable<ReportedRole> WatchRoleAsync(SwarmNotes notes, string address, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var manager = Open(address);
        // After a renewal the watch ends: the next connection shows the new certificate, and so the managers see that it is there.
        if (Certificate.IsRenewalDue(time.GetUtcNow()))
        {
            await RenewAsync(manager, cancellation).ConfigureAwait(false);
            yield break;
        }
        using var until = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        until.CancelAfter(RenewalCheck);
        using var call = ManagersClient.Watch(manager, until.Token);
        var hasTriedToProve = false;
        while (await ReadAsync(call, until.Token).ConfigureAwait(false) is { } said)
        {
            if (said.Reply is { Roots.IsEmpty: false } trusted)
                Certificate.Trust(trusted.Roots);
            yield return said.Role;
            if (said.Reply is not { } reply)
                yield break;
            if (!reply.Issuer.IsEmpty && !Certificate.IsOf(reply.Issuer, time.GetUtcNow()))
            {
                await RenewAsync(manager, cancellation).ConfigureAwait(false);
                yield break;
            }
            if (!reply.HostProven && notes.Present.NodeId.Length > 0 && !hasTriedToProve)
                await ProveHostAsync(manager, notes.Present, until.Token).ConfigureAwait(false);
            hasTriedToProve = true;
        }
    }

    /// <summary>Proves to a manager that this skepd stands beside the engine of its node. Only then can it be promoted.</summary>
    public Task ProveHostAsync(SwarmFile file, CancellationToken cancellation) => AtManagerAsync(file, manager => ProveHostAsync(manager, file, cancellation));

    /// <summary>Tells the managers that this skepd, a standby, leaves the cluster.</summary>
    public Task LeaveAsync(SwarmFile file, CancellationToken cancellation) => AtManagerAsync(file, manager => ManagersClient.LeaveAsync(manager, cancellation));

    /// <summary>Calls the first manager that answers.</summary>
    /// <exception cref="RpcException">No manager answered.</exception>
    private async Task AtManagerAsync(SwarmFile file, Func<GrpcChannel, Task> act)
    {
        RpcException? last = null;
        foreach (var peer in file.Peers)
        {
            try
            {
                using var channel = Open(peer.Addr);
                await act(channel).ConfigureAwait(false);
                return;
            }
            catch (RpcException e)
            {
                last = e;
            }
        }
        throw last ?? new RpcException(new Status(StatusCode.Unavailable, "no manager is known"));
    }

    private GrpcChannel Open(string address) => ManagerChannel.Open(address, Certificate, new ClusterTrust(Certificate, time));

    private async Task RenewAsync(GrpcChannel manager, CancellationToken cancellation) =>
        Certificate = await client.RenewAsync(manager, Certificate.Keys, cancellation).ConfigureAwait(false);

    /// <summary>Reads the next answer of a manager; null when it can no longer be reached.</summary>
    private async Task<(ReportedRole Role, WatchReply? Reply)?> ReadAsync(AsyncServerStreamingCall<WatchReply> call, CancellationToken cancellation)
    {
        try
        {
            if (!await call.ResponseStream.MoveNext(cancellation).ConfigureAwait(false))
                return null;
            var reply = call.ResponseStream.Current;
            return (ReportedRole.From(reply), reply);
        }
        catch (RpcException e) when (Removal.IsIn(e))
        {
            return (new ReportedRole { Removed = e.Status.Detail }, null);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            _logger.RoleUnknown(e.Message);
            return null;
        }
    }

    /// <summary>Without the engine's key this host stays a worker, and a warning tells the operator why it cannot be promoted.</summary>
    private async Task ProveHostAsync(GrpcChannel manager, SwarmFile file, CancellationToken cancellation)
    {
        try
        {
            var proof = HostProof.Make(await engine.ReadNodeKeyAsync(cancellation).ConfigureAwait(false), file.ManagerId, file.NodeId);
            await ManagersClient.ReportAsync(manager, new ReportRequest { NodeId = file.NodeId, Addr = file.AdvertiseAddr, HostProof = ByteString.CopyFrom(proof) }, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ApiException || e is RpcException { StatusCode: StatusCode.PermissionDenied or StatusCode.AlreadyExists })
        {
            _logger.CannotBePromoted(file.NodeId, e.Message);
        }
    }
}
