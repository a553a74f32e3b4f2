using System.Collections.Concurrent;
using System.Net;

namespace Skep.Edge.Requests;

/// <summary>Adds what DNS does not say: which tasks are in this edge's site, and which belong to a namesake of the service.</summary>
/// <param name="ask">Asks the controller; returns null if it is away.</param>
/// <param name="isShadowed">See <see cref="EdgeNews.Shadowed"/>.</param>
internal sealed class TaskSites(Func<string, Task<TaskPlaces?>> ask, Func<string, bool> isShadowed, TimeProvider time)
{
    private const int MaxServices = 10_000;

    /// <summary>After this time, the controller is asked again about an address that it did not name.</summary>
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_maxAge = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Known> _services = new();

    /// <summary>Never waits for the controller. Its answer counts from the next call on.</summary>
    public SiteTasks Sort(string service, IPAddress[] resolved)
    {
        if (_services.Count > MaxServices)
            _services.Clear();
        var known = _services.GetOrAdd(service, _ => new());
        var (places, isMixed) = (known.Places, isShadowed(service));
        var (own, near) = (places?.All?.ToHashSet(), places?.Near?.ToHashSet() ?? []);
        var isComplete = own is null ? places is not null && !isMixed : Array.TrueForAll(resolved, task => own.Contains($"{task}"));
        if (known.Asking.IsCompleted && (known.AskedAt is not { } asked || time.GetElapsedTime(asked) > (isComplete ? s_maxAge : s_retry)))
            (known.AskedAt, known.Asking) = (time.GetTimestamp(), AskAsync(service, known));
        var tasks = resolved.Where(task => !isMixed || own?.Contains($"{task}") == true).ToLookup(task => near.Contains($"{task}"));
        return new([.. tasks[true]], [.. tasks[false]]);
    }

    private async Task AskAsync(string service, Known known) => known.Places = await ask(service) ?? known.Places;

    private sealed class Known
    {
        public TaskPlaces? Places { get; set; }

        public long? AskedAt { get; set; }

        public Task Asking { get; set; } = Task.CompletedTask;
    }
}

/// <summary>The addresses of tasks in this edge's site, and of the others.</summary>
internal sealed record SiteTasks(IPAddress[] Near, IPAddress[] Far);
