using System.Collections.Concurrent;
using System.Globalization;
using Skep.Api.Access;
using Skep.Api.Swarm.Logs;
using Skep.Api.Swarm.View;
using Skep.History;
using Skep.Leader.Allocation;
using Skep.View;
using Skep.View.Health;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/view, which stock does not have: what people are shown of the cluster. See <see cref="IClusterView"/>.</summary>
internal sealed class ViewEndpoints : IDisposable
{
    /// <summary>How long an answer waits for a change.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Age = TimeSpan.FromMilliseconds(500);

    /// <summary>To count the addresses of so many tasks takes as long as the rest of a picture, and networks fill slowly.</summary>
    private static readonly TimeSpan AddressesAge = TimeSpan.FromSeconds(5);

    /// <summary>A command that asks once waits this long for logs.</summary>
    private static readonly TimeSpan Listening = TimeSpan.FromSeconds(3);

    /// <summary>The same for an application, whose page asks again soon.</summary>
    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(500);

    private readonly SwarmAccess _swarm;
    private readonly TimeProvider _time;
    private readonly LastWords _words;
    private readonly FailureStreaks _streaks;
    private readonly ConcurrentDictionary<(string Space, bool ReadsLogs), PictureCache> _pictures = [];
    private readonly ConcurrentDictionary<string, FreshPictures> _fresh = [];
    private AddressCount? _addresses;

    /// <param name="logs">Null when there are none.</param>
    /// <param name="history">Null when nobody keeps one.</param>
    public ViewEndpoints(SwarmAccess swarm, IServiceLogs? logs, ClusterHistory? history, TimeProvider time)
    {
        (_swarm, _time, _words, _streaks) = (swarm, time, TaskWords.Of(logs, time), new FailureStreaks(history));
    }

    /// <param name="routes">Not those that wait for the leader: without one, people want to see what is wrong.</param>
    public void Map(ApiRoutes routes)
    {
        routes.Map("GET", "/skep/view", async context =>
        {
            var overview = (await ChangedAsync(context)).Overview;
            var problems = Advice.For(context.Asker.Permit, overview.Problems);
            // Readers of all roles share a fresh picture, so it has no logs.
            if (context.QueryFlag("fresh") && ReadsLogs(context))
                problems = await _words.AddToAsync(problems, Listening, context.Aborted);
            await context.WriteJsonAsync(overview with { Problems = problems }, ViewJson.Default.Overview);
        });
        routes.Map("GET", "/skep/view/applications", async context =>
            await context.WriteJsonAsync((await PictureAsync(context)).ApplicationsOf(QueryOf(context)), ViewJson.Default.RowPageApplicationRow));
        routes.Map("GET", "/skep/view/applications/{id}", async context =>
            await context.WriteJsonAsync(await ApplicationAsync(context), ViewJson.Default.ApplicationDetails));
        routes.Map("GET", "/skep/view/nodes", async context => await context.WriteJsonAsync((await PictureAsync(context)).NodesOf(QueryOf(context)), ViewJson.Default.RowPageNodeRow));
        routes.Map("GET", "/skep/view/services", async context => await context.WriteJsonAsync((await PictureAsync(context)).ServicesOf(QueryOf(context)), ViewJson.Default.RowPageServiceRow));
        routes.Map("GET", "/skep/view/stacks", async context => await context.WriteJsonAsync((await PictureAsync(context)).StacksOf(QueryOf(context)), ViewJson.Default.RowPageStackRow));
        routes.Map("GET", "/skep/view/tasks", async context => await context.WriteJsonAsync((await PictureAsync(context)).TasksOf(QueryOf(context)), ViewJson.Default.RowPageTaskRow));
        routes.Map("GET", "/skep/view/networks", async context => await context.WriteJsonAsync((await PictureAsync(context)).NetworksOf(QueryOf(context)), ViewJson.Default.RowPageNetworkRow));
        routes.Map("GET", "/skep/view/map", async context => await context.WriteJsonAsync((await PictureAsync(context)).MapBy(context.Query("label") ?? ""), ViewJson.Default.IReadOnlyListNodeGroup));
        routes.Map("GET", "/skep/view/why/{id}", async context =>
            await context.WriteJsonAsync(await WhyAsync(context), ViewJson.Default.IReadOnlyListProblem));
    }

    public void Dispose()
    {
        _streaks.Dispose();
        foreach (var pictures in _pictures.Values.Concat<IDisposable>(_fresh.Values))
            pictures.Dispose();
    }

    private static bool ReadsLogs(ApiContext context) => context.Asker.Permit.Role >= Role.LogViewer;

    private async Task<IReadOnlyList<Problem>> WhyAsync(ApiContext context)
    {
        var (permit, task) = (context.Asker.Permit, context.Query("task") ?? "");
        var service = _swarm.Read(context, state => Lookup.Service(state, context["id"]));
        if (permit.Project.Length > 0 && Access.ProjectScope.ProjectOf(service.Spec.Annotations) != permit.Project)
            throw Rights.Refusal(context.Asker, "that role sees only that project");
        // Who asks why has often just changed something.
        var picture = await FreshAsync(context);
        var space = permit.IsConfined ? permit.Namespace : null;
        var decided =
            _swarm.Read(context, state => Automation.AutomationWords.Of(state, service.Id, task, _time.GetUtcNow(), space));
        var problems = Advice.For(permit, [.. picture.Why(service.Id, task).Concat(decided).Select(problem =>
            permit.Project.Length == 0 || problem.Subject.Id == service.Id ? problem : problem with { LogOf = null })]);
        return ReadsLogs(context) ? await _words.AddToAsync(problems, Listening, context.Aborted) : problems;
    }

    private Task<ClusterPicture> FreshAsync(ApiContext context) => _fresh
        .GetOrAdd(context.Namespace, space => new(() => Take(space), () => _swarm.Read(space, StatePicture.VersionOf), _time))
        .GetAsync(context.Aborted);

    private async Task<ApplicationDetails> ApplicationAsync(ApiContext context)
    {
        var (name, permit) = (context["id"], context.Asker.Permit);
        if (permit.Project.Length > 0 && permit.Project != name)
            throw Rights.Refusal(context.Asker, $"that role sees only that project. A service's name is {permit.Project}_NAME");
        var found = (await PictureAsync(context)).Application(name) ?? throw new ApiException(404, $"no such application: {name}");
        // A deployer may read only the logs of its own services.
        var problems = Advice.For(permit,
            [.. found.Problems.Select(problem =>
                found.Services.Any(service => service.Id == problem.Subject.Id) ? problem : problem with { LogOf = null })]);
        return found with { Problems = ReadsLogs(context) ? await _words.AddToAsync(problems, Glance, context.Aborted) : problems };
    }

    /// <summary>A command that has just changed something asks for a fresh one. All others who may see the same share their pictures.</summary>
    private Task<ClusterPicture> PictureAsync(ApiContext context) => context.QueryFlag("fresh")
        ? FreshAsync(context)
        : _pictures.GetOrAdd((context.Namespace, ReadsLogs(context)), sight => new PictureCache(
            async cancellation => Take(sight.Space, await _swarm.Lifecycle.ProgressAsync(cancellation)),
            () => _swarm.Manager.Store.Read(StatePicture.VersionOf),
            sight.ReadsLogs ? _words : null,
            Age,
            _time)).GetAsync(context.Aborted);

    private StatePicture Take(string space, IReadOnlyDictionary<ulong, ManagerProgress>? managers = null) =>
        new(_swarm.Read(space, state => state.IsPart ? state : state.Clone()), _swarm.Lifecycle.Status, _time.GetUtcNow(), managers)
        {
            Namespace = space,
            FailureStreak = service => _streaks.SinceOf(Wire.FullName.Of(service, space)),
            AddressesInUse = space.Length == 0 ? CountAddresses : AddressUse.Count,
        };

    private IReadOnlyDictionary<string, long> CountAddresses(ClusterState state)
    {
        if (_addresses is not { } last || _time.GetElapsedTime(last.At) > AddressesAge)
            _addresses = last = new(AddressUse.Count(state), _time.GetTimestamp());
        return last.InUse;
    }

    /// <summary>
    /// Waits for another version than the caller has, but not for ever: some problems come with time and not with a change.
    /// </summary>
    private async Task<ClusterPicture> ChangedAsync(ApiContext context)
    {
        if (!ulong.TryParse(context.Query("after"), NumberStyles.None, CultureInfo.InvariantCulture, out var after))
            return await PictureAsync(context);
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
        return await PictureAsync(context);
    }

    private static RowQuery QueryOf(ApiContext context) => new(
        context.Query("filter") ?? "", context.Query("service") ?? "", context.Query("node") ?? "", context.QueryFlag("faults"), Number(context, "skip", 0), Number(context, "take", 100), context.Query("sort") ?? "", context.Query("stack") ?? "")
    {
        HidesSystem = context.QueryFlag("hide-system"),
    };

    private static int Number(ApiContext context, string name, int usual) => context.Query(name) switch
    {
        null => usual,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        var text => throw new ApiException(400, $"invalid {name} '{text}': use a number"),
    };

    /// <summary>Several requests may read and renew it at once.</summary>
    private sealed record AddressCount(IReadOnlyDictionary<string, long> InUse, long At);
}
