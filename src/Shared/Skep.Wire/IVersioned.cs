using Google.Protobuf;

namespace Skep.Wire;

/// <summary>An object with a version. A client that updates it must name the version that it has read.</summary>
public interface IVersioned
{
    string Id { get; }

    Meta Meta { get; set; }

    /// <summary>What people save, in an object in which the managers note things too; null for others.</summary>
    IMessage? Saved => null;
}

public partial class Cluster : IVersioned
{
    IMessage? IVersioned.Saved => Spec;
}

public partial class Node : IVersioned
{
    IMessage? IVersioned.Saved => Spec;
}

public partial class Service : IVersioned
{
    IMessage? IVersioned.Saved => Spec;
}

public partial class Network : IVersioned;

public partial class ClusterNamespace : IVersioned;

public partial class NodeToken : IVersioned;

/// <summary>A config or a secret.</summary>
public interface IContent : IVersioned
{
    new string Id { get; set; }

    Annotations? Annotations { get; }

    ByteString Data { get; }
}

public partial class Secret : IContent
{
    Annotations? IContent.Annotations => Spec.Annotations;

    ByteString IContent.Data => Spec.Data;
}

public partial class Config : IContent
{
    Annotations? IContent.Annotations => Spec.Annotations;

    ByteString IContent.Data => Spec.Data;
}
