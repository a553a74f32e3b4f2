using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Skep.Cli.Containers;
using Skep.Client;
using Skep.Dashboard;
using Skep.History;
using Skep.Operations.Monitoring;

namespace Skep.Cli.Monitoring;

/// <summary>skep history tells what happened to the cluster or to one service.</summary>
internal static class HistoryCommand
{
    public static Command Create(Option<string?> host)
    {
        var service = new Argument<string?>("SERVICE")
        {
            Description = "Project or service, which may have been removed (default: the whole cluster)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var node = new Option<string?>("--node") { Description = "Show only events of this node", HelpName = "name" };
        var by = new Option<string?>("--by") { Description = "Show only requests by this user", HelpName = "name" };
        var kind = new Option<string?>("--kind") { Description = "Show only this kind of entry; request is the audit log", HelpName = string.Join('|', HistoryQuery.Kinds) };
        kind.AcceptOnlyFromAmong([.. HistoryQuery.Kinds]);
        var since = new Option<string>("--since")
        {
            Description = "Show entries since a duration ago (12h, 3d) or a time (2026-01-31T12:00:00Z)",
            DefaultValueFactory = _ => "3d",
            HelpName = "time",
        };
        var until = new Option<string?>("--until")
        {
            Description = "Show entries until a duration ago or a time",
            HelpName = "time",
        };
        var limit = new Option<int>("--limit", "-n")
        {
            Description = "Maximum number of entries",
            DefaultValueFactory = _ => 200,
            HelpName = "lines",
        };
        var json = CommonOptions.Json();
        return new Command("history", """
            Show deployments, failures and the audit log. Each manager keeps the last few days. With stock managers,
            only current tasks and recent events are shown.

            Examples:
              skep history web
              skep history --since 2h --kind request
              skep history --node h3 --since 9h --until 7h
            """) { service, node, by, kind, since, until, limit, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host), retry: RetryPolicy.NoWait);
            var query = new HistoryQuery
            {
                Service = arguments.GetValue(service) ?? "",
                Node = arguments.GetValue(node) ?? "",
                By = arguments.GetValue(by) ?? "",
                Kind = arguments.GetValue(kind) ?? "",
                Since = TimeOf(arguments.GetRequiredValue(since)),
                Until = arguments.GetValue(until) is { } last ? TimeOf(last) : DateTimeOffset.MaxValue,
            };
            if (query.Service.Length > 0 && await IsProjectAsync(api, query.Service, cancellation))
                query = query with { Service = "", Project = query.Service };
            var history = await StockHistory.OpenAsync(api, cancellation);
            var entries = await ReadAsync(history, query, arguments.GetValue(limit), cancellation);
            // It may name a project that has been removed.
            if (entries.Count == 0 && query.Service.Length > 0)
                entries = await ReadAsync(history, query = query with { Service = "", Project = query.Service }, arguments.GetValue(limit), cancellation);
            if (arguments.GetValue(json))
                Console.WriteLine(JsonSerializer.Serialize(entries, HistoryJson.Default.IReadOnlyListHistoryEntry));
            else
                await ShowAsync(api, entries, query, arguments.GetRequiredValue(since), cancellation);
            if (await LostManagersAsync(api, cancellation) is [_, ..] lost)
                Console.Error.WriteLine(
                    $"warning: the last requests to {lost} may be missing from this history until that manager is reachable again");
        });
    }

    private static async Task<string> LostManagersAsync(DockerApi api, CancellationToken cancellation)
    {
        try
        {
            var managers = await api.IsSkepAsync(cancellation) ? await api.Nodes.ListAsync(cancellation, Filter.Managers) : [];
            return string.Join(" or ", managers.Where(node => node.ManagerStatus?.Reachability == "unreachable").Select(node => node.Description.Hostname));
        }
        catch (DockerException e) when (e.IsUnavailable)
        {
            return "another manager";
        }
    }

    /// <summary>A service of that name comes first.</summary>
    private static async Task<bool> IsProjectAsync(DockerApi api, string name, CancellationToken cancellation)
    {
        try
        {
            var services = await api.Services.ListAsync(cancellation, Filter.Name(name));
            return services.All(service => service.Spec.Name != name)
                && services.Any(service => service.Spec.Labels?.GetValueOrDefault(Docker.DockerLabels.Stack) == name);
        }
        catch (DockerException e) when (e.IsUnavailable)
        {
            // The history can be read without a quorum.
            return false;
        }
    }

    /// <summary>Reads as much as is wanted. A manager tells it in parts.</summary>
    private static async Task<IReadOnlyList<HistoryEntry>> ReadAsync(DockerClusterApi cluster, HistoryQuery query, int limit, CancellationToken cancellation)
    {
        var entries = new List<HistoryEntry>();
        while (entries.Count < limit)
        {
            var part = await cluster.HistoryAsync(query with { Limit = Math.Min(limit - entries.Count, HistoryQuery.MostEntries) }, cancellation);
            // A manager of 0.2.0 does not filter by project.
            entries.InsertRange(0, part.Where(query.IsOfProject));
            if (part.Count < HistoryQuery.MostEntries || part.Min(entry => entry.Position) is not { } first)
                break;
            query = query with { Before = first };
        }
        return entries;
    }

    private static DateTimeOffset TimeOf(string text) => DateTimeOffset.UnixEpoch.AddSeconds(double.Parse(LogsCommand.UnixTime(text, DateTimeOffset.UtcNow), CultureInfo.InvariantCulture));

    private static async Task ShowAsync(DockerApi api, IReadOnlyList<HistoryEntry> entries, HistoryQuery query, string since, CancellationToken cancellation)
    {
        var subject = (query.Service + query.Project) is [_, ..] named ? named : query.Node.Length > 0 ? $"node {query.Node}" : "the cluster";
        if (entries.Count == 0)
            Console.WriteLine($"No history for {subject} (--since {since}).");
        var runs = entries.Where(entry => query.Service.Length > 0 && entry.Run is not null).TakeLast(RunLogs.Runs).ToHashSet();
        foreach (var entry in entries)
        {
            Console.WriteLine($"{entry.At.ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture)}  {entry.Describe()}");
            foreach (var line in runs.Contains(entry) ? await RunLogs.ReadAsync(api, entry.Run!, cancellation) : [])
                Console.WriteLine($"    {line}");
        }
    }
}
