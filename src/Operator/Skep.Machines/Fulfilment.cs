using System.Collections.Concurrent;

namespace Skep.Machines;

/// <summary>It is not known whether the provider did what it was asked for.</summary>
internal sealed class LostAnswerException(string message) : CommandException(message);

/// <summary>How a driver's orders are given.</summary>
/// <param name="Batch">The most names in one call.</param>
/// <param name="Rounds">How often machines are ordered again whose making is not certain.</param>
/// <param name="Settling">After so long the provider's list usually shows what was made, also by calls whose answers were lost. The machines boot meanwhile.</param>
internal sealed record Ordering(int Batch, int Rounds, TimeSpan Settling);

/// <summary>
/// Sees to it that each name of an order gets exactly one machine, though answers get lost and lists are old. What counts is the provider's list: it is read before each
/// round, and only what is missing there is ordered. Since a list that shows a machine shows also what was made before it, a round waits for its own machines, and then sees
/// those of lost calls and of earlier orders too. A name that got two machines that way keeps the older one, where the provider tells which that is.
/// </summary>
/// <param name="make">Makes machines, and returns their names with their ids, or null where the provider does not tell them. A <see cref="LostAnswerException"/> leaves open whether it did; another <see cref="CommandException"/> is the end of the order.</param>
internal sealed class Fulfilment(IMachineDriver driver, MachineOrder order, Ordering ordering, Func<IReadOnlyList<string>, CancellationToken, Task<IReadOnlyDictionary<string, string?>>> make)
{
    private const int CallsAtOnce = 8;
    private const int MostCallsInVain = 16;
    private const int MostLooks = 60;

    private readonly HashSet<string> _names = [.. order.Names];

    /// <summary>Names and ids.</summary>
    private readonly ConcurrentDictionary<string, string?> _made = new();
    private volatile string? _refusal;
    private volatile string? _lost;
    private int _callsInVain;

    /// <summary>See <see cref="IMachineDriver.CreateAsync"/>.</summary>
    public async Task<IReadOnlyDictionary<string, string>> RunAsync(CancellationToken cancellation)
    {
        for (var round = 0; ; round++)
        {
            var machines = await LookAsync(cancellation);
            var missing = _names.Except(machines.Select(machine => machine.Name)).Except(_made.Keys).ToList();
            var reason = _refusal ?? (round > ordering.Rounds ? _lost : null);
            if (missing.Count > 0 && reason is null)
            {
                await OrderAsync(missing, cancellation);
                continue;
            }
            if (missing.Count > 0 && missing.Count == _names.Count)
                throw new CommandException(reason!);
            return missing.ToDictionary(name => name, _ => reason!);
        }
    }

    private async Task OrderAsync(List<string> names, CancellationToken cancellation)
    {
        _lost = null;
        await Parallel.ForEachAsync(names.Chunk(ordering.Batch), new ParallelOptions { MaxDegreeOfParallelism = CallsAtOnce, CancellationToken = cancellation }, async (batch, stop) =>
        {
            if (_refusal is not null)
                return;
            try
            {
                foreach (var (name, id) in await make(batch, stop))
                    _made[name] = id;
            }
            catch (LostAnswerException e)
            {
                _lost = e.Message;
                if (Interlocked.Increment(ref _callsInVain) >= MostCallsInVain && _made.IsEmpty)
                    _refusal = e.Message;
            }
            catch (CommandException e)
            {
                _refusal = e.Message;
            }
        });
        await Task.Delay(ordering.Settling, cancellation);
    }

    /// <summary>The machines under the order's tag, as soon as the list shows those that this order has made; one for each name.</summary>
    private async Task<IReadOnlyList<Machine>> LookAsync(CancellationToken cancellation)
    {
        var machines = await driver.ListAsync(order.Tag, cancellation);
        for (var look = 1; look < MostLooks && !ShowsAllMade(machines); look++)
        {
            await Task.Delay(ordering.Settling / 5, cancellation);
            machines = await driver.ListAsync(order.Tag, cancellation);
        }
        var surplus = machines.Where(machine => machine.Created is not null && _names.Contains(machine.Name)).GroupBy(machine => machine.Name)
            .SelectMany(same => same.OrderBy(machine => machine.Created).ThenBy(machine => machine.Id, StringComparer.Ordinal).Skip(1));
        foreach (var machine in surplus)
        {
            await driver.DestroyAsync(machine, cancellation);
            // The other one will do.
            _made[machine.Name] = null;
        }
        return machines;
    }

    private bool ShowsAllMade(IReadOnlyList<Machine> machines)
    {
        var shown = machines.SelectMany(machine => new[] { (machine.Name, (string?)machine.Id), (machine.Name, null) }).ToHashSet();
        return _made.All(pair => shown.Contains((pair.Key, pair.Value)));
    }
}
