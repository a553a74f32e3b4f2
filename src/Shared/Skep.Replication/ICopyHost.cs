using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Replication;

/// <summary>An action on the host has failed, or the managers have not answered.</summary>
public sealed class ReplicaException(string message) : Exception(message);

/// <summary>What the agent of one volume needs of its host and the managers. Methods throw <see cref="ReplicaException"/>.</summary>
public interface ICopyHost
{
    /// <returns>Null if nothing is stored.</returns>
    StoredReplica? Load();

    /// <summary>It survives a power cut.</summary>
    /// <param name="replica">Null deletes it.</param>
    void Store(StoredReplica? replica);

    /// <returns>Null if the device is not configured for this volume.</returns>
    DrbdState? ReadDrbd(ReplicatedVolume volume);

    bool IsPublished(ReplicatedVolume volume);

    /// <summary>The calls of DRBD's fence handler that wait for an answer.</summary>
    IReadOnlyList<string> FenceCalls(ReplicatedVolume volume);

    /// <summary>The kernel ignores the answer if it has had a connection since it made that call.</summary>
    void AnswerFence(string call, bool isGranted);

    Task RunAsync(CopyAction action, StoredReplica replica, CancellationToken cancellation);

    Task<ReplicaAnswer> ReportAsync(ReplicaReport report, CancellationToken cancellation);

    void Log(string line);
}
