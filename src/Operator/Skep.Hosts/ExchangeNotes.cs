using Automation = Skep.Docker.Types.ExchangedAutomation;

namespace Skep.Hosts;

/// <summary>Describes what an adoption or a return to stock managers starts and ends, one line for each.</summary>
public static class ExchangeNotes
{
    public static IEnumerable<string> Of(Types.ExchangeReport report, bool isAdoption)
    {
        ArgumentNullException.ThrowIfNull(report);
        return report.Losses.Select(text => $"note: {text}")
            .Concat(report.Automation.Select(automation => Of(automation, isAdoption)));
    }

    public static string Of(Types.SocketHolder holder, bool isAdoption)
    {
        ArgumentNullException.ThrowIfNull(holder);
        var name = holder.Service.Length > 0 ? holder.Service : holder.Container;
        var subject = holder.Host.Length > 0 ? $"{name} on {holder.Host}" : name;
        return (isAdoption, holder.Automatic) switch
        {
            (true, true) => $"socket: {subject} is restarted by Skep, so that its Docker socket reaches the new manager",
            (true, false) => $"socket: {subject} holds the engine's Docker socket, where swarm requests fail after the "
                + $"migration. To fix that: {holder.Remedy}",
            (false, true) => $"socket: {subject} holds skepd's Docker socket, and restarts by itself when skepd is removed",
            (false, false) => $"socket: {subject} holds skepd's Docker socket, which works until skepd is removed. "
                + $"After that: {holder.Remedy}",
        };
    }

    private static string Of(Automation automation, bool isAdoption)
    {
        var what = automation.Kind switch
        {
            Automation.Schedule => "the schedule",
            Automation.Priority => "the priority",
            Automation.GitOps => "GitOps",
            var kind => kind,
        };
        var verb = !isAdoption ? "ends" : automation.Paused ? "starts when resumed" : "starts";
        return $"{verb}: {what} of {automation.Name}{(automation.Detail.Length > 0 ? $": {automation.Detail}" : "")}";
    }
}
