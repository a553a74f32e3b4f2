using System.Net;
using Skep.Routes;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

public enum CallResult
{
    Works,
    Unresolved,
    Refused,
    Timeout,

    /// <summary>The application's own connection has sent a request, and has no answer yet.</summary>
    Waiting,
}

/// <summary>A connection from a container to a service, or to an outside address.</summary>
/// <param name="To">Null for an outside address.</param>
/// <param name="Port">0 to resolve only the name.</param>
public sealed record Call(HostReport Host, Sandbox From, Types.Service? To, string Name, long Port)
{
    public CallResult Result { get; init; }

    public string Argument => $"{From.Id},{Name},{Port}";
}

/// <summary>Follows the path from an application's containers to what they depend on, to the first step that fails. Pure.</summary>
internal sealed class Calls(IReadOnlyList<HostReport> hosts, IReadOnlyList<Types.Service> services, HealthyState? healthy)
{
    private const int MaxPorts = 3, MaxPerHost = 40, MaxServices = 8;

    private readonly Dictionary<string, Types.Service> _services = services.ToDictionary(service => service.ID);
    private readonly List<(HostReport Host, Sandbox Box)> _containers =
        [.. hosts.SelectMany(host => host.Evidence.Containers, (host, box) => (host, box))];
    private readonly List<NetworkUse> _uses =
    [
        .. services.SelectMany(service => service.Spec.TaskTemplate.Networks ?? [], (service, network) => new NetworkUse(
            service.ID, service.Spec.Name, service.Spec.Labels?.GetValueOrDefault(DockerLabels.Stack), network.Target,
                network.Aliases ?? [])),
    ];

    /// <summary>The IDs of the problem's service and of all that it may call, directly or not.</summary>
    public List<string> ServicesOf(Problem problem)
    {
        List<string> ids = problem.Place?.Step is PathStep.Dns or PathStep.Overlay or PathStep.Task or PathStep.Dependency
            or PathStep.Container
            && _services.ContainsKey(problem.Subject.Id) ? [problem.Subject.Id] : [];
        for (var next = 0; next < ids.Count && ids.Count < MaxServices; next++)
            ids.AddRange([.. DependenciesOf(ids[next]).Select(use => use.ServiceId).Except(ids)]);
        return ids;
    }

    /// <summary>Each container resolves its own service, as a control, and calls its dependencies and its outside peers.</summary>
    public IEnumerable<Call> From(HostReport host) =>
        host.Evidence.Containers.Where(box => _services.ContainsKey(box.ServiceId)).SelectMany(box =>
    {
        var own = _services[box.ServiceId];
        var inside =
            from use in DependenciesOf(own.ID)
            from port in Known(_services[use.ServiceId], "listener").Take(MaxPorts)
            select new Call(host, box, _services[use.ServiceId], use.Aliases is [var alias, ..]
                ? alias : use.Service, HostOutput.Number(port));
        // Addresses of tasks change, so a former one would look like an outside one.
        var outside = Known(own, "peer", "waiting").Select(peer => IPEndPoint.TryParse(peer, out var parsed) ? parsed : null)
            .OfType<IPEndPoint>()
            .Where(peer => !box.Addresses.Any(address => IsNear(address, peer)) && ServiceAt($"{peer.Address}") is null)
            .Take(MaxPorts)
            .Select(peer => new Call(host, box, null, $"{peer.Address}", peer.Port));
        return inside.Concat(outside).Prepend(new(host, box, own, own.Spec.Name, 0));
    }).Take(MaxPerHost);

    /// <returns>The problem as it is, if all calls work.</returns>
    public Problem Locate(Problem problem)
    {
        var ids = ServicesOf(problem);
        var calls = hosts.SelectMany(host => From(host).Where(call => host.Evidence.Calls.ContainsKey(call.Argument))
            .Select(call => call with { Result = host.Evidence.Calls[call.Argument] })).Concat(Waits())
            .Where(call => ids.Contains(call.From.ServiceId) && (call.Port == 0 || call.To?.ID != problem.Subject.Id)).ToList();
        // A service need not serve each of its ports to everybody, and a crashing one has no address.
        bool Fails(Call call) => call.Result != CallResult.Works && (call.Result == CallResult.Waiting
            || !calls.Exists(other => (other.From, other.Name, other.Result) == (call.From, call.Name, CallResult.Works)));
        var failing = calls.FindAll(call => Fails(call) && (call.Port > 0 || problem.Place!.Step != PathStep.Container));
        // A service that waits for another one is not where it fails.
        var first = failing.OrderBy(call => call.Port == 0).ThenBy(call => call.Result == CallResult.Waiting)
            .ThenBy(call => call.Result == CallResult.Waiting && failing.Exists(next => next.From.ServiceId == call.To?.ID))
            .ThenBy(call => ids.IndexOf(call.From.ServiceId)).FirstOrDefault();
        if (first is null)
            return problem;
        bool IsSame(Call call) =>
            (call.To, call.To is null ? call.Name : "") == (first.To, first.To is null ? first.Name : "") && call.Port > 0;
        var clients = failing.FindAll(call => call == first || IsSame(call));
        var control = first.Result == CallResult.Waiting ? null
            : calls.Find(call => IsSame(call) && call.Result == CallResult.Works
                && !clients.Exists(client => client.From == call.From));
        var servers = _containers.Where(one => one.Box.ServiceId == first.To?.ID).Select(one => one.Host).Distinct().ToList();
        var (caller, target) = (_services[first.From.ServiceId].Spec.Name, first.To?.Spec.Name ?? $"{first.Name}:{first.Port}");
        var hasNoDns = failing.Exists(call => call.From == first.From && call is { Port: 0, Result: CallResult.Unresolved });
        var isAtCaller = hasNoDns || control is not null;
        var what = first.Result switch
        {
            CallResult.Unresolved => $"cannot resolve {first.Name}",
            CallResult.Waiting => $"waits for an answer from {target}",
            _ => $"cannot connect to {first.Name}:{first.Port} ({first.Result.Name()})",
        };
        var place = isAtCaller
            ? Place.On(first.Result == CallResult.Unresolved
                ? PathStep.Dns : PathStep.Overlay, caller, clients.Select(call => call.Host.Name))
            : Place.On(PathStep.Dependency, target, servers.Select(host => host.Name));
        var remedy = isAtCaller ? Remedy.Of($"{Run.Restart(caller)} replaces its containers")
            .Then($"If that does not help, {Run.Doctor} checks the network")
            : first.To is null ? Remedy.Of($"check {target}, and the network on the way there")
            : Remedy.Of($"check whether {target} is overloaded, blocked or not listening: {Run.LastLogs(target)}");
        return problem with
        {
            Place = place,
            Text = $"{problem.Text}\n  {caller} on {first.Host.Name} {what}"
                + (control is null ? "." : $", although {_services[control.From.ServiceId].Spec.Name} on {control.Host.Name} can."),
            Remedy = remedy.Then(problem.Remedy.Only(CommandKind.Rollback)),
            Nodes = [.. (isAtCaller || first.To is null ? clients.Select(call => call.Host) : servers)
                .Select(host => host.NodeId ?? "").Distinct()],
            Peer = isAtCaller ? servers.FirstOrDefault()?.NodeId : first.Host.NodeId,
        };
    }

    private static bool IsNear(string own, IPEndPoint peer) =>
        $"{peer.Address}".Split('.').Take(2).SequenceEqual(own.Split('.').Take(2));

    /// <summary>A blocking read of a queue waits while all is well too.</summary>
    private IEnumerable<Call> Waits() =>
        from one in _containers
        where _services.ContainsKey(one.Box.ServiceId)
        from peer in one.Box.All("waiting").Except(
            healthy?.Of(_services[one.Box.ServiceId])?.Where(item => item.Section == "waiting").Select(item => item.Text) ?? [])
        let colon = Math.Max(0, peer.LastIndexOf(':'))
        select new Call(one.Host, one.Box, ServiceAt(peer[..colon]), peer[..colon],
            HostOutput.Number(peer[(colon + 1)..])) { Result = CallResult.Waiting };

    private Types.Service? ServiceAt(string address) => services.FirstOrDefault(service =>
        service.Endpoint.VirtualIPs?.Exists(vip => vip.Addr.Split('/')[0] == address) == true
        || _containers.Exists(one => one.Box.ServiceId == service.ID && one.Box.Addresses.Contains(address)));

    private IEnumerable<string> Known(Types.Service service, params string[] sections) => _containers
        .Where(one => one.Box.ServiceId == service.ID).SelectMany(one => one.Box.Items).Concat(healthy?.Of(service) ?? [])
        .Where(item => sections.Contains(item.Section)).Select(item => item.Text).Distinct();

    private List<NetworkUse> DependenciesOf(string serviceId) => Dependencies.Of(serviceId, _uses, id =>
        _services[id].Spec.TaskTemplate.ContainerSpec is { } spec
            ? [.. spec.Env ?? [], .. spec.Command ?? [], .. spec.Args ?? []] : []);
}
