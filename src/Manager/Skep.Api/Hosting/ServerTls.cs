using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Skep.Api.Access;
using Skep.History;
using Skep.Web;

namespace Skep.Api.Hosting;

/// <summary>
/// The TLS settings of the API's TCP addresses, as with dockerd's --tlsverify: TLS 1.2 or newer, and only clients with a valid client certificate from the given CA.
/// The users of skep access have a certificate without a CA, or a token. Each of their requests must pass <see cref="AdmitAsync"/>.
/// </summary>
public sealed class ServerTls
{
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    private readonly ConcurrentDictionary<string, OpenConnection> _open = new();
    private volatile Files _files;

    private ServerTls(string caFile, string certFile, string keyFile) => _files = Read(caFile, certFile, keyFile);

    /// <summary>If the state lists users, those in the CA file do not count.</summary>
    public ReplicatedUsers? Users { get; set; }

    internal TlsUsers FileUsers => new(_files.Authorities, _files.IsCopy ? Standing.Unknown : Standing.Confirmed);

    /// <param name="caFile">The CA certificates that sign client certificates, in PEM.</param>
    /// <param name="certFile">The server's certificate, followed by its intermediates, in PEM.</param>
    /// <param name="keyFile">The unencrypted private key of the certificate, in PEM.</param>
    /// <exception cref="ListenException">A file is missing or has the wrong content. The message names it.</exception>
    public static ServerTls Load(string caFile, string certFile, string keyFile) => new(caFile, certFile, keyFile);

    /// <summary>Reads files that may have changed. New connections use them. Those that are open go on, except for clients that are no longer trusted.</summary>
    /// <exception cref="ListenException">A file is missing or has the wrong content. Then nothing changes.</exception>
    public void Reload(string caFile, string certFile, string keyFile)
    {
        _files = Read(caFile, certFile, keyFile);
        foreach (var open in _open.Values)
            CloseIfRevoked(open);
    }

    /// <summary>Who sends a request, by the connection's certificate or else by a token; null for a stranger.</summary>
    /// <remarks>The connection ends when that user loses access.</remarks>
    /// <exception cref="FormatException">The certificate names no valid role.</exception>
    public async Task<Asker?> AdmitAsync(HttpContext http, string token)
    {
        var (client, address) = (http.Connection.ClientCertificate, http.Connection.RemoteIpAddress);
        if (client is not null && !TlsUsers.IsPersonal(client))
            return Asker.Of(client, address) with { Credential = Credentials.Of(client) };
        if (client is null && token.Length == 0)
            return null;
        var users = ListedUsers(isConfirmed: Users is not null && await Users.ConfirmAsync(http.RequestAborted));
        if ((client is null ? users.Find(token, DateTimeOffset.UtcNow) : users.Find(client, DateTimeOffset.UtcNow)) is not { } user)
            return null;
        if (_open.TryGetValue(http.Connection.Id, out var open))
            open.Client = user;
        return Asker.Of(user, address) with { Standing = users.Standing, Credential = Credentials.Of(user) };
    }

    /// <summary>Whether a CA of the CA file has issued this certificate, and it is still valid.</summary>
    internal bool Trusts(X509Certificate2 client) => IsTrusted(client, _files.Authorities, intermediates: null);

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
            var client = connection.Features.Get<ITlsConnectionFeature>()!.ClientCertificate;
            // One that is not listed yet, or no longer, gets its answer from AdmitAsync.
            var isKnown = client is not null && (!TlsUsers.IsPersonal(client) || IsListed(client));
            var open = _open[connection.ConnectionId] = new(connection) { Client = isKnown ? client : null };
            // Kestrel's heartbeat comes once a second.
            connection.Features.Get<IConnectionHeartbeatFeature>()?.OnHeartbeat(_ =>
            {
                if (Users?.List is not null && open.Client is { } user && TlsUsers.IsPersonal(user))
                    CloseIfRevoked(open);
            }, open);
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

    private TlsUsers ListedUsers(bool isConfirmed) => Users?.List is { } list
        ? new(list.Users.Select(user => user.Certificate), isConfirmed ? Standing.Confirmed : Standing.Unconfirmed)
        : FileUsers;

    private bool IsListed(X509Certificate2 user) => ListedUsers(isConfirmed: false).Find(user, DateTimeOffset.UtcNow) is not null;

    private void CloseIfRevoked(OpenConnection open)
    {
        if (open.Client is { } client && !(TlsUsers.IsPersonal(client) ? IsListed(client) : Trusts(client)))
            open.Connection.Abort(new ConnectionAbortedException("the client's certificate is no longer trusted"));
    }

    /// <summary>This manager may not have heard of a new user yet, so the state's users are checked with each request instead.</summary>
    private bool MayConnect(X509Certificate2? client, X509Certificate2Collection? intermediates)
    {
        var files = _files;
        if (client is not null && !TlsUsers.IsPersonal(client))
            return IsTrusted(client, files.Authorities, intermediates);
        return files.IsCopy || Users?.List is not null
            || (client is null ? files.Authorities.Any(user => PersonCertificate.TokenUnitOf(user) is not null) : IsListed(client));
    }

    private Files Read(string caFile, string certFile, string keyFile)
    {
        var cas = Read(caFile, "CA certificates", () => Certificates(caFile));
        var isCopy = Read(caFile, "CA certificates", () => File.ReadAllText(caFile).StartsWith(UserList.CopyHeader, StringComparison.Ordinal));
        var chain = Read(certFile, "server certificate", () => Certificates(certFile));
        var certificate = Read(keyFile, "private key", () => X509Certificate2.CreateFromPemFile(certFile, keyFile));
        var server = ServerCertificates.ContextOf(certificate, chain);
        var settings = Settings(server);
        settings.ClientCertificateRequired = true;
        settings.RemoteCertificateValidationCallback = (_, client, sent, _) => MayConnect((X509Certificate2?)client, sent?.ChainPolicy.ExtraStore);
        return new Files(cas, isCopy, settings, Settings(server));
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

    private sealed record OpenConnection(ConnectionContext Connection)
    {
        public X509Certificate2? Client { get; set; }
    }

    /// <param name="IsCopy">See <see cref="UserList.CopyHeader"/>.</param>
    private sealed record Files(X509Certificate2Collection Authorities, bool IsCopy, SslServerAuthenticationOptions Settings, SslServerAuthenticationOptions ForAll);
}
