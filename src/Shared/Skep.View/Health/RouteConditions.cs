using Skep.Docker;
using Skep.Routes;

namespace Skep.View.Health;

/// <summary>Whether the routes of one reverse proxy answer and have valid certificates, and if not, the root cause.</summary>
/// <param name="suffix">That of a namespace's objects; empty for the reader's own.</param>
/// <param name="releases">By application.</param>
internal sealed class RouteConditions(
    HealthFacts facts, ProxyConditions proxy, string suffix, Addresses addresses, IReadOnlyDictionary<string, Condition> releases)
{
    private const string Kind = "route";

    /// <summary>More nodes do not fail at once by themselves.</summary>
    private const int MaxNodes = 5;

    /// <summary>The other tasks take the requests meanwhile, so a slow start does no harm.</summary>
    private static readonly TimeSpan s_partialGrace = TimeSpan.FromMinutes(2);

    /// <summary>A database is away so long when it is updated or backed up.</summary>
    private static readonly TimeSpan s_restart = TimeSpan.FromSeconds(25);

    /// <summary>A task that starts this soon after the end of another one is its replacement.</summary>
    private static readonly TimeSpan s_move = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, RequestFailure> _requests =
        (proxy.IsFresh ? addresses.Probes!.Requests : []).ToDictionary(failure => failure.Service + suffix);

    private readonly Dictionary<(string Service, int Port), (IReadOnlyList<Problem> Causes, string? Doubt)> _judged = [];
    private readonly Dictionary<Problem, Problem> _adapted = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<string, Problem> _stopped = [];
    private readonly Lazy<Problem?> _cutOff = new(() => CutOff(facts, addresses, suffix));

    public static IEnumerable<Condition> Judge(HealthFacts facts)
    {
        var releases = facts.Judged.Where(condition => condition.Kind == "release").ToDictionary(release => release.Application);
        return facts.Proxies.SelectMany(proxy => proxy.Addresses is { } addresses
            ? new RouteConditions(facts, proxy, proxy.Suffix, addresses, releases).All()
            : proxy.Services.Select(service =>
                Condition.Of(Kind, service.Name, service.Application, proxy.Causes, doubt: null, "", facts.Now)));
    }

    private IEnumerable<Condition> All()
    {
        var routed = addresses.Rows.ToLookup(row => row.ServiceId);
        foreach (var row in addresses.Rows)
        {
            var service = facts.ServicesById[row.ServiceId];
            if (!_judged.TryGetValue((service.Id, row.Port), out var own))
                _judged[(service.Id, row.Port)] = own = Judge(service, row);
            var evidence = row.Port == 0 ? "The proxy answers it." : service.Running == 0 ? $"{service.Name} is idle." : "Its tasks accept connections from the proxy.";
            yield return proxy.Explain(Condition.Of(Kind, row.Address, service.Application,
                [.. Shadowed(service, row), .. own.Causes.Union(proxy.Causes)], own.Doubt ?? proxy.Doubt, evidence, addresses.Probes?.OldestProbe));
            if (row.IsHttps)
                yield return CertificateOf(row, service);
        }
        // Labels that cannot be read make no route.
        foreach (var errors in addresses.Errors.Where(errors => !routed.Contains(errors.Key)))
        {
            var service = facts.ServicesById[errors.Key];
            yield return Condition.Of(Kind, service.Name, service.Application, [.. errors.Select(Adapt)], doubt: null, "", facts.Now);
        }
        // A deployment has removed their last route.
        foreach (var service in _requests.Count == 0 ? [] : facts.Services.Where(service => !routed.Contains(service.Id) && !addresses.Errors.Contains(service.Id)))
        {
            if (_requests.GetValueOrDefault(service.Name) is { Counts.Failed: >= RequestFailure.MinFailures, Traits: (404, FailureTraits.Edge) } requests
                && releases.GetValueOrDefault(service.Application) is { Causes: [] } && !facts.Releases.IsLocked(service.Application))
                yield return Condition.Of(Kind, service.Name, service.Application,
                    [Failing(service, requests, []) with { Severity = Severity.Warning }], doubt: null, "", facts.Now);
        }
        if (addresses.NewRoot is { } root)
            yield return Condition.Of("certificate", "internal CA", "", [Adapt(root)], doubt: null, "", facts.Now);
    }

    private static Problem About(ServiceRow service, Cause cause, Severity severity, string text, Remedy remedy,
        DateTimeOffset? since) =>
        new(cause, severity, Subject.Of(service), text, remedy, since);

    /// <returns>Null unless the same edges reach none of several applications, so that they are to blame themselves.</returns>
    private static Problem? CutOff(HealthFacts facts, Addresses addresses, string suffix)
    {
        var rows = addresses.Rows.Where(row => row is { Port: > 0, Running: > 0 }).ToList();
        if (rows.DistinctBy(row => facts.ServicesById[row.ServiceId].Application).Count() < 2 || addresses.FailureOf(rows[0])?.Nodes is not { } nodes
            || !rows.TrueForAll(row => addresses.FailureOf(row) is { IsPartial: false, Cause: not ProbeFailure.Refused } one && one.Nodes.SequenceEqual(nodes)))
            return null;
        var names = ServiceProblems.Names([.. nodes.Select(facts.NodeName)]);
        return new(Cause.ProxyCutOff, Severity.Critical, Subject.Proxy,
            $"The reverse proxy{(nodes.Count > 0 ? $" on {names}" : "")} cannot reach the tasks of any route.",
            nodes.Count == 0
                ? Remedy.Of($"{Run.AsAdmin("skep edge up").In(suffix)} restores its networks and settings")
                    .Then($"If that does not help, {Run.Doctor} checks the nodes")
                : Remedy.Of($"{Run.Restart(EdgeNames.Edge + suffix)} replaces the proxy's tasks")
                    .Then($"If that does not help, restart Docker on {names}"))
        { Nodes = nodes, Place = Place.On(PathStep.Overlay, "the proxy", nodes.Select(facts.NodeName)) };
    }

    private static string Describe(RequestFailure requests)
    {
        var (counts, status) = (requests.Counts, requests.Traits.Status);
        if (counts.Total == 0)
            return "they failed before the service's last change, and have not succeeded since";
        if (status == FailureTraits.FailedHandshake)
            return $"the last {counts.Total} TLS handshakes failed, so clients probably reject its certificate";
        var what = counts.Missing > counts.Errors + counts.Unanswered
            ? $"got {status switch { 0 => "a 4xx status", < 400 => "a redirect loop", _ => $"status {status}" }}, for pages that worked before"
            : counts.Unanswered > counts.Errors ? "got no response"
            : status > 0 ? $"failed with status {status}" : "failed with a 5xx status, or broke off";
        return $"{counts.Failed} of the last {counts.Total} requests {what}";
    }

    /// <summary>A deployment that renames a service runs both for a while.</summary>
    private Problem[] Shadowed(ServiceRow service, AddressRow row) =>
        row.ShadowedBy is not { } other || facts.Releases.IsLocked(service.Application) ? [] :
    [
        About(service, Cause.RouteShadowed, Severity.Critical,
            $"{service.Name} gets no requests for {row.Address}, because {other}{suffix} has the same route.",
            $"give one of the two routes another hostname or path, or remove the unneeded route", since: null),
    ];

    private Condition CertificateOf(AddressRow row, ServiceRow service) => Condition.Of(
        "certificate", row.Address, service.Application, (row.CertificateProblem ?? NewRootOf(row)) is { } problem
            ? [Adapt(problem)]
            : [],
        row.IsOrdered ? $"The certificate for {row.Address} is being ordered." : null,
        row.Until is { } until ? FormattableString.Invariant($"It is valid until {until:yyyy-MM-dd}.") : "It is chosen by the requested hostname.", facts.Now);

    private Problem? CertificateProblemOf(ServiceRow service) => addresses.Rows.Where(row => row.ServiceId == service.Id)
        .Select(row => row.CertificateProblem ?? NewRootOf(row)).OfType<Problem>().Select(Adapt).FirstOrDefault();

    /// <summary>Nobody knows when its clients have the new root, so after a day only the cluster is warned.</summary>
    private Problem? NewRootOf(AddressRow row) =>
        row.UsesInternalCa && facts.Now - addresses.NewRoot?.Since < TimeSpan.FromDays(1) ? addresses.NewRoot : null;

    /// <summary>The advice of a namespace's routes is for use inside it.</summary>
    private Problem Adapt(Problem problem)
    {
        if (suffix.Length > 0 && !_adapted.ContainsKey(problem))
            _adapted[problem] = problem with
            {
                Subject = problem.Subject with { Name = problem.Subject.Name + suffix },
                Remedy = Run.AsViewer($"skep why {problem.Subject.Name}").In(suffix),
                Shared = null,
            };
        return _adapted.GetValueOrDefault(problem, problem);
    }

    private (IReadOnlyList<Problem> Causes, string? Doubt) Judge(ServiceRow service, AddressRow row)
    {
        var errors = addresses.Errors[service.Id].Select(Adapt).ToList();
        if (row.Port == 0 || errors.Exists(error => error.Severity == Severity.Critical))
            return (errors, null);
        var failed = _requests.GetValueOrDefault(service.Name);
        var requests = failed?.Counts.Failed >= RequestFailure.MinFailures ? failed : null;
        var (causes, doubt) = service.Running == 0 ? WithoutTasks(service, row, requests) : WithTasks(service, row, requests);
        return ([.. causes, .. errors], doubt ?? (failed == requests ? null : $"Requests to {service.Name} may be failing: {Describe(failed!)}."));
    }

    private (IEnumerable<Problem>, string?) WithoutTasks(ServiceRow service, AddressRow row, RequestFailure? requests)
    {
        if (facts.Causes.Contains(service.Id))
            return (facts.Causes[service.Id], null);
        if (facts.Data.Paused(service.Id) is { } paused)
            return (releases[service.Application].Causes.Where(cause => cause.Subject.Id == service.Id), paused.Text);
        if (service.Wanted == 0 && requests is null && (service.IsJob || service.Labels.GetValueOrDefault("skep.scale.min") == "0"))
            return ([], null);
        if (service is { Wanted: 0, Mode: "replicated", IsJob: false })
            return ([Stopped(service, $"{row.Address} does not answer", requests)], null);
        if (requests is null)
            return ([], ServiceProblems.NoTaskYet(service));
        var why = ServiceProblems.Of(facts.CaseOf(service) with { IsVerbose = true })
            .FirstOrDefault(problem => problem.Severity != Severity.Good);
        var text = $"{service.Name} has no running task, and {Describe(requests)}.";
        var advice = new ServiceAdvice(facts, service, requests.Since);
        return ([why is null ? About(service, Cause.RequestsFail, Severity.Critical, text,
            Run.AsViewer($"docker service ps {service.Name}"), requests.Since)
            : why with { Text = $"{text} {why.Text}{advice.Update()}", Remedy = advice.OrRollBack(why.Remedy) }], null);
    }

    private (IEnumerable<Problem>, string?) WithTasks(ServiceRow service, AddressRow row, RequestFailure? requests)
    {
        var failure = proxy.IsFresh ? addresses.FailureOf(row) : null;
        if (failure is null && requests is null)
            return ([], proxy.IsFresh && !addresses.IsProbed(service.Id) ? $"The last change of {service.Name} has not been probed yet." : null);

        var tasks = facts.RunningTasks(service);
        var isLasting = failure is not null
            && facts.Now - tasks.Select(task => task.Since).Append(failure.Since).Max() >= (failure.IsPartial ? s_partialGrace : ProxyConditions.Grace);
        if (!isLasting && requests is null)
            return ([], failure!.IsPartial ? null : $"The proxy cannot reach {service.Name} yet: {failure.Text}.");
        if (facts.Causes.Contains(service.Id))
            return (facts.Causes[service.Id], null);
        var isRefused = failure?.Cause == ProbeFailure.Refused;
        if (!isRefused && BlameNetwork(service, failure, requests) is { } blamed)
            return blamed;
        if (failure is not null && (isLasting || isRefused))
            return ([(isRefused ? null : _cutOff.Value) ?? Unreachable(service, failure, tasks)], null);
        if (failure is { IsPartial: false } || (facts.Now - requests!.Since < s_restart && IsRestarting(service, requests.Since)))
            return ([], $"Requests to {service.Name} fail: {Describe(requests!)}.");
        if (requests.Traits.Status == FailureTraits.FailedHandshake && CertificateProblemOf(service) is { } certificate)
            return ([certificate], null);
        return (CausesInApplication(service, requests) is [_, ..] causes ? causes : [Failing(service, requests, tasks)], null);
    }

    /// <summary>A fault of a node explains a failing route only if the application or its failed requests use that node.</summary>
    /// <returns>Null if the proxy and the nodes do not explain it.</returns>
    private (IEnumerable<Problem>, string?)? BlameNetwork(ServiceRow service, ProbeFailure? failure, RequestFailure? requests)
    {
        if (proxy.Causes.Any(cause =>
            cause.Subject.Kind is not (SubjectKind.Service or SubjectKind.Link) || LinkProblems.BreaksOverlay(cause)))
            return ([], null);
        var nodes = facts.Applications[service.Application].SelectMany(facts.RunningTasks).Select(task => task.NodeId).ToHashSet();
        var mayDependOnEdge = failure is not null || requests!.Counts.Failed < requests.Counts.Total;
        if (proxy.Overlay.Where(cause => mayDependOnEdge || cause.Nodes.Any(nodes.Contains)).ToList() is [_, ..] causes)
            return (causes, null);
        if (!proxy.IsSettling && !facts.Cluster.Silent.Any(node => nodes.Contains(node.Id)))
            return null;
        return ([], requests is null
            ? $"The proxy cannot reach {service.Name}: {failure!.Text}."
            : $"Requests to {service.Name} fail: {Describe(requests)}.");
    }

    /// <summary>Whether a task of its application has just moved, or another of those services is restarted on purpose.</summary>
    /// <param name="since">When its requests began to fail.</param>
    private bool IsRestarting(ServiceRow service, DateTimeOffset since)
    {
        bool IsRestarted(ServiceRow other) => facts.Data.Paused(other.Id) is not null
            || (other.Wanted > 0 && (other.Update == "updating" || facts.Now - other.UpdatedAt < s_restart));
        return facts.Applications[service.Application]
            .Any(other => !other.IsJob && ((other.Id != service.Id && IsRestarted(other)) || HasMoved(other, since)));
    }

    /// <summary>Whether a task has replaced one that was shut down on another node without an update, as by a drain.</summary>
    private bool HasMoved(ServiceRow service, DateTimeOffset since) => service.Update != "updating" && facts.RunningTasks(service)
        .Exists(task => since - task.Since < s_restart && task.Created > service.UpdatedAt && facts.TasksOfService(service.Id).Any(old =>
            old.State == TaskState.Shutdown && old.Name == task.Name && old.NodeId != task.NodeId && task.Since - old.Since < s_move));

    /// <summary>A server that answers with errors often lacks its database.</summary>
    private List<Problem> CausesInApplication(ServiceRow service, RequestFailure requests)
    {
        if (releases.GetValueOrDefault(service.Application)?.Causes.Where(cause => cause.Severity == Severity.Critical)
            .ToList() is [_, ..] known)
            return known;
        var others = facts.Applications[service.Application].Where(other => other.Id != service.Id && other is { IsJob: false, Running: 0, HasEnded: false }).ToList();
        return
        [
            .. others.Where(other => other.Mode == "replicated" || other.Wanted > 0).Take(1).Select(other => other.Wanted == 0 && facts.Data.Paused(other.Id) is null
                ? Stopped(other, $"requests to {service.Name} fail", requests)
                : About(other, Cause.RequestsFail, Severity.Warning,
                    $"Requests to {service.Name} fail while {other.Name} has no running task.",
                    Run.AsViewer($"skep why {other.Name}"), requests.Since) with { Place = new(PathStep.Dependency, other.Name) }),
        ];
    }

    private Problem Stopped(ServiceRow service, string effect, RequestFailure? requests)
    {
        if (releases.GetValueOrDefault(service.Application)?.Causes
            .FirstOrDefault(cause => cause.Cause == Cause.RestoreIncomplete && cause.Subject.Id == service.Id) is { } restore)
            return restore;
        _stopped.TryAdd(service.Id, About(service, Cause.ScaledToZero, requests is null ? Severity.Warning : Severity.Critical,
            $"{service.Name} is scaled to 0, and {effect}.",
            Run.Scale(service.Name, 1), service.UpdatedAt));
        return _stopped[service.Id];
    }

    private Problem Unreachable(ServiceRow service, ProbeFailure failure, List<TaskRow> tasks)
    {
        var nodes = failure.Nodes.Select(facts.NodeName).ToList();
        var text = $"The proxy{(nodes.Count > 0 ? $" on {ServiceProblems.Names(nodes)}" : "")} cannot reach {service.Name}: "
            + (failure.Cause == ProbeFailure.NoTasks
                ? "Docker's DNS returns no address for its tasks."
                : $"{failure.Text}.");
        var advice = new ServiceAdvice(facts, service, failure.Since);
        var remedy = failure.Cause == ProbeFailure.Refused ? advice.ForClosedPort(failure.Port, "the route names")
            : advice.Replace.Then($"If that does not help, {Run.Doctor} checks the network between the nodes");
        return About(service, Cause.TasksUnreachable, failure.IsPartial
            ? Severity.Warning
            : Severity.Critical, text + advice.Update(), remedy, failure.Since) with
        {
            LogOf = failure.IsPartial ? null : tasks.FirstOrDefault()?.Id,
            Nodes = nodes.Count > 0 ? failure.Nodes : [.. tasks.Select(task => task.NodeId).Distinct().Take(MaxNodes)],
            Place = nodes.Count > 0 && failure.Cause != ProbeFailure.Refused
                ? new(failure.Cause == ProbeFailure.NoTasks ? PathStep.Dns : PathStep.Overlay,
                    $"from the proxy on {ServiceProblems.Names(nodes)} to {service.Name}")
                : Place.On(PathStep.Task, service.Name, tasks.Select(task => task.Node)),
        };
    }

    private Problem Failing(ServiceRow service, RequestFailure requests, List<TaskRow> tasks)
    {
        var (counts, (status, source)) = (requests.Counts, requests.Traits);
        var contrast = RequestContrast.Of(requests, service, tasks, facts.NodeName);
        var advice = new ServiceAdvice(facts, service, requests.Since);
        var (isOwnAnswer, isApart) = (source == FailureTraits.Edge, contrast.Tasks.Count < tasks.Count);
        var own = isOwnAnswer && status is > 0 and not FailureTraits.FailedHandshake ? " The proxy gave that response itself." : "";
        var problem = About(service, Cause.RequestsFail, 2 * counts.Failed >= counts.Total ? Severity.Critical : Severity.Warning,
            $"Requests to {service.Name} fail: {Describe(requests)}.{contrast.Text}{own}{advice.EndedTask()}"
                + advice.Update(mayDepend: !isOwnAnswer),
            advice.ForRequests(requests, isApart ? contrast.Tasks[0] : null), requests.Since) with
        { LogOf = isOwnAnswer ? null : (contrast.Tasks.Find(task => task.Id == source) ?? contrast.Tasks.FirstOrDefault())?.Id };

        if (contrast.Proxies is [_, ..] proxies)
            return problem with { Place = Place.On(PathStep.Proxy, "the proxy", proxies.Select(facts.NodeName)), Nodes = proxies };
        if (isOwnAnswer)
            return problem with { Place = new(PathStep.Proxy, $"the route of {service.Name}") };
        var updated = isApart ? null : advice.JustUpdated();
        problem = problem with { IsSingledOut = isApart || updated is not null };
        if (updated is not null && updated != service)
            return problem with { Place = new(PathStep.Dependency, updated.Name) };
        var name = isApart && contrast.Tasks is [var only] ? only.Name : service.Name;
        return problem with
        {
            Place = Place.On(PathStep.Task, name, contrast.Tasks.Select(task => task.Node)),
            Nodes = [.. contrast.Tasks.Select(task => task.NodeId).Distinct().Take(MaxNodes)],
            Dependencies = problem.IsSingledOut ? [] : facts.CaseOf(service).Dependencies,
        };
    }
}
