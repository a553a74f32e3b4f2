namespace Skep.Leader.Allocation;

/// <summary>A resource cannot be allocated now. The message is the same as stock Docker's, and users read it in the task's error.</summary>
internal sealed class AllocationException(string message) : Exception(message)
{
    public bool IsPoolFull { get; init; }
}
