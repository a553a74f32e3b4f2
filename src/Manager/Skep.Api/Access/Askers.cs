using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Skep.Api.Hosting;
using Skep.History;

namespace Skep.Api.Access;

/// <summary>Works out who sends a request.</summary>
/// <param name="tls">That of the TCP addresses; null if they have none.</param>
internal sealed class Askers(ServerTls? tls, ISwarmInfo swarm)
{
    /// <summary>What a process has that nobody's login began: (uint)-1.</summary>
    private const string NoLogin = "4294967295";

    /// <summary>The person of a certificate or token, with the address; or the user at the other end of a unix socket, with what that socket permits.</summary>
    /// <exception cref="ApiException">401: nobody known. 403: the role or the namespace cannot be had.</exception>
    public async ValueTask<Asker> OfAsync(HttpContext http)
    {
        try
        {
            var asker = http.Features.Get<ListenAddress.Unix>() is { } socket ? OfSocket(http) with { Permit = socket.Permit } : await OfNetworkAsync(http);
            return Narrowed(asker, http.Request.Headers[Permit.RoleHeader], http.Request.Headers[Permit.NamespaceHeader]);
        }
        catch (FormatException e)
        {
            throw new ApiException(403, e.Message);
        }
    }

    private Asker Narrowed(Asker asker, string? role, string? space)
    {
        if (role is null && (space is null || space == asker.Permit.Namespace))
            return asker;
        // Host access, which a namespace may allow, would make an operator root.
        if (role is null && asker.Permit is { Role: not (Role.Admin or Role.Developer), Namespace: "" } && !swarm.AllowsHostAccess(space!))
            return asker with { Permit = Permit.Of(Permit.NameOf(asker.Permit.Role), space) };
        return asker.Permit == Permit.All
            ? asker with { Permit = Permit.Of(role ?? Permit.NameOf(Role.Admin), space) }
            : throw new ApiException(403,
                $"{asker.By} has the role {asker.Permit}, and only admins can choose that namespace or a role");
    }

    private async Task<Asker> OfNetworkAsync(HttpContext http)
    {
        var address = http.Connection.RemoteIpAddress ?? throw new InvalidOperationException("the connection came by no known address");
        var token = http.Request.Headers.Authorization.ToString().Split(' ', 2) is ["Bearer" or "bearer", var given] ? given.Trim() : "";
        if (tls is null)
            return Asker.Of(certificate: null, address) with { Credential = Credentials.Host };
        if (await tls.AdmitAsync(http, token) is { } asker)
            return asker;
        http.Response.Headers.Connection = "close";
        throw new ApiException(401, http.Connection.ClientCertificate is null && token.Length == 0
            ? "this manager requires a client certificate or a valid token. An admin can issue one: skep access grant NAME"
            : "this credential was revoked or replaced, has expired, or is for another cluster. An admin can issue a new one: "
                + "skep access grant NAME");
    }

    private static Asker OfSocket(HttpContext http)
    {
        if (http.Features.Get<IConnectionSocketFeature>()?.Socket is not { } socket)
            return Asker.Somebody with { Credential = Credentials.Host };
        // A connection may bring thousands of requests.
        var items = http.Features.Get<IConnectionItemsFeature>()?.Items;
        if (items?.TryGetValue(typeof(Peer), out var known) != true)
        {
            known = PeerOf(socket);
            items?[typeof(Peer)] = known;
        }
        var peer = (Peer)known!;
        return peer.IsThisProcess && http.Request.Headers[Asker.Header].ToString() is { Length: > 0 } asker
            ? Asker.Parse(asker)
            : new Asker(peer.User, null) { Credential = Credentials.Host };
    }

    private static Peer PeerOf(Socket socket)
    {
        const int SocketLevel = 1, PeerCredentials = 17;
        Span<int> credentials = stackalloc int[3]; // process, user, group
        try
        {
            socket.GetRawSocketOption(SocketLevel, PeerCredentials, MemoryMarshal.AsBytes(credentials));
            return new Peer(UserOf(credentials[0], credentials[1]), credentials[0] == Environment.ProcessId);
        }
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException)
        {
            return new Peer(Asker.Somebody.By, IsThisProcess: false);
        }
    }

    /// <summary>The person who logged in, even if he is root by now (sudo); else the user of the process.</summary>
    private static string UserOf(int process, int user)
    {
        var login = $"/proc/{process}/loginuid";
        var id = File.Exists(login) && File.ReadAllText(login).Trim() is { Length: > 0 } person && person != NoLogin ? person : user.ToString(CultureInfo.InvariantCulture);
        return File.ReadLines("/etc/passwd").Select(line => line.Split(':')).FirstOrDefault(entry => entry.Length > 2 && entry[2] == id)?[0] ?? $"user {id}";
    }

    /// <summary>Who is at the other end of a unix socket.</summary>
    /// <param name="IsThisProcess">It is the page for a team, which says itself for whom it asks.</param>
    private sealed record Peer(string User, bool IsThisProcess);
}
