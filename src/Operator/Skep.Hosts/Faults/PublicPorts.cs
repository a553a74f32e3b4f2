using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Skep.View;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>Whether this machine gets an answer from the reverse proxy.</summary>
/// <param name="NodeId">Null for the hostname of a route, which tests its DNS records.</param>
public sealed record OutsideProbe(string? NodeId, string Name, string Address, int Port)
{
    /// <summary>For the request and the TLS handshake. Without one, a connection is enough.</summary>
    public string? Hostname { get; init; }

    public bool Works { get; init; }

    public string Key => $"{Name}:{Port}";
}

/// <summary>
/// Calls the reverse proxy as a client does. The proxies check each other over the mesh or a private network, and so miss DNS
/// and the public interface.
/// </summary>
public static class PublicPorts
{
    private const int MaxHostnames = 8;

    private static readonly int[] s_ports = [80, 443];

    /// <summary>Long enough for one lost packet.</summary>
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>A port may be closed on purpose, or this machine may have moved. So a former success counts no longer than this.</summary>
    private static readonly TimeSpan s_memory = TimeSpan.FromDays(1);

    /// <summary>Skips the nodes that have a problem already.</summary>
    public static async Task<IEnumerable<OutsideProbe>> ChooseAsync(
        DockerApi api, ClusterSpec spec, Overview verdict, IEnumerable<NodeFacts> nodes, IReadOnlyList<Types.Service> services,
        CancellationToken cancellation)
    {
        var edge = services.FirstOrDefault(service => service.Spec.Name == Routes.EdgeNames.Edge);
        if (edge is not { ServiceStatus.RunningTasks: > 0 and <= HostInspection.MaxHosts })
            return [];
        var ids = (await api.Tasks.ListAnyAsync(Filter.Service, [edge.ID], cancellation))
            .Where(task => task is { Status.State: TaskState.Running, DesiredState: TaskState.Running }).Select(task => task.NodeID)
            .Except(verdict.Problems.Where(problem => problem.Subject.Kind != SubjectKind.Service)
            .SelectMany(problem => problem.Nodes));
        // Another application may have no certificate yet.
        var urls = (verdict.Applications?.Rows ?? []).Where(row => row.Health == Condition.Good).SelectMany(row => row.Urls)
            .Select(url => Uri.TryCreate(url, UriKind.Absolute, out var uri) ? uri : null).OfType<Uri>()
            .Where(uri => uri is { Scheme: "http" or "https", HostNameType: UriHostNameType.Dns }).DistinctBy(uri => uri.Host)
            .ToList();
        var ofNodes =
            from host in spec.Hosts
            join node in nodes.IntersectBy(ids, node => node.Id) on host.Target.ToString() equals node.Host
            from port in s_ports
            select new OutsideProbe(node.Id, node.Hostname, host.Target.Host, port)
            {
                Hostname = urls.Find(uri => uri.Port == port)?.Host,
            };
        return ofNodes.Concat(urls.Take(MaxHostnames)
            .Select(uri => new OutsideProbe(null, uri.Host, uri.Host, uri.Port) { Hostname = uri.Host }));
    }

    /// <param name="isExpected">Gets a probe's key. Other hostnames are skipped, and other ports get one attempt.</param>
    public static Task<OutsideProbe[]> TryAsync(
        IEnumerable<OutsideProbe> probes, Predicate<string> isExpected, CancellationToken cancellation) =>
        Task.WhenAll(probes.Where(probe => probe.NodeId is not null || isExpected(probe.Key)).Select(async probe => probe with
        {
            Works = await WorksAsync(probe, cancellation) || (isExpected(probe.Key) && await WorksAsync(probe, cancellation)),
        }));

    /// <summary>A port that is closed everywhere may be open only to a load balancer, unless it has worked before.</summary>
    /// <returns>Those that have worked before have the cause <see cref="Cause.UnreachableFromOutside"/>.</returns>
    public static List<Problem> Judge(IReadOnlyList<OutsideProbe> probes, HealthyState? healthy, Overview verdict)
    {
        var age = verdict.Time - healthy?.At;
        bool HasWorked(OutsideProbe probe) => age < s_memory && healthy!.HasReached(probe.Key);
        var failing = probes.Where(probe => !probe.Works).OrderByDescending(HasWorked).ToList();
        // A hostname fails with the nodes or the proxy, whatever its records are.
        var isDnsKnown = !failing.Exists(probe => probe.NodeId is not null && HasWorked(probe))
            && !verdict.Problems.Any(problem => problem.Subject.Kind != SubjectKind.Service || problem.Place?.Step < PathStep.Task);
        bool Counts(OutsideProbe probe) => probe.NodeId is null ? HasWorked(probe) && isDnsKnown
            : HasWorked(probe) || probes.Any(other => other is { Works: true, NodeId: not null } && other.Port == probe.Port);
        return [.. failing.Where(Counts).DistinctBy(probe => probe.Name)
            .Select(probe => ProblemOf(probe, HasWorked(probe) ? age : null))];
    }

    /// <param name="age">Since it last worked; null if it is not known to have.</param>
    private static Problem ProblemOf(OutsideProbe probe, TimeSpan? age)
    {
        var cause = age is null ? Cause.PortBlocked : Cause.UnreachableFromOutside;
        var fails = "does not reach the proxy from this machine, although it "
            + (age is { } known ? $"did {ServiceProblems.Ago(known)} ago." : "does on other nodes.");
        if (probe.NodeId is { } node)
        {
            return new(cause, Severity.Critical, new(SubjectKind.Link, node, probe.Name),
                $"Port {probe.Port} of {probe.Name} {fails}",
                $"if clients use {probe.Name}, check its firewall and the provider's");
        }
        Remedy remedy = $"check that its DNS records name the proxy's nodes, and any load balancer in front of them";
        var place = new Place(PathStep.Dns, probe.Name);
        return new(cause, Severity.Critical, Subject.Proxy, $"{probe.Name} {fails}", remedy) { Place = place };
    }

    private static async Task<bool> WorksAsync(OutsideProbe probe, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_connectTimeout);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(probe.Address, probe.Port, limit.Token);
            if (probe.Hostname is not { } hostname)
                return true;
            limit.CancelAfter(2 * s_connectTimeout);
#pragma warning disable CA5359 // It sends nothing secret, and certificates have their own check.
            await using Stream stream = probe.Port == 443
                ? new SslStream(client.GetStream(), false, (_, _, _, _) => true) : client.GetStream();
#pragma warning restore CA5359
            if (stream is SslStream tls)
                await tls.AuthenticateAsClientAsync(new() { TargetHost = hostname }, limit.Token);
            var request = $"GET /.well-known/skep-health HTTP/1.1\r\nHost: {hostname}\r\nConnection: close\r\n\r\n";
            await stream.WriteAsync(Encoding.UTF8.GetBytes(request), limit.Token);
            var start = new byte["HTTP/1.1 200".Length];
            await stream.ReadExactlyAsync(start, limit.Token);
            // A proxy that shuts down says 503.
            return start.AsSpan().EndsWith(" 200"u8) || start.AsSpan().EndsWith(" 503"u8);
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException
            || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return false;
        }
    }
}
