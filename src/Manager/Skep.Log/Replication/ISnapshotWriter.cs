namespace Skep.Log.Replication;

/// <summary>A state that <see cref="IStateMachine.CaptureSnapshot"/> has captured. It is disposed after it was written or given up.</summary>
public interface ISnapshotWriter : IDisposable
{
    /// <summary>Writes the whole state. Runs on its own thread while the state machine continues.</summary>
    void WriteTo(Stream stream);
}
