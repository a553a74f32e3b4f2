using Skep.Docker;

namespace Skep.Leader.Trust;

/// <summary>
/// Decides what the state believes of a node's own description. A node that is not trusted gets its hostname from the
/// leader and has no engine labels, so that no constraint, volume record or command can mistake it for another node.
/// </summary>
internal static class NodeClaims
{
    private const int MaxText = 63;

    // Sums over all nodes must not overflow.
    private const long MaxNanoCpus = 4096 * 1_000_000_000L;
    private const long MaxMemory = 32L << 40;

    /// <returns>The same object if nothing changes, and otherwise a copy.</returns>
    public static Wire.Node Apply(Wire.Node present, Wire.NodeDescription claimed)
    {
        if (present.IsTrusted() && present.Claimed is null && claimed.Equals(present.Description))
            return present;
        var node = present.Clone();
        node.Claimed = node.IsPending() ? claimed.Clone() : null;
        var believed = node.Description = claimed.Clone();
        if (node.IsTrusted())
            return node;
        node.Spec.Annotations.Labels[NodeTrust.HostnameLabel] = Printable(claimed.Hostname);
        believed.Hostname = $"{node.Token}-{node.Id[..Math.Min(node.Id.Length, 10)]}";
        believed.Engine?.Labels.Clear();
        believed.Engine?.EngineVersion = Printable(believed.Engine.EngineVersion);
        KeepPrintable(believed.Engine?.Plugins, plugin => plugin.Type + plugin.Name);
        KeepPrintable(believed.Resources?.Generic,
            one => one.NamedResourceSpec?.Kind + one.NamedResourceSpec?.Value + one.DiscreteResourceSpec?.Kind);
        believed.CsiInfo.Clear();
        believed.Platform?.Os = Printable(believed.Platform.Os);
        believed.Platform?.Architecture = Printable(believed.Platform.Architecture);
        believed.Resources?.NanoCpus = Math.Clamp(believed.Resources.NanoCpus, 0, MaxNanoCpus);
        believed.Resources?.MemoryBytes = Math.Clamp(believed.Resources.MemoryBytes, 0, MaxMemory);
        return node.Equals(present) ? present : node;
    }

    private static void KeepPrintable<T>(IList<T>? claims, Func<T, string> textOf)
    {
        foreach (var claim in claims?.Where(claim => textOf(claim).Any(char.IsControl)).ToList() ?? [])
            claims!.Remove(claim);
    }

    private static string Printable(string text) =>
        new([.. text.Take(MaxText).Select(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '+' ? letter : '_')]);
}
