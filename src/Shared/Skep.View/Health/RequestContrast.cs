using Skep.Routes;

namespace Skep.View.Health;

/// <summary>What the failing requests of a service share, and the working ones lack.</summary>
/// <param name="Text">Sentences that begin with a space; empty if nothing sets them apart.</param>
/// <param name="Tasks">Those that fail requests.</param>
/// <param name="Proxies">The IDs of the nodes whose proxies alone count failures; empty if that is not so.</param>
internal sealed record RequestContrast(string Text, List<TaskRow> Tasks, List<string> Proxies)
{
    private const int MinOthers = 3;

    /// <summary>How many times more often the requests of a group must fail than all others.</summary>
    private const int MinRatio = 5;

    /// <param name="tasks">The running ones.</param>
    public static RequestContrast Of(RequestFailure requests, ServiceRow service, List<TaskRow> tasks, Func<string, string> nodeName)
    {
        // One client may send one kind of request to one node. The group in which most requests fail explains them best.
        var best = ((string[])[RequestGroup.Task, RequestGroup.Proxy, RequestGroup.Kind]).Select(by => Apart(requests, by))
            .MaxBy(groups => RequestCounts.Sum(groups.Select(group => group.Counts)).FailedShare)!;
        List<string> ValuesOf(string by) => [.. best.Where(group => group.By == by).Select(group => group.Value)];
        // A controller of 0.4.0 sends no groups. If all requests fail, the other tasks are not known to be any better.
        List<string?> ids = [.. ValuesOf(RequestGroup.Task),
            requests.Groups.Count == 0 && requests.Counts.Failed < requests.Counts.Total ? requests.Traits.Source : null];
        var failing = tasks.FindAll(task => ids.Contains(task.Id));
        if (failing.Count > 0 && failing.Count < tasks.Count)
        {
            var names = ServiceProblems.Names(failing.ConvertAll(task => $"{task.Name} on {task.Node}"));
            return new($" All of those went to {names}.{Shared(failing, [.. tasks.Except(failing)], service)}", failing, []);
        }
        if (ValuesOf(RequestGroup.Proxy) is [_, ..] proxies)
            return new($" They arrive at {ServiceProblems.Names(proxies.ConvertAll(id => nodeName(id)))}. Other nodes work.",
                tasks, proxies);
        var kinds = ValuesOf(RequestGroup.Kind).ConvertAll(kind => kind.Replace(':', ' '));
        return new(kinds.Count > 0 ? $" They are {ServiceProblems.Names(kinds)}. Other requests work." : "", tasks, []);
    }

    /// <returns>The groups whose requests fail far more often than the rest; empty if too few others were seen.</returns>
    private static List<RequestGroup> Apart(RequestFailure requests, string by)
    {
        var all = requests.Counts;
        // At least half as often as the worst one. One failure may be chance.
        var groups = requests.Groups.Where(group => group.By == by && group.Counts.Failed > 1).ToList();
        var worst = groups.Select(group => group.Counts.FailedShare).DefaultIfEmpty().Max();
        groups.RemoveAll(group => 2 * group.Counts.FailedShare < worst);
        var own = RequestCounts.Sum(groups.Select(group => group.Counts));
        var (others, failedOthers) = (all.Total - own.Total, all.Failed - own.Failed);
        return others >= MinOthers && failedOthers < own.Failed && MinRatio * failedOthers < own.FailedShare * others ? groups : [];
    }

    private static string Shared(List<TaskRow> failing, List<TaskRow> working, ServiceRow service)
    {
        bool SetsApart<T>(Func<TaskRow, T> trait) =>
            failing.Select(trait).Distinct().ToList() is [var only] && !working.Select(trait).Contains(only);
        if (service.Updated < service.Running && SetsApart(task => task.Created >= service.UpdatedAt))
            return failing[0].Created >= service.UpdatedAt
                ? " Only tasks of the new version fail." : " Only tasks of the old version fail.";
        return failing.Count > 1 && SetsApart(task => task.NodeId) ? $" No task on {failing[0].Node} works." : "";
    }
}
