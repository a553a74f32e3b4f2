using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Skep.Edge.Certificates;

/// <summary>Asks a CA when its certificates should be renewed (ARI, RFC 9773). It says "now" before it revokes them.</summary>
internal sealed class RenewalInfo(HttpClient http, Uri directory, TimeProvider time)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromHours(6);

    /// <summary>A CA that keeps suggesting the past must not cause one order after another.</summary>
    private static readonly TimeSpan s_minAge = TimeSpan.FromHours(2);

    private readonly ConcurrentDictionary<(string Host, DateTimeOffset Until), (long AskedAt, DateTimeOffset? Suggested)> _known = new();

    /// <returns>Null if the certificate has no authority key identifier.</returns>
    public static string? IdOf(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } issuer
            ? $"{Base64Url.EncodeToString(issuer.Span)}.{Base64Url.EncodeToString(certificate.SerialNumberBytes.Span)}"
            : null;
    }

    /// <summary>The CA can bring a renewal forward, but not put it off.</summary>
    public DateTimeOffset TimeOf(SealedCertificate certificate) =>
        _known.GetValueOrDefault((certificate.Host, certificate.Until)).Suggested is { } suggested
            ? new[] { certificate.RenewedAt, new[] { suggested, certificate.From + s_minAge }.Max() }.Min()
            : certificate.RenewedAt;

    /// <summary>Asks for those that it has not asked for lately, and forgets all others.</summary>
    public async Task RefreshAsync(IReadOnlyList<SealedCertificate> certificates, Func<SealedCertificate, string?> idOf, CancellationToken cancellation)
    {
        foreach (var gone in _known.Keys.Except(certificates.Select(certificate => (certificate.Host, certificate.Until))))
            _known.TryRemove(gone, out _);
        Task<AcmeDirectory>? places = null;
        foreach (var certificate in certificates.Where(certificate => certificate.Until > time.GetUtcNow()))
        {
            var key = (certificate.Host, certificate.Until);
            if (_known.TryGetValue(key, out var last) && time.GetElapsedTime(last.AskedAt) < s_interval)
                continue;
            places ??= AcmeClient.ReadDirectoryAsync(http, directory, cancellation);
            _known[key] = (time.GetTimestamp(), await AskAsync(places, () => idOf(certificate), cancellation) ?? last.Suggested);
        }
    }

    private async Task<DateTimeOffset?> AskAsync(Task<AcmeDirectory> places, Func<string?> findId, CancellationToken cancellation)
    {
        try
        {
            if ((await places).RenewalInfo is not { } place || findId() is not { } id)
                return null;
            var info = await http.GetFromJsonAsync(new Uri($"{place.AbsoluteUri.TrimEnd('/')}/{id}"), EdgeJson.Default.AcmeRenewalInfo, cancellation);
            return info?.SuggestedWindow is { } window && window.End > window.Start
                ? window.Start + ((window.End - window.Start) * Random.Shared.NextDouble())
                : null;
        }
        catch (Exception e) when (e is AcmeException or HttpRequestException or JsonException or CryptographicException
            || (e is TaskCanceledException && !cancellation.IsCancellationRequested))
        {
            return null;
        }
    }
}
