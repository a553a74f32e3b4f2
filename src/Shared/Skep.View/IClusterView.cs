using Skep.View.Health;

namespace Skep.View;

/// <summary>
/// What people are shown of a cluster, wherever it comes from. skepd answers these questions itself, for 100,000 tasks in milliseconds (/skep/view/…); for stock managers
/// they are answered from the lists of the Docker API. The page, skep top and reports all ask here, so that they say the same.
/// </summary>
public interface IClusterView
{
    /// <param name="after">The version that the caller has: the answer comes when there is a newer one, or after some seconds. Null for an answer at once.</param>
    Task<Overview> OverviewAsync(string? after, CancellationToken cancellation);

    Task<RowPage<NodeRow>> NodesAsync(RowQuery query, CancellationToken cancellation);

    Task<RowPage<ServiceRow>> ServicesAsync(RowQuery query, CancellationToken cancellation);

    Task<RowPage<StackRow>> StacksAsync(RowQuery query, CancellationToken cancellation);

    /// <summary>The worst first.</summary>
    Task<RowPage<ApplicationRow>> ApplicationsAsync(RowQuery query, CancellationToken cancellation);

    /// <returns>Null if there is none of that name.</returns>
    Task<ApplicationDetails?> ApplicationAsync(string name, CancellationToken cancellation);

    /// <summary>Newest first within a service. Tasks that are history are among them.</summary>
    Task<RowPage<TaskRow>> TasksAsync(RowQuery query, CancellationToken cancellation);

    Task<RowPage<NetworkRow>> NetworksAsync(RowQuery query, CancellationToken cancellation);

    /// <param name="label">The label that groups the nodes; empty for one group.</param>
    /// <returns>The groups (<see cref="NodeGroup"/>) as JSON. Only pages read them, and those of thousands of nodes are not taken apart on the way.</returns>
    Task<byte[]> MapAsync(string label, CancellationToken cancellation);

    /// <summary>Why a service does not run as it should, with what keeps its tasks from each node.</summary>
    /// <param name="task">The task that is meant, like web.2; empty for the whole service.</param>
    Task<IReadOnlyList<Problem>> WhyAsync(string serviceId, string task, CancellationToken cancellation);
}
