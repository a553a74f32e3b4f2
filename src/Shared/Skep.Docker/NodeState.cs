namespace Skep.Docker;

[JsonConverter(typeof(NodeStateConverter))]
public enum NodeState
{
    /// <summary>The node has no session yet, or its state is one that this version does not know.</summary>
    Unknown,
    Down,
    Ready,
    Disconnected,

    /// <summary>Never given by the API. It is the state of a node that only a record or a constraint remembers.</summary>
    Removed,
}
