using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Skep.Edge.Probes;
using Skep.Routes;

namespace Skep.Edge.Certificates;

/// <summary>
/// Counts the TLS handshakes that fail with a custom certificate, or with one of another CA than before. Only clients know
/// whether its chain is complete, and whom they trust.
/// </summary>
internal sealed class FailedHandshakes(KnownRoutes known, RequestOutcomes outcomes)
{
    /// <summary>The last handshake that succeeded, by the hash of its hostname.</summary>
    private readonly Handshake?[] _accepted = new Handshake?[1024];

    public static void Begin(ConnectionContext connection, string host, string? issuer) => connection.Features.Set(new Handshake(host, issuer));

    /// <summary>Goes behind TLS.</summary>
    public ConnectionDelegate Complete(ConnectionDelegate next) => connection =>
    {
        if (connection.Features.Get<Handshake>() is { Issuer: not null } handshake)
            AcceptedFor(handshake.Host) = handshake;
        connection.Features.Set<Handshake>(null);
        return next(connection);
    };

    /// <summary>Goes in front of TLS.</summary>
    public ConnectionDelegate Count(ConnectionDelegate next) => async connection =>
    {
        await next(connection);
        if (connection.Features.Get<Handshake>() is { } handshake && IsSuspect(handshake)
            && known.Routes.Find(new(handshake.Host, "/", HttpMethods.Get) { IsHttps = true }) is { Service.Length: > 0 } route)
            outcomes.AddFailedHandshake(route.Service);
    };

    private bool IsSuspect(Handshake failed) =>
        failed.Issuer == KeptCertificate.Own || (AcceptedFor(failed.Host) is { } last && last.Host == failed.Host && last.Issuer != failed.Issuer);

    private ref Handshake? AcceptedFor(string host) => ref _accepted[(uint)host.GetHashCode(StringComparison.Ordinal) % _accepted.Length];

    /// <param name="Issuer">Null if the hostname has no certificate.</param>
    private sealed record Handshake(string Host, string? Issuer);
}
