namespace Skep.View.Health;

public enum SubjectKind
{
    Cluster,
    Service,
    Application,
    Node,

    /// <summary>The connections of one node to the others.</summary>
    Link,

    Managers,
    Network,
    Proxy,
    Repository,
}

/// <summary>The object that a problem is about.</summary>
/// <param name="Id">Empty if it has none, such as the managers.</param>
public sealed record Subject(SubjectKind Kind, string Id, string Name)
{
    public static readonly Subject Cluster = new(SubjectKind.Cluster, "", "cluster");
    public static readonly Subject Managers = new(SubjectKind.Managers, "", "managers");
    public static readonly Subject Proxy = new(SubjectKind.Proxy, "", "proxy");

    /// <summary>Many nodes at once.</summary>
    public static readonly Subject Nodes = new(SubjectKind.Node, "", "");

    public static Subject Service(string id, string name) => new(SubjectKind.Service, id, name);

    public static Subject Application(string name) => new(SubjectKind.Application, name, name);

    public static Subject Of(ServiceRow service) => Service(service.Id, service.Name);

    public static Subject Of(NodeRow node) => new(SubjectKind.Node, node.Id, node.Name);
}
