using Skep.Leader;

namespace Skep.Api.Swarm;

/// <summary>Makes backups of the cluster's state.</summary>
public interface IBackups
{
    /// <summary>Writes a backup of the manager's present state. Blocks while the reader is slow.</summary>
    void Write(IManager manager, Stream output);
}
