using System.Net;
using System.Text.RegularExpressions;
using Skep.Routes;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>Chooses the calls that containers try, and gathers how they and the applications' own connections end. Pure.</summary>
internal sealed partial class Calls(IReadOnlyList<HostReport> hosts, IReadOnlyList<Types.Service> services, HealthyState? healthy)
{
    private const int MaxPorts = 3, MaxPerHost = 40, MaxServices = 8;

    private const PathStep OfServices = PathStep.Dns | PathStep.Overlay | PathStep.Task | PathStep.Dependency | PathStep.Container;

    private readonly Dictionary<string, Types.Service> _services = services.ToDictionary(service => service.ID);

    private readonly List<(HostReport Host, Sandbox Box)> _containers =
        [.. hosts.SelectMany(host => host.Evidence.Containers, (host, box) => (host, box))];

    private readonly List<NetworkUse> _uses =
    [
        .. from service in services
           from network in service.Spec.TaskTemplate.Networks ?? []
           let project = service.Spec.Labels?.GetValueOrDefault(DockerLabels.Stack)
           select new NetworkUse(service.ID, service.Spec.Name, project, network.Target, network.Aliases ?? []),
    ];

    /// <summary>The IDs of the problem's service and of all that it may call, directly or not.</summary>
    public List<string> ServicesOf(Problem problem)
    {
        if (problem.Place is not { } place || !OfServices.HasFlag(place.Step) || !_services.ContainsKey(problem.Subject.Id))
            return [];
        List<string> ids = [problem.Subject.Id];
        for (var next = 0; next < ids.Count && ids.Count < MaxServices; next++)
            ids.AddRange([.. DependenciesOf(ids[next]).Select(use => use.ServiceId).Except(ids)]);
        return ids;
    }

    /// <summary>Each container resolves its own service, as a control, and calls its dependencies and outside addresses.</summary>
    public IEnumerable<Call> ToTry(HostReport host) => host.Evidence.Containers.Where(box => _services.ContainsKey(box.ServiceId))
        .SelectMany(box => ToTry(host, box, _services[box.ServiceId]))
        // Deployers choose aliases, and the host's script prints them.
        .Where(call => call.Name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-' or '.' or ':'))
        .Take(MaxPerHost);

    /// <returns>The problem as it is, if all calls work.</returns>
    public Problem Locate(Problem problem)
    {
        // The other places are known already. A crash says nothing about the calls of other services.
        var ids = problem.Place?.Step is PathStep.Task or PathStep.Dependency ? ServicesOf(problem)
            : problem.Cause == Cause.Unhealthy || problem.Cause == Cause.NonZeroExit ? [problem.Subject.Id]
            : [];
        var tried =
            from host in ids.Count > 0 ? hosts : []
            from call in ToTry(host)
            where host.Evidence.Calls.ContainsKey(call.Argument)
            // A setting may name a host that has never existed.
            where call is not { IsLookup: true, To: null } || healthy?.Of(call.Caller)?.Contains(ItemOf(call)) == true
            select call with { Result = host.Evidence.Calls[call.Argument] };
        // Calls to the problem's own service say nothing new.
        var calls = tried.Concat(Waits())
            .Where(call => ids.Contains(call.Caller.ID) && (call.IsLookup || call.To?.ID != problem.Subject.Id))
            .Where(call => !problem.IsSingledOut || call.Result == CallResult.Works
                || (call.Caller.ID == problem.Subject.Id && problem.Nodes.Contains(call.Host.NodeId)))
            .OrderBy(call => ids.IndexOf(call.Caller.ID));
        return FailingCall.Locate(problem, [.. calls], _containers.ToLookup(one => one.Box.ServiceId, one => one.Host));
    }

    /// <summary>The outside names that containers have resolved, by their services' IDs.</summary>
    public IEnumerable<(string Owner, Item Item)> Resolved() =>
        from host in hosts
        from call in ToTry(host)
        where call is { IsLookup: true, To: null }
            && host.Evidence.Calls.GetValueOrDefault(call.Argument, CallResult.Timeout) == CallResult.Works
        select (call.Caller.ID, ItemOf(call));

    private static Item ItemOf(Call lookup) => new("name", lookup.Name);

    private static IEnumerable<string> SettingsOf(Types.Service service) =>
        service.Spec.TaskTemplate.ContainerSpec is { } spec ? [.. spec.Env ?? [], .. spec.Command ?? [], .. spec.Args ?? []] : [];

    /// <summary>In a URL, or as the value of a variable for a host.</summary>
    [GeneratedRegex(@"(://([^@/\s]*@)?|^\w*(HOST|SERVER|ADDR)\w*=)(?<name>([a-z0-9-]+\.)+[a-z]{2,})(?=[:/]|$)")]
    private static partial Regex OutsideName();

    /// <summary>The address of a former task, or of one on a host that does not answer, must not look like an outside one.</summary>
    private static bool MayBeTask(Sandbox box, IPEndPoint peer) =>
        box.Addresses.Any(own => $"{peer.Address}".Split('.').Take(2).SequenceEqual(own.Split('.').Take(2)));

    private static IPEndPoint? EndpointOf(string text) => IPEndPoint.TryParse(text, out var endpoint) ? endpoint : null;

    private IEnumerable<Call> ToTry(HostReport host, Sandbox box, Types.Service own)
    {
        var inside =
            from use in DependenciesOf(own.ID)
            let name = use.Aliases.Count > 0 ? use.Aliases[0] : use.Service
            from port in Known(_services[use.ServiceId], "listener").Take(MaxPorts)
            select new Call(host, box, own, _services[use.ServiceId], name, HostOutput.Number(port));
        var outside =
            from peer in Known(own, "peer", "waiting").Select(EndpointOf).OfType<IPEndPoint>()
            where !MayBeTask(box, peer) && ServiceAt(peer) is null
            select new Call(host, box, own, null, $"{peer.Address}", peer.Port);
        var names = SettingsOf(own).Select(setting => OutsideName().Match(setting)).Where(match => match.Success)
            .Select(match => new Call(host, box, own, null, match.Groups["name"].Value, 0)).Distinct();
        return [new(host, box, own, own, own.Spec.Name, 0), .. inside, .. outside.Take(MaxPorts), .. names.Take(MaxPorts)];
    }

    /// <summary>A blocking read of a queue waits while all is well too.</summary>
    private IEnumerable<Call> Waits() =>
        from one in _containers
        join service in services on one.Box.ServiceId equals service.ID
        let usual = healthy?.Of(service)?.Where(item => item.Section == "waiting").Select(item => item.Text) ?? []
        from peer in one.Box.All("waiting").Except(usual).Select(EndpointOf).OfType<IPEndPoint>()
        let target = ServiceAt(peer)
        where target is not null || !MayBeTask(one.Box, peer)
        select new Call(one.Host, one.Box, service, target, $"{peer.Address}", peer.Port) { Result = CallResult.Waiting };

    private Types.Service? ServiceAt(IPEndPoint peer) => services.FirstOrDefault(service =>
        service.Endpoint.VirtualIPs?.Exists(vip => vip.Addr.Split('/')[0] == $"{peer.Address}") == true
        || _containers.Exists(one => one.Box.ServiceId == service.ID && one.Box.Addresses.Contains($"{peer.Address}")));

    /// <summary>What its containers have now, or had while they were healthy.</summary>
    private IEnumerable<string> Known(Types.Service service, params string[] sections) => _containers
        .Where(one => one.Box.ServiceId == service.ID).SelectMany(one => one.Box.Items).Concat(healthy?.Of(service) ?? [])
        .Where(item => sections.Contains(item.Section)).Select(item => item.Text).Distinct();

    private List<NetworkUse> DependenciesOf(string serviceId) => Dependencies.Of(serviceId, _uses, id => SettingsOf(_services[id]));
}
