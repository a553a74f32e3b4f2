using Skep.Work;

namespace Skep.Cli;

/// <summary>What runs in the containers of a service until the service stops it, which is its normal end.</summary>
internal static class ServiceProgram
{
    public static async Task RunAsync(Func<CancellationToken, Task> program, CancellationToken stop)
    {
        if (OperatingSystem.IsLinux())
            MallocArenas.Few();
        using var memory = new IdleMemory(TimeProvider.System);
        try
        {
            await program(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The service has stopped it.
        }
    }
}
