using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Serialization.Metadata;

namespace Skep.Edge.Certificates;

/// <summary>Orders certificates of an authority that speaks ACME (RFC 8555), such as Let's Encrypt. After a failure another client must be made, since the authority may have forgotten the account.</summary>
/// <param name="account">Its key is the account.</param>
/// <param name="email">Where the authority reaches the account's owner; null if it need not.</param>
internal sealed class AcmeClient(HttpClient http, Uri directory, ECDsa account, string? email = null)
{
    /// <summary>The proof is a text at the name's port 80.</summary>
    public const string ByHttp = "http-01";

    /// <summary>The proof is a certificate at the name's port 443.</summary>
    public const string ByTls = "tls-alpn-01";

    /// <summary>The proof is a record in the name's DNS.</summary>
    public const string ByDns = "dns-01";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly AcmeLink _link = new(http, account);
    private readonly Lock _opening = new();
    private Task<AcmeDirectory>? _places;

    /// <summary>Proves that the names are ours, and returns their certificate with those that it builds on, and its key, as PEM. Several orders may go on at once.</summary>
    /// <param name="way">One of <see cref="ByHttp"/>, <see cref="ByTls"/> and <see cref="ByDns"/>.</param>
    /// <exception cref="AcmeException">The authority refuses. The message says why.</exception>
    /// <exception cref="HttpRequestException">The authority does not answer.</exception>
    public async Task<string> OrderAsync(IReadOnlyList<string> hosts, string way, IProofs proofs, CancellationToken cancellation)
    {
        Task<AcmeDirectory> opened;
        lock (_opening)
            opened = _places ??= OpenAsync(cancellation);
        var places = await opened;
        var made = await _link.AskAsync(places.NewOrder, new AcmeNewOrder([.. hosts.Select(host => new AcmeIdentifier("dns", host))]), EdgeJson.Default.AcmeNewOrder, cancellation);
        var order = made.Read(EdgeJson.Default.AcmeOrder);
        foreach (var authorization in order.Authorizations)
            await ProveAsync(authorization, way, proofs, cancellation);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new X500DistinguishedName(""), key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
            names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        await _link.AskAsync(order.Finalize, new AcmeFinalize(Base64Url.EncodeToString(request.CreateSigningRequest())), EdgeJson.Default.AcmeFinalize, cancellation);
        var done = await UntilAsync(made.Place!, EdgeJson.Default.AcmeOrder, answer => (answer.Status, answer.Error), cancellation);
        var certificate = await _link.ReadAsync(done.Certificate!, cancellation);
        return $"{Encoding.UTF8.GetString(certificate.Content)}\n{key.ExportPkcs8PrivateKeyPem()}";
    }

    /// <summary>Learns the authority's places, and opens the account or finds the one that is there.</summary>
    private async Task<AcmeDirectory> OpenAsync(CancellationToken cancellation)
    {
        using var answer = await http.GetAsync(directory, cancellation);
        if (!answer.IsSuccessStatusCode)
            throw new AcmeException($"{directory} returned HTTP {(int)answer.StatusCode}");
        var places = new AcmeAnswer(null, await answer.Content.ReadAsByteArrayAsync(cancellation), null).Read(EdgeJson.Default.AcmeDirectory);
        _link.Nonces = places.NewNonce;
        var wanted = new AcmeAccount(TermsOfServiceAgreed: true, email is null ? null : [$"mailto:{email}"]);
        _link.Account = (await _link.AskAsync(places.NewAccount, wanted, EdgeJson.Default.AcmeAccount, cancellation)).Place;
        // An account that was there keeps its former address.
        if (email is not null)
            await _link.AskAsync(_link.Account!, wanted, EdgeJson.Default.AcmeAccount, cancellation);
        return places;
    }

    private async Task ProveAsync(Uri place, string way, IProofs proofs, CancellationToken cancellation)
    {
        var authorization = (await _link.ReadAsync(place, cancellation)).Read(EdgeJson.Default.AcmeAuthorization);
        if (authorization.Status == "valid")
            return;
        var challenge = authorization.Challenges.FirstOrDefault(challenge => challenge.Type == way)
            ?? throw new AcmeException(
                $"the CA does not offer the {way} challenge for {authorization.Identifier.Value}, only "
                + $"{string.Join(" or ", authorization.Challenges.Select(other => other.Type))}");
        var proof = new Proof(authorization.Identifier.Value, challenge.Token, _link.ProofOf(challenge.Token));
        await proofs.ShowAsync(proof, cancellation);
        try
        {
            await _link.AskAsync(challenge.Url, new AcmeEmpty(), EdgeJson.Default.AcmeEmpty, cancellation);
            await UntilAsync(place, EdgeJson.Default.AcmeAuthorization, answer => (answer.Status, answer.Challenges.Select(other => other.Error).FirstOrDefault(error => error is not null)), cancellation);
        }
        finally
        {
            await proofs.HideAsync(proof, cancellation);
        }
    }

    /// <summary>Waits until something is valid.</summary>
    private async Task<T> UntilAsync<T>(Uri place, JsonTypeInfo<T> form, Func<T, (string Status, AcmeProblem? Problem)> look, CancellationToken cancellation)
    {
        for (var began = TimeProvider.System.GetTimestamp(); ;)
        {
            var found = await _link.ReadAsync(place, cancellation);
            var answer = found.Read(form);
            var (status, problem) = look(answer);
            if (status == "valid")
                return answer;
            if (status is "invalid" or "deactivated" or "expired" or "revoked" || TimeProvider.System.GetElapsedTime(began) > Patience)
                throw new AcmeException(problem?.Detail ?? $"the CA left the order {status}") { Kind = problem?.Type };
            await Task.Delay(found.Later is { } wanted && wanted > Pause && wanted < Patience ? wanted : Pause, cancellation);
        }
    }
}
