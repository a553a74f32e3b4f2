namespace Skep.Edge.Requests;

/// <summary>A feature of each request that a task has not answered with success.</summary>
/// <param name="Task">Its address.</param>
/// <param name="IsCutOff">Whether a response of a known length broke off. A stream may end whenever its task does.</param>
internal sealed record TaskFailure(System.Net.IPAddress Task, bool IsCutOff);

/// <summary>A feature of each request that has found no task to connect to.</summary>
/// <param name="CountedAt">When that was last counted as a failure of its route.</param>
internal sealed record Unconnected(long CountedAt);
