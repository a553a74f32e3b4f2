namespace Skep.Stacks;

public static class Cancellation
{
    /// <summary>CancelAsync runs the callbacks on the thread pool, which simulated code must not use.</summary>
    public static void CancelInline(this CancellationTokenSource source)
    {
        ArgumentNullException.ThrowIfNull(source);
        source.Cancel();
    }
}
