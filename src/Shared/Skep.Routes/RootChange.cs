namespace Skep.Routes;

/// <summary>Marks the config of an internal CA that took the place of a removed one.</summary>
public static class RootChange
{
    private const string Label = "skep.edge.root-changed";

    /// <returns>When the root changed; null for any other config.</returns>
    public static DateTimeOffset? Read(IReadOnlyDictionary<string, string>? labels) =>
        labels is null ? null : TimeLabel.Read(labels, Label);

    public static Dictionary<string, string> LabelsOf(DateTimeOffset time) => new() { [Label] = TimeLabel.Write(time) };
}
