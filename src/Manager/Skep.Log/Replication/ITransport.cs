namespace Skep.Log.Replication;

/// <summary>Sends messages to the other members.</summary>
public interface ITransport
{
    /// <summary>
    /// Queues messages, in order for each receiver. Must not block. It may drop messages, and must then call <see cref="Replica.ReportUnreachable"/>. For a message
    /// of type <see cref="MessageType.Snapshot"/> it sends the content from <see cref="Replica.OpenSnapshot"/>, and reports the outcome with
    /// <see cref="Replica.ReportSnapshotAsync"/>.
    /// </summary>
    void Send(IReadOnlyList<Message> messages);
}
