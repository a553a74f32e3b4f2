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
public sealed record Call(HostReport Host, Sandbox From, Types.Service Caller, Types.Service? To, string Name, long Port)
{
    public CallResult Result { get; init; }

    public bool IsLookup => Port == 0;

    public string Target => To?.Spec.Name ?? (IsLookup ? Name : $"{Name}:{Port}");

    public string Argument => $"{From.Id},{Name},{Port}";
}

/// <summary>Finds the first call that fails, and whether its caller or its target is to blame. Pure.</summary>
internal static class FailingCall
{
    /// <param name="calls">Those of the problem's service first.</param>
    /// <param name="hostsOf">By a service's ID.</param>
    public static Problem Locate(Problem problem, List<Call> calls, ILookup<string, HostReport> hostsOf)
    {
        // A service need not serve each of its ports to everybody, and a crashing one has no address.
        bool IsExcused(Call call) => call.IsLookup ? call.To is not null && problem.Place?.Step == PathStep.Container
            : call.Result != CallResult.Waiting && calls.Exists(other =>
                (other.From, other.Name, other.Result, other.IsLookup) == (call.From, call.Name, CallResult.Works, false));
        var failing = calls.FindAll(call => call.Result != CallResult.Works && !IsExcused(call));
        // A service that waits for another one is not where it fails.
        var first = failing.OrderBy(call => call.IsLookup).ThenBy(call => call.Result == CallResult.Waiting)
            .ThenBy(call => call.Result == CallResult.Waiting && failing.Exists(next => next.Caller == call.To)).FirstOrDefault();
        if (first is null)
            return problem;

        bool IsSame(Call call) => (call.Target, call.IsLookup) == (first.Target, first.IsLookup);
        var clients = failing.FindAll(IsSame);
        var control = first.Result == CallResult.Waiting ? null
            : calls.Find(call => IsSame(call) && call.Result == CallResult.Works
                && !clients.Exists(other => other.From == call.From));
        var isAtCaller = control is not null || failing.Exists(call => call.From == first.From && call.To == call.Caller);
        var (callers, servers) = (clients.ConvertAll(call => call.Host), hostsOf[first.To?.ID ?? ""].ToList());
        var (step, name) = !isAtCaller ? (first.IsLookup ? PathStep.Dns : PathStep.Dependency, first.Target)
            : (first.Result == CallResult.Unresolved ? PathStep.Dns : PathStep.Overlay, first.Caller.Spec.Name);
        var although = control is null ? "" : $", although {control.Caller.Spec.Name} on {control.Host.Name} can";
        return problem with
        {
            Place = Place.On(step, name, (isAtCaller ? callers : servers).Select(host => host.Name)),
            Text = $"{problem.Text}\n  {first.Caller.Spec.Name} on {first.Host.Name} {Describe(first)}{although}.",
            Remedy = AdviceFor(first, isAtCaller).Then(problem.Remedy.Only(CommandKind.Rollback)),
            Nodes = [.. (isAtCaller || first.To is null ? callers : servers).Select(host => host.NodeId ?? "").Distinct()],
            Peer = isAtCaller ? servers.FirstOrDefault()?.NodeId : first.Host.NodeId,
        };
    }

    private static string Describe(Call call) => call.Result switch
    {
        CallResult.Unresolved => $"cannot resolve {call.Name}",
        CallResult.Waiting => $"waits for an answer from {call.Target}",
        _ => $"cannot connect to {call.Name}:{call.Port} ({call.Result.Name()})",
    };

    private static Remedy AdviceFor(Call call, bool isAtCaller)
    {
        if (isAtCaller)
        {
            return Remedy.Of($"{Run.Restart(call.Caller.Spec.Name)} replaces its containers")
                .Then($"If that does not help, {Run.Doctor} checks the network");
        }
        return call.To is null
            ? Remedy.Of($"check {call.Target}, and {(call.IsLookup ? "the hosts' name servers" : "the network on the way there")}")
            : Remedy.Of($"check whether {call.Target} is overloaded, blocked or not listening: {Run.LastLogs(call.Target)}");
    }
}
