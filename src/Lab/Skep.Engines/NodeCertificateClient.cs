using System.Security.Cryptography;
using Google.Protobuf;
using Skep.Engines.Rpc;
using Skep.Wire;

namespace Skep.Engines;

/// <summary>A node's new private key.</summary>
public sealed class NodeKey : IDisposable
{
    public ECDsa Key { get; } = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public ByteString SigningRequest => field ??= NodeSigningRequest.Create(Key);

    public void Dispose() => Key.Dispose();
}

/// <summary>Gets a certificate for a node as an engine does. The node joins with a token, and later renews with the certificate that it has.</summary>
public sealed class NodeCertificateClient(TimeProvider time)
{
    /// <summary>The time limit of each call, the same as in engines.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>The roots of the last node that joined. The next node mostly has the same, so that they need not be read and kept again.</summary>
    private ClusterRoots? _roots;

    /// <summary>Joins a cluster.</summary>
    /// <param name="address">host:port of a manager.</param>
    /// <param name="token">SWMTKN-1-…</param>
    /// <exception cref="FormatException">The token is invalid, or is another cluster's.</exception>
    /// <exception cref="RpcException">The manager refused, or cannot be reached.</exception>
    public async Task<NodeCredentials> JoinAsync(string address, string token, NodeSpec.Types.Availability availability, CancellationToken cancellation)
    {
        using var key = new NodeKey();
        return await JoinAsync(address, token, availability, key, cancellation).ConfigureAwait(false);
    }

    /// <summary>One attempt of a join. An engine retries with the same key and signing request.</summary>
    public async Task<NodeCredentials> JoinAsync(
        string address, string token, NodeSpec.Types.Availability availability, NodeKey key, CancellationToken cancellation)
    {
        var pem = await FetchPemAsync(address, JoinToken.Parse(token), cancellation).ConfigureAwait(false);
        var roots = _roots is { } last && last.Pem.Span.SequenceEqual(pem.Span) ? last : _roots = ClusterRoots.Parse(pem.Span);
        using var connection = await ManagerConnection.OpenAsync(address, ClusterTls.ForNewcomer(roots, time), cancellation).ConfigureAwait(false);
        return await RequestAsync(connection, new() { Token = token, Availability = availability }, key, roots, cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Gets a new certificate, with a new key, for the same node.</summary>
    /// <param name="address">host:port of a manager.</param>
    /// <param name="credentials">The present credentials. They stay valid.</param>
    /// <exception cref="RpcException">The manager refused, or cannot be reached.</exception>
    public async Task<NodeCredentials> RenewAsync(string address, NodeCredentials credentials, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(credentials);
        using var connection = await ManagerConnection.OpenAsync(address, ClusterTls.ForNode(credentials, time), cancellation).ConfigureAwait(false);
        using var key = new NodeKey();
        return await RequestAsync(connection, new(), key, credentials.Roots, cancellation).ConfigureAwait(false);
    }

    private static async Task<ByteString> FetchPemAsync(string address, JoinToken token, CancellationToken cancellation)
    {
        using var connection = await ManagerConnection.OpenAsync(address, ClusterTls.Unverified(), cancellation).ConfigureAwait(false);
        var answer = await CallAsync(connection, RpcMethod.GetRootCertificate, new GetRootCACertificateRequest(), GetRootCACertificateResponse.Parser, cancellation).ConfigureAwait(false);
        token.Require(answer.Certificate.Span);
        return answer.Certificate;
    }

    private async Task<NodeCredentials> RequestAsync(
        ManagerConnection connection, IssueNodeCertificateRequest request, NodeKey key, ClusterRoots roots, CancellationToken cancellation)
    {
        request.Csr = key.SigningRequest;
        var issued = await CallAsync(connection, RpcMethod.IssueNodeCertificate, request, IssueNodeCertificateResponse.Parser, cancellation).ConfigureAwait(false);
        while (true)
        {
            var status = await CallAsync(connection, RpcMethod.NodeCertificateStatus, new NodeCertificateStatusRequest { NodeId = issued.NodeId }, NodeCertificateStatusResponse.Parser, cancellation).ConfigureAwait(false);
            // An answer for another request has the former certificate.
            if (status.Status?.State is IssuanceStatus.Types.State.Issued or IssuanceStatus.Types.State.Rotate && status.Certificate.Csr.Equals(request.Csr))
                return new NodeCredentials(status.Certificate.Certificate_.Span, key.Key, roots);
            await System.Threading.Tasks.Task.Delay(PollInterval, time, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<T> CallAsync<T>(ManagerConnection connection, string path, IMessage request, MessageParser<T> parser, CancellationToken cancellation)
        where T : class, IMessage<T>
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(CallTimeout);
        await using var _ = limit.Token.Register(() => connection.Fail(new RpcException(cancellation.IsCancellationRequested
            ? new Status(StatusCode.Cancelled, "the call was cancelled")
            : new Status(StatusCode.DeadlineExceeded, "the call was not answered in time")))).ConfigureAwait(false);
        return await new UnaryCall<T>(parser).InvokeAsync(connection, path, request).ConfigureAwait(false);
    }
}
