namespace Skep.View;

/// <summary>What placement constraints can ask of a node. A constraint with another key is accepted, and no node ever meets it.</summary>
public static class PlacementKeys
{
    private const string Label = "node.labels.";

    private static readonly string[] s_facts = ["node.id", "node.hostname", "node.ip", "node.role", "node.platform.os", "node.platform.arch"];

    /// <summary>Other words for them.</summary>
    private static readonly Dictionary<string, string> s_meanings = new(StringComparer.OrdinalIgnoreCase)
    {
        ["id"] = "node.id",
        ["hostname"] = "node.hostname",
        ["host"] = "node.hostname",
        ["name"] = "node.hostname",
        ["ip"] = "node.ip",
        ["addr"] = "node.ip",
        ["address"] = "node.ip",
        ["role"] = "node.role",
        ["os"] = "node.platform.os",
        ["arch"] = "node.platform.arch",
        ["architecture"] = "node.platform.arch",
    };

    /// <summary>The constraint that was probably meant by one whose key no node has: "node.labels.rack==7" for "rack==7"; null if nodes have the key.</summary>
    public static string? Meant(string constraint)
    {
        ArgumentNullException.ThrowIfNull(constraint);
        var end = constraint.IndexOf(constraint.Contains("==", StringComparison.Ordinal) ? "==" : "!=", StringComparison.Ordinal);
        if (end < 0)
            return null;
        var key = constraint[..end].Trim();
        if (s_facts.Contains(key, StringComparer.OrdinalIgnoreCase) || HasName(key, Label) || HasName(key, "engine.labels."))
            return null;
        var parts = key.Split('.');
        var owner = parts.TakeWhile(part => part.ToUpperInvariant() is "NODE" or "ENGINE" or "PLATFORM" or "LABEL" or "LABELS").ToList();
        var name = string.Join('.', parts.Skip(owner.Count));
        var isLabel = owner.Exists(part => part.StartsWith("label", StringComparison.OrdinalIgnoreCase));
        var meant = name.Length == 0 ? Label + "NAME"
            : !isLabel && s_meanings.TryGetValue(name, out var fact) ? fact
            : isLabel && parts[0].Equals("engine", StringComparison.OrdinalIgnoreCase) ? "engine.labels." + name
            : Label + name;
        return meant + constraint[end..].Replace(" ", "", StringComparison.Ordinal);
    }

    /// <summary>Those constraints that no node can ever meet.</summary>
    public static IReadOnlyList<string> Impossible(IReadOnlyCollection<string>? constraints) => constraints is { Count: > 0 } ? [.. constraints.Where(constraint => Meant(constraint) is not null)] : [];

    private static bool HasName(string key, string prefix) => key.Length > prefix.Length && key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);
}
