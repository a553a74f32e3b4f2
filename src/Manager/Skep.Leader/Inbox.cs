using System.Diagnostics.CodeAnalysis;

namespace Skep.Leader;

/// <summary>The inputs that wait for the leader's loop, in one queue for each <see cref="InputLane"/>.</summary>
/// <remarks>Thousands of node reports may wait for a new leader. An API call behind them would wait for seconds.</remarks>
internal sealed class Inbox
{
    /// <summary>Further inputs are refused, so that a flood cannot use up the memory.</summary>
    public const int MaxWaiting = 100_000;

    /// <summary>After this many inputs of one lane, the later lanes get a turn: a flood of API calls must not block the nodes.</summary>
    private const int MaxInARow = 16;

    private readonly Lock _lock = new();
    private readonly Signal _news = new();
    private readonly Queue<WaitingInput>[] _lanes = [.. Enum.GetValues<InputLane>().Select(_ => new Queue<WaitingInput>())];
    private readonly int[] _inARow = new int[Enum.GetValues<InputLane>().Length];
    private volatile bool _isClosed;
    private int _waiting;

    public bool IsClosed => _isClosed;

    public int Count
    {
        get
        {
            lock (_lock)
                return _waiting;
        }
    }

    /// <summary>Returns false if too many inputs wait or the inbox is closed.</summary>
    public bool TryAdd(WaitingInput input)
    {
        lock (_lock)
        {
            if (_isClosed || _waiting >= MaxWaiting)
                return false;
            _lanes[(int)input.Input.Lane].Enqueue(input);
            _waiting++;
        }
        _news.Set();
        return true;
    }

    public bool TryTake([NotNullWhen(true)] out WaitingInput? input)
    {
        lock (_lock)
        {
            var later = _waiting;
            for (var lane = 0; lane < _lanes.Length; lane++)
            {
                later -= _lanes[lane].Count;
                if ((_inARow[lane] < MaxInARow || later == 0) && _lanes[lane].TryDequeue(out input))
                {
                    _inARow[lane] = Math.Min(_inARow[lane] + 1, MaxInARow);
                    _waiting--;
                    return true;
                }
                _inARow[lane] = 0;
            }
            input = null;
            return false;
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
