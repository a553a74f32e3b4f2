using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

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
    private uint _turn;

    /// <summary>The addresses of a service's tasks. Each call begins with another one.</summary>
    public async ValueTask<IEnumerable<IPAddress>> OfAsync(string name)
    {
        if (_services.Count > MostServices)
            _services.Clear();
        var service = _services.GetOrAdd(name, static _ => new());
        var age = service.AnsweredAt == 0 ? TimeSpan.MaxValue : time.GetElapsedTime(service.AnsweredAt);
        if (age > Fresh)
        {
            var look = service.Look(() => LookAsync(name, service));
            if (age > Usable)
                await Task.WhenAny(look, Task.Delay(Usable, time));
        }
        return InTurn(service.Tasks);
    }

    /// <summary>Asks the engine's DNS.</summary>
    public static Task<IPAddress[]> ResolveAsync(string service) => Dns.GetHostAddressesAsync($"tasks.{service}", AddressFamily.InterNetwork);

    private IEnumerable<IPAddress> InTurn(IPAddress[] tasks)
    {
        var turn = Interlocked.Increment(ref _turn);
        for (var i = 0u; i < tasks.Length; i++)
            yield return tasks[(turn + i) % (uint)tasks.Length];
    }

    private async Task LookAsync(string name, Service service)
    {
        try
        {
            service.Tasks = await resolve(name);
        }
        catch (SocketException e)
        {
            // A DNS that is away says nothing of the tasks.
            if (e.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData)
                service.Tasks = [];
        }
        service.AnsweredAt = time.GetTimestamp();
    }

    private sealed class Service
    {
        private readonly Lock _lock = new();
        private Task _look = Task.CompletedTask;

        public IPAddress[] Tasks { get; set; } = [];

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
