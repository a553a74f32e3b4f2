using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Skep.Routes;
using Skep.Work;

namespace Skep.Edge.Requests;

/// <summary>
/// Where the tasks of services answer. The DNS of engines names just the healthy tasks, and takes one out two seconds before it is told to stop. So whoever looks more often never meets
/// one that is not ready or about to end. Only services that get requests are looked up.
/// </summary>
/// <param name="resolve">Gives the addresses of a service's tasks; none if there is no such name.</param>
internal sealed class TaskAddresses(Func<string, Task<IPAddress[]>> resolve, TimeProvider time)
{
    private const int MostServices = 10_000;

    /// <summary>Older answers are used, while a new one is on its way.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(300);

    /// <summary>Requests wait for a new answer when the last one is older, but not long: perhaps the DNS is away.</summary>
    private static readonly TimeSpan Usable = TimeSpan.FromMilliseconds(700);

    private readonly ConcurrentDictionary<string, Service> _services = new();

    /// <summary>Knows the sites of tasks; null if nothing does.</summary>
    public TaskSites? Sites { get; init; }

    /// <summary>Gets the addresses that DNS no longer confirms.</summary>
    public Action<IReadOnlySet<IPAddress>> OnGone { get; init; } = _ => { };

    /// <summary>Gets the addresses of a service when DNS answers again after a failure.</summary>
    public Action<IReadOnlySet<IPAddress>> OnBack { get; init; } = _ => { };

    /// <summary>The addresses of a service's tasks, those in this site first. Each call begins with another one.</summary>
    public async ValueTask<IEnumerable<IPAddress>> OfAsync(string name)
    {
        var service = await FindAsync(name);
        return InTurn(service.Tasks, Interlocked.Increment(ref service.Turn));
    }

    public ValueTask<IEnumerable<IPAddress>> OfAsync(Route route) => route.Pool is { } pool ? OfPoolAsync(pool) : OfAsync(route.Service);

    /// <summary>Looks up the services that have these tasks. Their requests may hang, with no new one to cause a lookup.</summary>
    public async Task RefreshAsync(HashSet<IPAddress> connected)
    {
        foreach (var (name, _) in _services.Where(service => connected.Overlaps(service.Value.Resolved)))
            await FindAsync(name);
    }

    /// <summary>Asks the engine's DNS.</summary>
    public static Task<IPAddress[]> ResolveAsync(string service) => Dns.GetHostAddressesAsync($"tasks.{service}", AddressFamily.InterNetwork);

    private static IEnumerable<IPAddress> InTurn(SiteTasks tasks, uint turn)
    {
        for (var i = 0u; i < tasks.Near.Length; i++)
            yield return tasks.Near[(turn + i) % (uint)tasks.Near.Length];
        for (var i = 0u; i < tasks.Far.Length; i++)
            yield return tasks.Far[(turn + i) % (uint)tasks.Far.Length];
    }

    private async ValueTask<IEnumerable<IPAddress>> OfPoolAsync(IReadOnlyList<string> pool)
    {
        var services = await Task.WhenAll(pool.Select(name => FindAsync(name).AsTask()));
        var tasks = Array.ConvertAll(services, service => service.Tasks);
        var all = new SiteTasks([.. tasks.SelectMany(some => some.Near)], [.. tasks.SelectMany(some => some.Far)]);
        return InTurn(all, Interlocked.Increment(ref services[0].Turn));
    }

    private async ValueTask<Service> FindAsync(string name)
    {
        if (!_services.TryGetValue(name, out var service))
        {
            if (_services.Count > MostServices)
                _services.Clear();
            service = _services.GetOrAdd(name, static _ => new());
        }
        var age = service.AnsweredAt == 0 ? TimeSpan.MaxValue : time.GetElapsedTime(service.AnsweredAt);
        if (age > Fresh && BeginLook(name, service) is { IsCompleted: false } look && age > Usable)
            await look.EndsWithinAsync(Usable, time);
        return service;
    }

    private Task BeginLook(string name, Service service) => service.Look(() => LookAsync(name, service));

    private async Task LookAsync(string name, Service service)
    {
        var (former, hadFailed) = (service.Resolved, service.HasFailed);
        service.HasFailed = false;
        try
        {
            // DNS shuffles its answers, which would spoil the turns.
            service.Resolved = [.. (await resolve(name)).OrderBy(address => address.ToString(), StringComparer.Ordinal)];
        }
        catch (SocketException e)
        {
            // A DNS that is away says nothing of the tasks.
            service.HasFailed = e.SocketErrorCode is not (SocketError.HostNotFound or SocketError.NoData);
            service.Resolved = service.HasFailed ? former : [];
        }
        // An engine forwards a name without tasks to the host's DNS servers, which may be unreachable.
        if (service.HasFailed)
            OnGone(former.ToHashSet());
        else if (hadFailed)
            OnBack(service.Resolved.ToHashSet());
        service.Tasks = Sites?.Sort(name, service.Resolved) ?? new([], service.Resolved);
        service.AnsweredAt = time.GetTimestamp();
        if (former.Except(service.Resolved).ToHashSet() is { Count: > 0 } gone)
            OnGone(gone);
    }

    private sealed class Service
    {
        public uint Turn;

        private readonly Lock _lock = new();
        private Task _look = Task.CompletedTask;

        public IPAddress[] Resolved { get; set; } = [];

        public SiteTasks Tasks { get; set; } = new([], []);

        /// <summary>Whether the last lookup got no answer.</summary>
        public bool HasFailed { get; set; }

        /// <summary>A timestamp; 0 before the first answer.</summary>
        public long AnsweredAt { get; set; }

        /// <summary>Looks, if nobody does already.</summary>
        public Task Look(Func<Task> look)
        {
            lock (_lock)
                return _look.IsCompleted ? _look = look() : _look;
        }
    }
}
