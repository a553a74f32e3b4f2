using System.Runtime.CompilerServices;

namespace Skep.Manager.Life;

/// <summary>Watches the managers, on a standby, for its promotion, and stores their addresses.</summary>
public sealed class StandbyWatch(SwarmNotes notes, IHost host, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    private readonly BackgroundWork _work = new(time, logger);

    public SwarmNotes Notes => notes;

    /// <param name="promoted">Called with the new role and the address of the manager that reported it, until the promotion ends this watch.</param>
    /// <param name="removed">Called once, at the end, with the reason why this host no longer belongs to the cluster.</param>
    public void Begin(Func<ReportedRole, string, Task> promoted, Func<string, Task> removed) =>
        _work.Keep("watching for this host's promotion to manager", ending => RunAsync(promoted, removed, ending));

    /// <summary>Ends the watch. A callback must not await the result, because the watch waits for the callback.</summary>
    public ValueTask DisposeAsync() => _work.DisposeAsync();

    private async Task RunAsync(Func<ReportedRole, string, Task> promoted, Func<string, Task> removed, CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            await foreach (var manager in ManagersAsync(ending))
            {
                try
                {
                    if (await WatchAsync(manager, ending) is not { } news)
                        continue;
                    if (news.Removed is { } reason)
                    {
                        await removed(reason).OrCancelledAsync(ending);
                        return;
                    }
                    // When the host leaves the cluster, that change waits for the end of this watch, and the promotion waits for that change. So closing must end the wait here.
                    await promoted(news, manager).OrCancelledAsync(ending);
                }
                catch (Exception e) when (!ending.IsCancellationRequested)
                {
                    // Whatever went wrong, a standby that stopped watching could never be promoted. So it tries the next manager.
                    logger.WatchFailed(manager, e.Message);
                }
            }
            await Pause.ForAsync(Retry, time, ending);
        }
    }

    /// <summary>The stored managers may all have been replaced while skepd was down. The engine has then followed them.</summary>
    private async IAsyncEnumerable<string> ManagersAsync([EnumeratorCancellation] CancellationToken ending)
    {
        var stored = notes.Present.Peers.Select(peer => peer.Addr).ToList();
        foreach (var address in stored)
            yield return address;
        foreach (var address in (await host.AskEngineForManagersAsync(ending)).Except(stored))
            yield return address;
    }

    /// <summary>The role that ends this host's time as a standby; null when the manager can no longer be reached.</summary>
    private async Task<ReportedRole?> WatchAsync(string address, CancellationToken ending)
    {
        await foreach (var role in host.WatchRoleAsync(notes, address, ending))
        {
            if (ending.IsCancellationRequested)
                return null;
            if (role.Managers.Count > 0 && !notes.Present.Peers.SequenceEqual(role.Managers))
                notes.Change(file => file with { Peers = role.Managers });
            if (role.Removed is not null || !role.Standby)
                return role;
        }
        return null;
    }
}
