namespace Skep.Work;

/// <summary>A pause that a cancellation can end early.</summary>
public static class Pause
{
    /// <summary>Completes after this time or when it is cancelled. It does not throw, so the caller must check the token.</summary>
    public static async Task ForAsync(TimeSpan duration, TimeProvider time, CancellationToken cancellation)
    {
        try
        {
            await Task.Delay(duration, time, cancellation);
        }
        catch (OperationCanceledException)
        {
            // The caller checks the token.
        }
    }
}
