namespace Skep.Docker;

/// <summary>A completed task that never ran. It keeps stock managers from starting a job after a return to them.</summary>
public static class JobPlaceholder
{
    /// <summary>The message in its status.</summary>
    public const string Message = "not run: skipped on the return to stock managers";
}
