namespace Skep.Routes;

/// <summary>The requests of a service that have one thing in common.</summary>
/// <param name="By">One of the constants.</param>
public sealed record RequestGroup(string By, string Value, RequestCounts Counts)
{
    /// <summary>An edge knows a task by its address, and the controller stores its ID.</summary>
    public const string Task = "task";

    /// <summary>The ID of the node at which they arrived.</summary>
    public const string Proxy = "proxy";

    /// <summary>The method and the beginning of the path, such as POST:/api/orders.</summary>
    public const string Kind = "kind";

    public static IEnumerable<RequestGroup> Sum(IEnumerable<RequestGroup> all) => all.GroupBy(
        group => (group.By, group.Value), group => group.Counts,
        (key, counts) => new RequestGroup(key.By, key.Value, RequestCounts.Sum(counts)));

    internal static RequestGroup? Parse(string text) =>
        text.Split(',') is [var by, var value, var counts] ? new(by, value, RequestCounts.Parse(counts)) : null;

    public override string ToString() => $"{By},{Value},{Counts}";
}
