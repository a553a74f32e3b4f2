using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Skep.Api.Hosting;

/// <summary>
/// The TLS settings of the API's TCP addresses, as with dockerd's --tlsverify: TLS 1.2 or newer, and only clients with a valid client certificate from the given CA.
/// Whoever is to lose access is taken out of the CA file, which may also name clients one by one. While it names people with tokens, clients may also connect
/// without a certificate, and each of their requests must pass <see cref="Admit"/>.
/// </summary>
public sealed class ServerTls
{
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    private readonly ConcurrentDictionary<string, (ConnectionContext Connection, X509Certificate2? Client)> _open = new();
    private volatile Files _files;

    private ServerTls(Files files) => _files = files;

    /// <param name="caFile">The CA certificates that sign client certificates, in PEM.</param>
    /// <param name="certFile">The server's certificate, followed by its intermediates, in PEM.</param>
    /// <param name="keyFile">The unencrypted private key of the certificate, in PEM.</param>
    /// <exception cref="ListenException">A file is missing or has the wrong content. The message names it.</exception>
    public static ServerTls Load(string caFile, string certFile, string keyFile) => new(Read(caFile, certFile, keyFile));

    /// <summary>Reads files that may have changed. New connections use them. Those that are open go on, except for clients that are no longer trusted.</summary>
    /// <exception cref="ListenException">A file is missing or has the wrong content. Then nothing changes.</exception>
    public void Reload(string caFile, string certFile, string keyFile)
    {
        _files = Read(caFile, certFile, keyFile);
        foreach (var (connection, client) in _open.Values)
        {
            if (client is not null && !IsTrusted(client, _files.Authorities, intermediates: null))
                connection.Abort(new ConnectionAbortedException("the client's certificate is no longer trusted"));
        }
    }

    /// <summary>The person for whom a token stands; null if there is none. The request's connection ends when that person loses access.</summary>
    public X509Certificate2? Admit(HttpContext http, string token)
    {
        if (!_files.ByToken.TryGetValue(PersonCertificate.UnitOfToken(token), out var person) || person.NotAfter.ToUniversalTime() < DateTime.UtcNow)
            return null;
        if (_open.TryGetValue(http.Connection.Id, out var open))
            _open.TryUpdate(http.Connection.Id, (open.Connection, person), open);
        return person;
    }

    /// <param name="asksForCertificate">False where a token says who may come in.</param>
    public void Configure(ListenOptions listen, bool asksForCertificate = true)
    {
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            HandshakeTimeout = TimeSpan.FromSeconds(10),
            OnConnection = _ => ValueTask.FromResult(asksForCertificate ? _files.Settings : _files.ForAll),
        });
        listen.Use(next => async connection =>
        {
            _open[connection.ConnectionId] = (connection, connection.Features.Get<ITlsConnectionFeature>()!.ClientCertificate);
            try
            {
                await next(connection);
            }
            finally
            {
                _open.TryRemove(connection.ConnectionId, out _);
            }
        });
    }

    private static Files Read(string caFile, string certFile, string keyFile)
    {
        var cas = Read(caFile, "CA certificates", () => Certificates(caFile));
        var chain = Read(certFile, "server certificate", () => Certificates(certFile));
        var certificate = Read(keyFile, "private key", () => X509Certificate2.CreateFromPemFile(certFile, keyFile));
        var server = SslStreamCertificateContext.Create(certificate, chain, offline: true);
        var settings = Settings(server);
        var byToken = cas.Where(person => PersonCertificate.TokenUnitOf(person) is not null).DistinctBy(PersonCertificate.TokenUnitOf).ToDictionary(person => PersonCertificate.TokenUnitOf(person)!);
        settings.ClientCertificateRequired = true;
        settings.RemoteCertificateValidationCallback = (_, client, sent, _) => client is null ? byToken.Count > 0 : client is X509Certificate2 known && IsTrusted(known, cas, sent?.ChainPolicy.ExtraStore);
        return new Files(cas, byToken, settings, Settings(server));
    }

    private static SslServerAuthenticationOptions Settings(SslStreamCertificateContext server) => new()
    {
        ApplicationProtocols = [SslApplicationProtocol.Http11],
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        ServerCertificateContext = server,
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
    };

    private static X509Certificate2Collection Certificates(string file)
    {
        var all = PersonCertificate.ReadAll(File.ReadAllText(file));
        return all.Count > 0 ? all : throw new CryptographicException("it holds no certificate");
    }

    /// <summary>Whether the client certificate is valid, and signed by a CA in the CA file.</summary>
    private static bool IsTrusted(X509Certificate2 certificate, X509Certificate2Collection cas, X509Certificate2Collection? intermediates)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(cas);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ApplicationPolicy.Add(ClientAuthentication);
        if (intermediates is not null) chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        return chain.Build(certificate);
    }

    private static T Read<T>(string file, string what, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new ListenException($"cannot read the {what} from {file}: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    private sealed record Files(X509Certificate2Collection Authorities, Dictionary<string, X509Certificate2> ByToken, SslServerAuthenticationOptions Settings, SslServerAuthenticationOptions ForAll);
}
