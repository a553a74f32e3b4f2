namespace Skep.Lab;

/// <summary>Holds the nodes of a fleet, takes their power away at random moments, and gives it back. The seed decides which nodes, when and for how long.</summary>
/// <param name="random">Decides which nodes lose their power, and when. Nothing else may use it.</param>
internal sealed class FleetPower(TroubleOptions options, int count, Random random, FleetFigures figures, TimeProvider time) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly FleetNode?[] _nodes = new FleetNode?[count];
    private readonly bool[] _hasPower = new bool[count];

    /// <summary>Adds a node, which may lose its power from now on.</summary>
    public void Add(int index, FleetNode node)
    {
        lock (_lock)
            (_nodes[index], _hasPower[index]) = (node, true);
    }

    /// <summary>Runs until it is cancelled. It returns at once when no losses of power are asked for.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        var began = time.GetTimestamp();
        var absences = new List<Task>();
        try
        {
            foreach (var loss in PowerLoss.All(options, count, random))
            {
                if (loss.At - time.GetElapsedTime(began) is var wait && wait > TimeSpan.Zero)
                    await Task.Delay(wait, time, end);
                if (TakeOne(loss.Node) is var (index, node))
                    absences.Add(LoseAsync(loss, index, node, end));
                absences.RemoveAll(a => a.IsCompletedSuccessfully);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            await Task.WhenAll(absences).ContinueWith(static _ => { }, TaskScheduler.Default);
        }
    }

    public void Dispose()
    {
        foreach (var node in _nodes)
            node?.Dispose();
    }

    /// <summary>Takes the power from this node, or from the next one that has power.</summary>
    private (int Index, FleetNode Node)? TakeOne(int first)
    {
        lock (_lock)
        {
            for (var i = 0; i < count; i++)
            {
                var index = (first + i) % count;
                if (!_hasPower[index] || _nodes[index] is not { } node)
                    continue;
                _hasPower[index] = false;
                return (index, node);
            }
            return null;
        }
    }

    private async Task LoseAsync(PowerLoss loss, int index, FleetNode node, CancellationToken end)
    {
        await node.PowerOffAsync(loss.IsEmpty);
        figures.NodeDied();
        await Task.Delay(loss.Away, time, end);
        node.PowerOn();
        figures.NodeReturned(loss.IsEmpty);
        Add(index, node);
    }
}
