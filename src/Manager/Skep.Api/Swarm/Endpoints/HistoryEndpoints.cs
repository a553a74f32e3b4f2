using System.Globalization;
using Skep.Api.Swarm.Access;
using Skep.History;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/history, which stock does not have: what happened in the cluster, and who asked for it.</summary>
internal sealed class HistoryEndpoints(SwarmAccess swarm, ClusterHistory history)
{
    public void Map(ApiRoutes routes) => routes.Map("GET", "/skep/history", ReadAsync);

    private async Task ReadAsync(ApiContext context)
    {
        var query = new HistoryQuery
        {
            Filter = context.Query("filter") ?? "",
            Service = context.Query("service") ?? "",
            Project = context.Query("project") ?? "",
            Node = context.Query("node") ?? "",
            By = context.Query("by") ?? "",
            Kind = context.Query("kind") ?? "",
            Since = context.UnixTime("since") ?? DateTimeOffset.MinValue,
            Until = context.UnixTime("until") ?? DateTimeOffset.MaxValue,
            Before = Number(context, "before", long.MaxValue) ?? 0,
            After = Number(context, "after", long.MaxValue) ?? 0,
        };
        if (Number(context, "limit", HistoryQuery.MostEntries) is { } limit)
            query = query with { Limit = (int)limit };
        await history.Copier.CopyAsync().WaitAsync(context.Aborted);
        var seen = context.Namespace.Length == 0 ? null : swarm.Read(context, part => NamespacePast.Of(part, context.Namespace));
        await context.WriteJsonAsync(await Task.Run(() => history.Read(query, seen), context.Aborted), HistoryJson.Default.IReadOnlyListHistoryEntry);
    }

    private static long? Number(ApiContext context, string name, long most) => context.Query(name) switch
    {
        null => null,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0 && number <= most => number,
        var text => throw new ApiException(400, $"invalid {name} '{text}': use a number from 1 to {most}"),
    };
}
