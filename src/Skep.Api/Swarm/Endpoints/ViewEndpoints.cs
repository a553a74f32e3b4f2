using System.Globalization;
using Skep.Api.Swarm.Logs;
using Skep.Api.Swarm.View;
using Skep.History;
using Skep.Leader.Allocation;
using Skep.View;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/view, which stock does not have: what people are shown of the cluster. See <see cref="IClusterView"/>.</summary>
internal sealed class ViewEndpoints : IDisposable
{
    /// <summary>How long an answer waits for a change.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Age = TimeSpan.FromMilliseconds(500);

    /// <summary>To count the addresses of so many tasks takes as long as the rest of a picture, and networks fill slowly.</summary>
    private static readonly TimeSpan AddressesAge = TimeSpan.FromSeconds(5);

    /// <summary>Who asks for one service waits this long for its log.</summary>
    private static readonly TimeSpan Listening = TimeSpan.FromSeconds(3);

    private readonly SwarmAccess _swarm;
    private readonly TimeProvider _time;
    private readonly LastWords _words;
    private readonly FailureStreaks _streaks;
    private readonly PictureCache _pictures;
    private AddressCount? _addresses;

    /// <param name="logs">Null when there are none.</param>
    /// <param name="history">Null when nobody keeps one.</param>
    public ViewEndpoints(SwarmAccess swarm, IServiceLogs? logs, ClusterHistory? history, TimeProvider time)
    {
        (_swarm, _time, _words, _streaks) = (swarm, time, TaskWords.Of(logs, time), new FailureStreaks(history));
        _pictures = new PictureCache(async cancellation => Take(await swarm.Lifecycle.ProgressAsync(cancellation)), () => swarm.Manager.Store.Read(StatePicture.VersionOf), _words, Age, time);
    }

    /// <param name="routes">Not those that wait for the leader: without one, people want to see what is wrong.</param>
    public void Map(ApiRoutes routes)
    {
        routes.Map("GET", "/skep/view", async context => await context.WriteJsonAsync((await ChangedAsync(context)).Overview, ViewJson.Default.Overview));
        routes.Map("GET", "/skep/view/nodes", async context => await context.WriteJsonAsync((await _pictures.GetAsync(context.Aborted)).NodesOf(QueryOf(context)), ViewJson.Default.RowPageNodeRow));
        routes.Map("GET", "/skep/view/services", async context => await context.WriteJsonAsync((await _pictures.GetAsync(context.Aborted)).ServicesOf(QueryOf(context)), ViewJson.Default.RowPageServiceRow));
        routes.Map("GET", "/skep/view/stacks", async context => await context.WriteJsonAsync((await _pictures.GetAsync(context.Aborted)).StacksOf(QueryOf(context)), ViewJson.Default.RowPageStackRow));
        routes.Map("GET", "/skep/view/tasks", async context => await context.WriteJsonAsync((await _pictures.GetAsync(context.Aborted)).TasksOf(QueryOf(context)), ViewJson.Default.RowPageTaskRow));
        routes.Map("GET", "/skep/view/networks", async context => await context.WriteJsonAsync((await _pictures.GetAsync(context.Aborted)).NetworksOf(QueryOf(context)), ViewJson.Default.RowPageNetworkRow));
        routes.Map("GET", "/skep/view/map", async context => await context.WriteJsonAsync((await _pictures.GetAsync(context.Aborted)).MapBy(context.Query("label") ?? ""), ViewJson.Default.IReadOnlyListNodeGroup));
        routes.Map("GET", "/skep/view/why/{id}", async context =>
        {
            // Who asks why has often just changed something, so this does not wait until the next picture is due.
            var id = _swarm.Read(context, state => Lookup.Service(state, context["id"]).Id);
            var decided = _swarm.Read(context, state => Automation.AutomationWords.Of(state, id, context.Query("task") ?? "", _time.GetUtcNow()));
            await context.WriteJsonAsync(await _words.AddToAsync([.. Take().Why(id, context.Query("task") ?? ""), .. decided], Listening, context.Aborted), ViewJson.Default.IReadOnlyListTrouble);
        });
    }

    public void Dispose()
    {
        _streaks.Dispose();
        _pictures.Dispose();
    }

    private StatePicture Take(IReadOnlyDictionary<ulong, ManagerProgress>? managers = null) =>
        new(_swarm.Manager.Store.Read(state => state.Clone()), _swarm.Lifecycle.Status, _time.GetUtcNow(), managers) { FailureStreak = _streaks.SinceOf, AddressesInUse = CountAddresses };

    private IReadOnlyDictionary<string, long> CountAddresses(ClusterState state)
    {
        if (_addresses is not { } last || _time.GetElapsedTime(last.At) > AddressesAge)
            _addresses = last = new(AddressUse.Count(state), _time.GetTimestamp());
        return last.InUse;
    }

    /// <summary>Waits for another version than the caller has, but not for ever: some troubles come with time and not with a change.</summary>
    private async Task<ClusterPicture> ChangedAsync(ApiContext context)
    {
        if (!ulong.TryParse(context.Query("after"), NumberStyles.None, CultureInfo.InvariantCulture, out var after))
            return await _pictures.GetAsync(context.Aborted);
        using var limit = new CancellationTokenSource(LongestWait, _time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, context.Aborted);
        try
        {
            await _swarm.Manager.Store.WaitForVersionAsync(after + 1, both.Token);
        }
        catch (OperationCanceledException) when (!context.Aborted.IsCancellationRequested)
        {
            // Nothing has changed.
        }
        return await _pictures.GetAsync(context.Aborted);
    }

    private static RowQuery QueryOf(ApiContext context) => new(
        context.Query("filter") ?? "", context.Query("service") ?? "", context.Query("node") ?? "", context.QueryFlag("faults"), Number(context, "skip", 0), Number(context, "take", 100), context.Query("sort") ?? "", context.Query("stack") ?? "");

    private static int Number(ApiContext context, string name, int usual) => context.Query(name) switch
    {
        null => usual,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        var text => throw new ApiException(400, $"invalid {name} '{text}': give a number"),
    };

    /// <summary>Several requests may read and renew it at once.</summary>
    private sealed record AddressCount(IReadOnlyDictionary<string, long> InUse, long At);
}
