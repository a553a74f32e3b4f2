using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Skep.Docker.Access;
using Skep.View;

namespace Skep.Dashboard;

/// <summary>Where the page is served, and who may see it.</summary>
public sealed record DashboardOptions
{
    /// <summary>Port 0 lets the kernel choose one.</summary>
    public required IPEndPoint Address { get; init; }

    /// <summary>Whoever has it may see the page. Null where TLS asks for client certificates.</summary>
    public string? Token { get; init; }

    /// <summary>Adds TLS to the connections; null for none.</summary>
    public Action<ListenOptions>? Tls { get; init; }

    /// <summary>Finds the user of a request, by its certificate or a token; null where there are no users.</summary>
    public Func<HttpContext, string, Task<History.Asker?>>? Admit { get; init; }

    /// <summary>Opens the cluster as it is for those with a permit. It is called once for each; null where only admins may come in.</summary>
    public Func<Permit, (IClusterView View, IUsageView Usage, IClusterApi Cluster)>? OpenFor { get; init; }

    /// <summary>Whether the page may change the cluster.</summary>
    public bool CanWrite { get; init; }

    /// <summary>
    /// Whether only the names of this machine are taken for the server's (localhost, 127.0.0.1). Then no web site can make its own name point here and ask in its name.
    /// Not for servers behind a proxy, which are asked by names that they do not know.
    /// </summary>
    public bool OnlyLocalNames { get; init; }
}
