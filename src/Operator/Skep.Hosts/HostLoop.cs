using System.Collections.Concurrent;
using Skep.Stacks;

namespace Skep.Hosts;

/// <summary>Does something on many hosts at the same time, and waits for what takes a while.</summary>
internal static class HostLoop
{
    /// <summary>Each of these hosts has a process of ssh on this machine.</summary>
    public const int AtOnce = 48;

    /// <summary>A host whose disk hangs must not keep the others waiting.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(60);

    /// <summary>How long managers may take to work again.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>Looks again and again until something is so.</summary>
    /// <param name="otherwise">What is wrong if it never is.</param>
    /// <exception cref="CommandException">It took too long.</exception>
    public static async Task UntilAsync(TimeProvider clock, string otherwise, Func<Task<bool>> isSo, CancellationToken cancellation)
    {
        if (!await new Poller(clock, Patience).UntilAsync(isSo, cancellation))
            throw new CommandException(otherwise);
    }

    /// <summary>Like <see cref="AskAsync"/>, for work that must succeed on every host.</summary>
    /// <param name="problem">Stands before the names of the hosts that have failed.</param>
    /// <exception cref="CommandException">Some have. Its details have their reasons.</exception>
    public static async Task RequireAllAsync<T>(
        TimeProvider clock, IEnumerable<T> hosts, Func<T, SshTarget> target, string problem, Func<T, CancellationToken, Task> work,
        CancellationToken cancellation)
    {
        var failures = new ConcurrentDictionary<SshTarget, string>();
        await AskAsync(clock, hosts, target, work, (host, reason) => failures[host] = reason, cancellation);
        if (!failures.IsEmpty)
        {
            throw new CommandException($"{problem} {Doctor.Checks.Some(failures.Keys.Select(host => $"{host}"))}")
            {
                Details = [.. failures.Select(failure => $"{failure.Key}: {failure.Value}").Order(StringComparer.Ordinal)],
            };
        }
    }

    /// <summary>Asks each host something that is answered within seconds.</summary>
    /// <param name="failed">Gets a host that did not answer, and why.</param>
    /// <param name="limit">The time that a host has to answer; null for the usual one.</param>
    public static Task AskAsync<T>(
        TimeProvider clock, IEnumerable<T> hosts, Func<T, SshTarget> target, Func<T, CancellationToken, Task> ask,
        Action<SshTarget, string> failed, CancellationToken cancellation, TimeSpan? limit = null) =>
        Concurrently.ForEachAsync(hosts, AtOnce, async (host, stop) =>
        {
            using var timeout = new CancellationTokenSource(limit ?? AnswerLimit, clock);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
            try
            {
                await ask(host, end.Token);
            }
            catch (CommandException e)
            {
                failed(target(host), e.Reason);
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                failed(target(host), $"no response within {(limit ?? AnswerLimit).TotalSeconds} s");
            }
        }, cancellation);
}
