namespace Skep.Docker;

/// <summary>How the first start of a volume's services on new or restored data has ended.</summary>
public enum FirstStart
{
    Passed,

    /// <summary>No command has seen the services become ready on this data yet.</summary>
    Pending,

    /// <summary>A task has failed on it, so the data may be half initialised.</summary>
    Failed,
}
