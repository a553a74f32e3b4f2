using System.Globalization;
using System.Text.RegularExpressions;
using Skep.Routes;
using Skep.View.Health;

namespace Skep.View;

/// <summary>A service whose labels are about addresses.</summary>
/// <param name="IsReachable">Whether it is on the edges' network.</param>
public sealed record EdgeService(string Id, string Name, IReadOnlyDictionary<string, string> Labels, bool IsReachable, long Running, long Wanted)
{
    /// <summary>The index of its last change.</summary>
    public ulong Version { get; init; }
}

/// <summary>An address at which the edges take requests for a service.</summary>
/// <param name="Address">Like https://app.example.com/api; the rule itself where that says more.</param>
/// <param name="Rule">In Traefik's words.</param>
/// <param name="Port">That of its containers; 0 if no request gets that far.</param>
/// <param name="Certificate">When its certificate ends, or why it has none, in words.</param>
/// <param name="Until">When its certificate ends; null if it has none.</param>
/// <param name="Running">Tasks that run.</param>
/// <param name="Problem">Why it does not work, or soon will not; empty if it does.</param>
public sealed record AddressRow(string Address, string Rule, string ServiceId, string Service, int Port, string Certificate,
    DateTimeOffset? Until, long Running, long Wanted,
    [property: System.Text.Json.Serialization.JsonPropertyName("Trouble")] string Problem)
{
    [System.Text.Json.Serialization.JsonIgnore]
    public IReadOnlyList<string> Hosts { get; init; } = [];

    [System.Text.Json.Serialization.JsonIgnore]
    public Problem? CertificateProblem { get; init; }

    [System.Text.Json.Serialization.JsonIgnore]
    public bool UsesInternalCa { get; init; }

    [System.Text.Json.Serialization.JsonIgnore]
    public bool HasCustomCertificate { get; init; }

    [System.Text.Json.Serialization.JsonIgnore]
    public bool IsHttps { get; init; }

    /// <summary>Whether the certificate of one of its hostnames is on its way.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public bool IsOrdered { get; init; }

    /// <summary>The service that has the same route, and gets all its requests.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public string? ShadowedBy { get; init; }
}

/// <summary>The addresses of services at the cluster's edges, and what is wrong with them.</summary>
public sealed partial class Addresses
{
    public static readonly Addresses None = new([], [], default);

    /// <summary>What lists say of a certificate that is on its way.</summary>
    private const string Ordered = "is ordered";

    /// <summary>What they say of a route without one.</summary>
    private const string HttpOnly = "http only";

    private const int MostNames = 5;

    /// <summary>A port may refuse for this long while its application starts.</summary>
    private static readonly TimeSpan s_startupGrace = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RootChangeWarning = TimeSpan.FromDays(14);

    private readonly CertificateTable<KeptCertificate> _certificates;
    private readonly Dictionary<string, CertificateOrder> _orders;
    private readonly DateTimeOffset _now;
    private readonly Dictionary<string, ulong> _versions;
    private readonly ILookup<(string Service, int Port), ProbeFailure> _failures;

    /// <param name="configs">The labels of all configs.</param>
    public Addresses(
        IEnumerable<EdgeService> services, IEnumerable<IReadOnlyDictionary<string, string>?> configs, DateTimeOffset now)
    {
        _now = now;
        var labels = configs.ToList();
        var certificates = labels.Select(KeptCertificate.Read).OfType<KeptCertificate>().ToList();
        _certificates = new(certificates);
        _orders = labels.Select(CertificateOrder.Read).OfType<CertificateOrder>().GroupBy(order => order.Host).ToDictionary(orders => orders.Key, orders => orders.MaxBy(order => order.Next)!);
        Probes = labels.Select(RouteProbes.Read).OfType<RouteProbes>().FirstOrDefault();
        var (all, rows, problems) = (services.OrderBy(service => service.Name, StringComparer.Ordinal).ToList(),
            new List<AddressRow>(), new List<Problem>());
        List<Problem> errors = [];
        _versions = all.ToDictionary(service => service.Id, service => service.Version);
        _failures = (Probes?.Failures ?? []).ToLookup(failure => (failure.Service, failure.Port));
        var table = new RouteTable(all.Select(service => RoutedService.Of(service.Name, service.Labels)).OfType<RoutedService>());
        var (routesOf, faultsOf) = (table.Routes.ToLookup(route => route.Service),
            table.Faults.ToLookup(fault => fault.Service, fault => fault.Text));
        var hasWildcard = certificates.Exists(certificate => certificate.Host.Contains('*', StringComparison.Ordinal));
        var shadowed = table.FindShadowed();
        foreach (var service in all)
        {
            var routes = routesOf[service.Name].ToList();
            var closed = faultsOf[service.Name].Select(fault => About(service, Cause.BadRoute, Severity.Warning,
                $"{service.Name} has a route error: {fault.TrimEnd('.')}.", Remedy.None)).ToList();
            var isCutOff = !service.IsReachable && routes.Any(route => route.Port > 0);
            if (isCutOff)
                closed.Add(About(service, Cause.NotOnProxyNetwork, Severity.Critical,
                    $"The proxy cannot reach {service.Name}, which is not attached to the proxy's network.",
                    Run.Update(service.Name, $"--network-add {EdgeNames.Network}")));
            problems.AddRange(closed);
            errors.AddRange(closed);
            var refused = (isCutOff || service.Running == 0 ? [] : Probes?.Failures ?? [])
                .Where(failure => failure.Service == service.Name && routes.Exists(route => route.Port == failure.Port))
                .Where(failure => failure is { Cause: not ProbeFailure.NoTasks, IsPartial: false } && now - failure.Since >= s_startupGrace)
                .ToDictionary(failure => failure.Port, failure => Unreachable(service, failure));
            problems.AddRange(refused.Values);
            var uncovered = routes.Where(route => route is { IsHttps: true, HasImpliedProtocols: false, Rule.Hosts: [] }
                && route.Rule.Text.Contains("HostRegexp", StringComparison.OrdinalIgnoreCase) && !hasWildcard).ToList();
            var needsWildcard = About(service, Cause.NoCertificate, Severity.Warning,
                $"{service.Name} has an HTTPS route with HostRegexp, for which no certificate can be requested by name.",
                Certificate("order '*.example.com' --dns COMMAND"));
            problems.AddRange(uncovered.Count > 0 ? [needsWildcard] : []);
            var names = new Dictionary<string, Problem>();
            // One cause often hinders many names.
            foreach (var findings in routes.Where(route => route.IsHttps).SelectMany(route => route.Rule.Hosts).Select(host => host.ToLowerInvariant()).Distinct()
                .Select(Judge).OfType<Finding>()
                .GroupBy(finding => (finding.Standing, finding.Error.Replace(finding.Name, "", StringComparison.OrdinalIgnoreCase))))
            {
                var problem = Say(service, [.. findings]);
                problems.Add(problem);
                foreach (var finding in findings)
                    names[finding.Name] = problem;
            }
            rows.AddRange(routes.Select(route =>
            {
                var own = route.IsHttps ? route.Rule.Hosts.Select(host => host.ToLowerInvariant()).ToList() : [];
                var ofCertificate = own.Select(name => names.GetValueOrDefault(name)).FirstOrDefault(problem => problem is not null)
                    ?? (uncovered.Contains(route) ? needsWildcard : null);
                var wrong = isCutOff && route.Port > 0 ? closed[^1] : refused.GetValueOrDefault(route.Port) ?? ofCertificate;
                var certificate = !route.IsHttps ? HttpOnly : own.Count == 0 ? "by hostname" : string.Join(", ", own.Select(StandingOf).Distinct());
                return new AddressRow(TextOf(route), route.Rule.Text, service.Id, service.Name, route.Port, certificate,
                    own.Min(name => _certificates.Find(name, _now)?.Until), service.Running, service.Wanted,
                    wrong?.Text ?? (service.Running == 0 && route.Port > 0 ? $"{service.Name} has no running tasks." : ""))
                {
                    Hosts = route.Rule.Hosts,
                    CertificateProblem = ofCertificate,
                    ShadowedBy = shadowed.GetValueOrDefault(route),
                    UsesInternalCa = UsesInternalCa(route),
                    HasCustomCertificate = own.Exists(name => _certificates.Find(name, _now)?.By == KeptCertificate.Own),
                    IsHttps = route.IsHttps,
                    IsOrdered = own.Exists(IsOrdered),
                };
            }));
        }
        if (labels.Max(RootChange.Read) is { } changed && now - changed < RootChangeWarning
            && all.Find(service => routesOf[service.Name].Any(UsesInternalCa)) is { } affected)
        {
            var text = FormattableString.Invariant($"The internal CA was removed, and has a new root since {changed:yyyy-MM-dd}. ")
                + "Clients with the old root reject new certificates.";
            problems.Add(NewRoot = About(affected, Cause.NewRoot, Severity.Warning, text,
                $"add the new root on your clients: {Certificate("root")}") with
            { Since = changed });
        }
        (Rows, Problems, Errors) = (rows, problems, errors.ToLookup(problem => problem.Subject.Id));
    }

    public IReadOnlyList<AddressRow> Rows { get; }

    public IReadOnlyList<Problem> Problems { get; }

    /// <summary>Those that come from the labels and networks of a service, by its ID.</summary>
    internal ILookup<string, Problem> Errors { get; }

    /// <summary>That of an internal CA whose root has changed.</summary>
    internal Problem? NewRoot { get; }

    /// <summary>Null if the controller has not probed anything.</summary>
    public RouteProbes? Probes { get; }

    public ProbeFailure? FailureOf(AddressRow row) => _failures[(row.Service, row.Port)].FirstOrDefault();

    /// <summary>Whether the controller has probed the service since its last change.</summary>
    internal bool IsProbed(string serviceId) => Probes?.Version >= _versions[serviceId];

    private static Problem Unreachable(EdgeService service, ProbeFailure failure) =>
        About(service, Cause.TasksUnreachable, Severity.Critical,
        $"The proxy cannot reach {service.Name}: {failure.Text}.",
        $"check that the route names the container's port, and that the application listens on 0.0.0.0:{failure.Port}") with
        { Since = failure.Since };

    private bool UsesInternalCa(Route route) =>
        route.IsHttps && route.Rule.Hosts.Any(host => _certificates.Find(host, _now)?.By == KeptCertificate.Internal);

    /// <summary>What lists say of a name's certificate.</summary>
    private string StandingOf(string name) =>
        _certificates.Find(name, _now) is { } certificate ? string.Create(CultureInfo.InvariantCulture, $"until {certificate.Until:yyyy-MM-dd}")
        : IsOrdered(name) ? Ordered : "none";

    private bool IsOrdered(string name) =>
        _certificates.Find(name, _now) is null && _orders.GetValueOrDefault(name) is not { Failure.Length: > 0 };

    /// <returns>Null if all is well with the name's certificate.</returns>
    private Finding? Judge(string name)
    {
        var (certificate, order) = (_certificates.Find(name, _now), _orders.GetValueOrDefault(name));
        var cause = order?.Failure.TrimEnd('.') ?? "";
        if (certificate is null)
            return name.StartsWith("*.", StringComparison.Ordinal) ? new(name, Standing.NeedsDns, cause, _now, _now) : cause.Length > 0 ? new(name, Standing.Missing, cause, _now, order!.Since) : null;
        if (certificate.StandsInSince is { } expiry)
            return new(name, Standing.StandIn, cause, certificate.Until, expiry);
        // A renewal has weeks to succeed. An order before it is due was asked for, or is for another CA.
        if (cause.Length > 0 && _now < certificate.RenewedAt)
            return new(name, Standing.NotReplaced, cause, certificate.Until, order!.Since);
        return _now < certificate.LateAt ? null
            : new(name, certificate.Until <= _now ? Standing.Ended : _now - certificate.LateAt > (certificate.Until - certificate.LateAt) / 2 ? Standing.EndsVerySoon : Standing.EndsSoon,
                cause.Length > 0 || certificate.By != KeptCertificate.Own ? cause : KeptCertificate.Own, certificate.Until, order?.Since ?? _now);
    }

    /// <param name="findings">Names that have one problem in common.</param>
    private Problem Say(EdgeService service, IReadOnlyList<Finding> findings)
    {
        var (standing, cause, isOne) = (findings[0].Standing, findings[0].Error, findings.Count == 1);
        var (names, since) = (ServiceProblems.Names([.. findings.Select(finding => finding.Name)]),
            findings.Min(finding => finding.Since));
        var order = Certificate($"order {string.Join(' ', findings.Select(finding => finding.Name).Take(MostNames))}");
        Remedy retry = $"fix the cause, then retry with: {order}";
        Remedy renew = $"{Certificate("add FILE KEY")} with a new certificate";
        var shared = cause is "" or KeptCertificate.Own ? null : SharedCause.Of(cause, names, order, findings[0].Name);
        if (standing == Standing.NeedsDns)
            return About(service, Cause.NoCertificate, Severity.Warning,
                $"{names} {(isOne ? "has" : "have")} no certificate. Wildcard certificates need a DNS-01 challenge.",
                Certificate($"order '{findings[0].Name}' --dns COMMAND"));
        if (standing == Standing.Missing)
            return About(service, Cause.NoCertificate, Severity.Warning,
                $"{names} {(isOne ? "has" : "have")} no certificate, so HTTPS does not work: {cause}.", retry) with
            { Since = since, Shared = shared };
        if (standing == Standing.StandIn)
        {
            return About(service, Cause.CertificateExpiring, Severity.Critical,
                $"The custom certificate for {names} has expired. The proxy serves a certificate "
                + "from its internal CA instead, which clients may reject.",
                renew.Then($"If your clients trust the internal CA, {Certificate($"order {findings[0].Name} --force")} ends "
                    + $"this problem")) with
            { Since = since };
        }
        if (standing == Standing.NotReplaced)
            return About(service, Cause.CertificateNotReplaced, Severity.Warning,
                $"A new certificate for {names} cannot be obtained, so the old one stays in use: {cause}.", retry) with
            { Since = since, Shared = shared };
        var end = standing == Standing.Ended ? isOne ? "has expired" : "have expired" : $"{(isOne ? "expires" : "expire")} in {Remaining(findings.Min(finding => finding.Until) - _now)}";
        var why = cause switch
        {
            KeptCertificate.Own =>
                $". {(isOne ? "It is a custom certificate, which is" : "They are custom certificates, which are")} not "
                + "renewed automatically.",
            "" => $", and nothing is renewing {(isOne ? "it" : "them")}.",
            _ => string.Create(CultureInfo.InvariantCulture,
                $", and renewal has been failing since {since:yyyy-MM-dd}: {cause}."),
        };
        Remedy remedy = cause switch
        {
            KeptCertificate.Own => renew,
            "" => $"check that {EdgeNames.Control} is running: {Run.AsViewer($"docker service ps {EdgeNames.Control}")}",
            _ => retry,
        };
        return About(service, Cause.CertificateExpiring, standing == Standing.EndsSoon ? Severity.Warning : Severity.Critical,
            $"The certificate{(isOne ? "" : "s")} for {names} {end}{why}", remedy) with
        { Shared = shared };
    }

    /// <summary>Whether labels are about addresses, be it those of another service.</summary>
    public static bool AreIn(IReadOnlyDictionary<string, string>? labels) => labels?.Keys.Any(RouteLabels.Matter) == true;

    private static string Remaining(TimeSpan time) => time.TotalDays >= 2 ? $"{(int)time.TotalDays} days"
        : time.TotalHours >= 2 ? $"{(int)time.TotalHours} hours" : "less than 2 hours";

    private static Problem About(EdgeService service, Cause cause, Severity severity, string text, Remedy remedy) =>
        new(cause, severity, Subject.Service(service.Id, service.Name), text, remedy);

    private static RemedyCommand Certificate(string arguments) => Run.AsAdmin($"skep edge certificate {arguments}");

    private static string TextOf(Route route) => SimpleRule().Match(route.Rule.Text) is { Success: true } rule ? $"{(route.IsHttps ? "https" : "http")}://{rule.Groups["host"].Value}{rule.Groups["path"].Value}" : route.Rule.Text;

    [GeneratedRegex(@"^Host\(`(?<host>[^`]+)`\)( && PathPrefix\(`(?<path>[^`]+)`\))?$", RegexOptions.CultureInvariant)]
    private static partial Regex SimpleRule();

    private enum Standing
    {
        Missing,
        NeedsDns,
        NotReplaced,
        StandIn,
        EndsSoon,
        EndsVerySoon,
        Ended,
    }

    /// <summary>What is wrong with a name's certificate.</summary>
    private sealed record Finding(string Name, Standing Standing, string Error, DateTimeOffset Until, DateTimeOffset Since);
}
