namespace Skep.Routes;

/// <summary>What fails between the edges and the routes' tasks. The controller keeps it in the labels of a config.</summary>
/// <param name="Version">All services up to this version index have been probed.</param>
public sealed record RouteProbes(ulong Version, IReadOnlyList<ProbeFailure> Failures)
{
    /// <summary>The controller writes at least this often, so that its silence shows.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(8);

    private const string VersionLabel = "skep.edge.probed";
    private const string TimeLabelName = "skep.edge.probed-at";
    private const string OldestLabel = "skep.edge.probed-since";
    private const string EdgesLabel = "skep.edge.probed-edges";
    private const string FailurePrefix = "skep.edge.unreachable.";
    private const string LinkPrefix = "skep.edge.link.";
    internal const string RequestsPrefix = "skep.edge.failing.";
    private const string RoutePrefix = "skep.edge.failing-route.";
    private const string PortPrefix = "skep.edge.closed.";

    /// <summary>When it was written.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Every route has been probed since then.</summary>
    public DateTimeOffset? OldestProbe { get; init; }

    /// <summary>How many edges ran when the last round began. Nothing is known of newer ones. Null before 0.4.0.</summary>
    public long? Edges { get; init; }

    public IReadOnlyList<LinkFailure> Links { get; init; } = [];

    public IReadOnlyList<RequestFailure> Requests { get; init; } = [];

    /// <summary>Unlike <see cref="Requests"/>, these follow the traffic within a second. Empty before 0.4.0.</summary>
    public IReadOnlyList<FailingRoute> Routes { get; init; } = [];

    /// <summary>Published ports, each with the one node on which it fails.</summary>
    public IReadOnlyList<ProbeFailure> Ports { get; init; } = [];

    /// <returns>Null for any other config.</returns>
    public static RouteProbes? Read(IReadOnlyDictionary<string, string>? labels)
    {
        if (labels is null || !ulong.TryParse(labels.GetValueOrDefault(VersionLabel), CultureInfo.InvariantCulture, out var version))
            return null;
        var (failures, links, requests) = (new List<ProbeFailure>(), new List<LinkFailure>(), new List<RequestFailure>());
        var (ports, routes) = (new List<ProbeFailure>(), new List<FailingRoute>());
        foreach (var (name, value) in labels.OrderBy(label => label.Key, StringComparer.Ordinal))
        {
            string[] Key(string prefix) => name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..].Split(':') : [];
            if (value.Split(' ') is not [var what, var time, .. var rest] || !DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out var since))
                continue;
            if (Key(FailurePrefix) is [var service, var port])
                failures.Add(new(service, (int)Number(port), what, since) { Nodes = rest });
            else if (Key(LinkPrefix) is [var from, var to])
                links.Add(new(from, to, what, since));
            else if (Key(RequestsPrefix) is [var failing])
                requests.Add(RequestFailure.Parse(failing, what, since, rest));
            else if (Key(RoutePrefix) is [_, _] && Enum.TryParse<FailureEvidence>(rest.FirstOrDefault(), out var evidence))
                routes.Add(new(name[RoutePrefix.Length..], (int)Number(what), since, evidence));
            else if (Key(PortPrefix) is [var publisher, var published])
                ports.Add(new(publisher, (int)Number(published), what, since) { Nodes = rest });
        }
        return new(version, failures)
        {
            At = TimeLabel.Read(labels, TimeLabelName),
            OldestProbe = TimeLabel.Read(labels, OldestLabel),
            Edges = labels.TryGetValue(EdgesLabel, out var edges) ? Number(edges) : null,
            Links = links,
            Requests = requests,
            Routes = routes,
            Ports = ports,
        };
    }

    public Dictionary<string, string> ToLabels()
    {
        var labels = new Dictionary<string, string> { [VersionLabel] = Version.ToString(CultureInfo.InvariantCulture) };
        foreach (var (prefix, failure) in Failures.Select(route => (FailurePrefix, route)).Concat(Ports.Select(port => (PortPrefix, port))))
            labels[$"{prefix}{failure.Service}:{failure.Port}"] = string.Join(' ', [failure.Cause, TimeLabel.Write(failure.Since), .. failure.Nodes]);
        foreach (var link in Links)
            labels[$"{LinkPrefix}{link.From}:{link.To}"] = $"{link.Cause} {TimeLabel.Write(link.Since)}";
        foreach (var failure in Requests)
            labels[$"{RequestsPrefix}{failure.Service}"] = failure.ToLabel();
        foreach (var route in Routes)
            labels[RoutePrefix + route.Key] = $"{route.Status} {TimeLabel.Write(route.Since)} {route.Evidence}";
        if (Edges is { } edges)
            labels[EdgesLabel] = edges.ToString(CultureInfo.InvariantCulture);
        if (At is { } at)
            labels[TimeLabelName] = TimeLabel.Write(at);
        if (OldestProbe is { } oldest)
            labels[OldestLabel] = TimeLabel.Write(oldest);
        return labels;
    }

    internal static long Number(string? text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}

/// <summary>A route or a published port whose tasks accept no connections.</summary>
/// <param name="Cause">Such as connection_refused.</param>
public sealed record ProbeFailure(string Service, int Port, string Cause, DateTimeOffset Since)
{
    public const string NoTasks = "no_tasks";
    public const string Refused = "connection_refused";
    public const string Timeout = "connection_timeout";

    /// <summary>Begins the cause if other tasks accept, so that clients notice nothing.</summary>
    public const string Partial = "some_";

    /// <summary>The IDs of the nodes whose edges fail; empty if all do.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    public bool IsPartial => Cause.StartsWith(Partial, StringComparison.Ordinal);

    public string Text => Cause == NoTasks ? "no task is ready"
        : $"{(IsPartial ? Cause[Partial.Length..] : Cause).Replace('_', ' ')} on port {Port}{(IsPartial ? ", from some of its tasks" : "")}";
}

/// <summary>The controller or an edge on one node gets no proper answer from the edge on another.</summary>
/// <param name="From">A node's ID.</param>
/// <param name="Cause">One of the constants, or the number of a port of that node that should be open.</param>
public sealed record LinkFailure(string From, string To, string Cause, DateTimeOffset Since)
{
    /// <summary>No connection over the overlay network, and none to the ports of the other node.</summary>
    public const string Hosts = "hosts";

    /// <summary>No connection over the overlay network.</summary>
    public const string Overlay = "overlay";

    /// <summary>Small packets cross the overlay network, but large ones do not.</summary>
    public const string Mtu = "mtu";

    /// <summary>Some packets are lost on the overlay network, or much delayed.</summary>
    public const string Loss = "loss";

    /// <summary>The overlay network works, but the edge reaches no port of the other node. So it cannot leave its own.</summary>
    public const string Outbound = "outbound";

    /// <summary>The port on which engines tell each other where containers are.</summary>
    public const string Gossip = "7946";

    /// <summary>The edge does not answer.</summary>
    public const string Silent = "silent";

    /// <summary>The edge does not get new routes.</summary>
    public const string Outdated = "outdated";
}

/// <summary>A service whose clients keep getting errors.</summary>
/// <param name="Counts">Of the last seconds.</param>
public sealed record RequestFailure(string Service, RequestCounts Counts, DateTimeOffset Since)
{
    /// <summary>Fewer are a reason for doubt, and no alarm.</summary>
    public const int MinFailures = 3;

    public FailureTraits Traits { get; init; }

    /// <summary>Those with the most failures. Empty before 0.5.0.</summary>
    public IReadOnlyList<RequestGroup> Groups { get; init; } = [];

    internal static RequestFailure Parse(string service, string counts, DateTimeOffset since, string[] rest) =>
        new(service, RequestCounts.Parse(counts), since)
        {
            Traits = new((int)RouteProbes.Number(rest.FirstOrDefault()), rest is [_, not "" and var source, ..] ? source : null),
            Groups = [.. rest.Skip(2).Select(RequestGroup.Parse).OfType<RequestGroup>()],
        };

    internal string ToLabel() =>
        $"{Counts} {TimeLabel.Write(Since)} {Traits.Status} {Traits.Source} {string.Join(' ', Groups)}".TrimEnd();
}

/// <summary>What failed requests have in common.</summary>
/// <param name="Status">0 if it varies, or if they got none.</param>
/// <param name="Source">The task that answered them, or <see cref="Edge"/>; null if it varies. An edge knows a task by its address,
/// and the controller stores its ID.</param>
public readonly record struct FailureTraits(int Status, string? Source)
{
    public const string Edge = "edge";

    /// <summary>The status of a TLS handshake that failed, as in nginx.</summary>
    public const int FailedHandshake = 495;

    public FailureTraits Intersect(FailureTraits other) => new(Status == other.Status ? Status : 0, Source == other.Source ? Source : null);
}
