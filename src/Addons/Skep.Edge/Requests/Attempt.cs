namespace Skep.Edge.Requests;

/// <summary>One attempt to send a request to a task. Its connection finds it in the async flow, and records the outcome.</summary>
internal sealed class Attempt
{
    /// <summary>A request may be what ends its task, so even one that only reads reaches no more tasks than this.</summary>
    public const int MaxDeliveriesOfRead = 2;

    /// <summary>A task may close every connection as soon as it has accepted it.</summary>
    private const int MaxPerTask = 4;

    private static readonly AsyncLocal<Attempt?> s_current = new();

    private readonly int _number;

    private Attempt(int number) => _number = number;

    public static Attempt? Current => s_current.Value;

    /// <summary>Whether the task had closed the connection before the first byte of the request arrived.</summary>
    public bool WasTooLate { get; set; }

    /// <summary>Whether the same task may get the request on another connection.</summary>
    public bool MayRepeat => WasTooLate && _number < MaxPerTask;

    public static Attempt First() => s_current.Value = new(1);

    public Attempt Next() => s_current.Value = new(_number + 1);
}
