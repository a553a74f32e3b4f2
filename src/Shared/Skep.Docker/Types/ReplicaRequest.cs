namespace Skep.Docker.Types;

/// <summary>The body of the routes below /skep/replicas. Each reads only some fields.</summary>
public sealed class ReplicaRequest
{
    /// <summary>In bytes.</summary>
    public long Size { get; set; }

    /// <summary>The owner.</summary>
    public string NodeID { get; set; } = "";
    public string StandbyID { get; set; } = "";
    public bool Force { get; set; }
    public bool Discard { get; set; }
}
