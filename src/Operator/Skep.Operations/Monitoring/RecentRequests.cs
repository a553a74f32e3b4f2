using Skep.Client;
using Skep.History;
using Skep.View.Health;

namespace Skep.Operations.Monitoring;

/// <summary>Adds to each problem what people changed just before it began.</summary>
internal static class RecentRequests
{
    private const int MaxProblems = 5, MaxShown = 2;

    private static readonly TimeSpan s_window = TimeSpan.FromMinutes(2);

    /// <summary>A request is recorded when it is answered, which is after its effect.</summary>
    private static readonly TimeSpan s_recording = TimeSpan.FromSeconds(2);

    public static async Task<IReadOnlyList<Problem>> AddToAsync(DockerApi api, IReadOnlyList<Problem> problems,
        CancellationToken cancellation) =>
        await Task.WhenAll(problems.Select(async (problem, index) =>
        {
            if (index >= MaxProblems || problem is not { Place: not null, Since: { } since })
                return problem;
            try
            {
                var query = new HistoryQuery { Kind = HistoryQuery.Requests, Since = since - s_window, Until = since + s_recording };
                var entries = await api.ReadAsync(query.ToPath(), HistoryJson.Default.IReadOnlyListHistoryEntry, cancellation);
                var projects = problem.Place.Step is PathStep.Link or PathStep.Engine or PathStep.Overlay ? [] : problem.Applications;
                var lines = entries.Where(entry => entry.Kind is "node" or "swarm" || entry.Name == problem.Subject.Name
                    || (entry.Kind != "config" && projects.Any(name => entry.Name.StartsWith($"{name}_", StringComparison.Ordinal))))
                    .Select(entry => $"\n  Just before: {entry.Describe()}").Distinct();
                return problem with { Text = problem.Text + string.Concat(lines.TakeLast(MaxShown)) };
            }
            catch (CommandException)
            {
                return problem; // stock managers keep no history
            }
        }));
}
