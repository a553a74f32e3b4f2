using System.Diagnostics.CodeAnalysis;

namespace Skep.Leader;

/// <summary>The inputs that wait for the leader's loop, in two queues: API calls and the like go first, reports from nodes and managers follow.</summary>
/// <remarks>Thousands of node reports may wait for a new leader. An API call behind them would wait for seconds.</remarks>
internal sealed class Inbox
{
    /// <summary>Further inputs are refused, so that a flood cannot use up the memory.</summary>
    public const int MaxWaiting = 100_000;

    /// <summary>After this many inputs of the first queue, the other queue gets a turn: a flood of API calls must not block the nodes.</summary>
    private const int FirstForOneOther = 16;

    private readonly Lock _lock = new();
    private readonly Signal _news = new();
    private readonly Queue<WaitingInput> _first = new();
    private readonly Queue<WaitingInput> _others = new();
    private int _inARow;
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    public int Count
    {
        get
        {
            lock (_lock)
                return _first.Count + _others.Count;
        }
    }

    /// <summary>Returns false if too many inputs wait or the inbox is closed.</summary>
    public bool TryAdd(WaitingInput input)
    {
        lock (_lock)
        {
            if (_isClosed || _first.Count + _others.Count >= MaxWaiting)
                return false;
            (input.Input.GoesFirst ? _first : _others).Enqueue(input);
        }
        _news.Set();
        return true;
    }

    public bool TryTake([NotNullWhen(true)] out WaitingInput? input)
    {
        lock (_lock)
        {
            if ((_inARow < FirstForOneOther || _others.Count == 0) && _first.TryDequeue(out input))
            {
                _inARow++;
                return true;
            }
            _inARow = 0;
            return _others.TryDequeue(out input);
        }
    }

    /// <summary>Completes when an input waits. Only one caller may wait at a time.</summary>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        while (Count == 0)
            await _news.WaitAsync(cancellation);
    }

    /// <summary>Refuses new inputs. Those that wait can still be taken.</summary>
    public void Close()
    {
        lock (_lock)
            _isClosed = true;
    }
}
