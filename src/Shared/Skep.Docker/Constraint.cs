using System.Net;
using System.Text.RegularExpressions;

namespace Skep.Docker;

/// <summary>
/// One placement constraint: <c>key == value</c> or <c>key != value</c>. Keys and values are compared without case, the names of labels with case. A missing fact
/// counts as an empty value. There are no wildcards. The rules and messages are from SwarmKit's manager/constraint.
/// </summary>
public sealed partial class Constraint
{
    public const string OnManager = "node.role==manager";

    private const string NodeLabels = "node.labels.";
    private const string EngineLabels = "engine.labels.";

    private readonly string _key;
    private readonly bool _equal;
    private readonly string _value;

    private Constraint(string key, bool equal, string value)
    {
        _key = key;
        _equal = equal;
        _value = value;
    }

    /// <summary>Parses the constraints of a placement.</summary>
    /// <exception cref="FormatException">A constraint is malformed. The message is the same as the stock manager's.</exception>
    public static IReadOnlyList<Constraint> Parse(IEnumerable<string> expressions) => [.. expressions.Select(Parse)];

    /// <summary>Those of a placement that managers have taken, or will judge. If one is malformed there are none, as in stock Docker.</summary>
    public static IReadOnlyList<Constraint> Of(IEnumerable<string>? expressions)
    {
        try
        {
            return expressions is null ? [] : Parse(expressions);
        }
        catch (FormatException)
        {
            return [];
        }
    }

    /// <summary>True if the node satisfies all constraints, and is trusted enough for them.</summary>
    public static bool Match(IReadOnlyList<Constraint> constraints, in NodeTraits node) =>
        AreMet(constraints, node) && NodeTrust.Suffices(node.Labels, constraints);

    /// <summary>Like <see cref="Match"/>, but ignores whether the node is trusted.</summary>
    public static bool AreMet(IReadOnlyList<Constraint> constraints, in NodeTraits node)
    {
        foreach (var constraint in constraints)
        {
            if (!constraint.Matches(node))
                return false;
        }
        return true;
    }

    /// <summary>Null unless it is about a label of the node.</summary>
    public LabelRule? Label => LabelOf(_key) is { } label ? new(label, _value, IsRequired: _equal) : null;

    public override string ToString() => $"{_key}{(_equal ? "==" : "!=")}{_value}";

    private static string? LabelOf(string key) => key.StartsWith(NodeLabels, StringComparison.OrdinalIgnoreCase) ? key[NodeLabels.Length..] : null;

    private static Constraint Parse(string expression)
    {
        // "==" is searched first, wherever it is: a==b!=c compares a with "b!=c" (and is refused because of that value).
        var equal = expression.Contains("==", StringComparison.Ordinal);
        var at = expression.IndexOf(equal ? "==" : "!=", StringComparison.Ordinal);
        if (at < 0)
            throw new FormatException("constraint expected one operator from ==, !=");
        var key = expression[..at].Trim();
        if (!KeyPattern().IsMatch(key))
            throw new FormatException($"key '{key}' is invalid");
        var value = expression[(at + 2)..].Trim();
        if (!ValuePattern().IsMatch(value))
            throw new FormatException($"value '{value}' is invalid");
        return new Constraint(key, equal, value);
    }

    public bool Matches(in NodeTraits node)
    {
        if (KeyIs("node.id"))
            return Compare(node.Id);
        if (KeyIs("node.hostname"))
            return Compare(node.Hostname);
        if (KeyIs("node.ip"))
            return MatchesAddress(node.Address);
        if (KeyIs("node.role"))
            return Compare(SwarmRole.Of(node.IsManager).ToString());
        if (KeyIs("node.platform.os"))
            return Compare(node.Os);
        if (KeyIs("node.platform.arch"))
            return Compare(node.Architecture);
        if (KeyStarts(NodeLabels))
            return Compare(node.Labels?.GetValueOrDefault(_key[NodeLabels.Length..]));
        if (KeyStarts(EngineLabels))
            return Compare(node.EngineLabels?.GetValueOrDefault(_key[EngineLabels.Length..]));
        return false;
    }

    private bool KeyIs(string name) => _key.Equals(name, StringComparison.OrdinalIgnoreCase);

    private bool KeyStarts(string prefix) => _key.Length > prefix.Length && _key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);

    private bool Compare(string? fact) => _equal == _value.Equals(fact ?? "", StringComparison.OrdinalIgnoreCase);

    private bool MatchesAddress(string? address)
    {
        var known = TryParseAddress(address ?? "", out var fact);
        if (TryParseAddress(_value, out var single))
            return _equal == (known && single.Equals(fact));
        var slash = _value.IndexOf('/', StringComparison.Ordinal);
        // A malformed address matches nothing, whatever the operator.
        if (slash < 0 || !TryParseAddress(_value[..slash], out var network) || !int.TryParse(_value[(slash + 1)..], out var bits))
            return false;
        var bytes = network.GetAddressBytes();
        if (bits < 0 || bits > bytes.Length * 8)
            return false;
        return _equal == (known && Contains(bytes, bits, fact.GetAddressBytes()));
    }

    private static bool Contains(byte[] network, int bits, byte[] address)
    {
        if (network.Length != address.Length)
            return false;
        for (var i = 0; i < bits; i++)
        {
            if (((network[i / 8] ^ address[i / 8]) & (0x80 >> (i % 8))) != 0)
                return false;
        }
        return true;
    }

    // IPAddress alone would accept "1" or "10.1" as an address, which no constraint means.
    private static bool TryParseAddress(string text, out IPAddress address)
    {
        address = IPAddress.None;
        if (!IPAddress.TryParse(text, out var parsed) || (!text.Contains(':', StringComparison.Ordinal) && text.Count(c => c == '.') != 3))
            return false;
        address = parsed.IsIPv4MappedToIPv6 ? parsed.MapToIPv4() : parsed;
        return true;
    }

    [GeneratedRegex(@"^[a-z_][a-z0-9\-_.]+\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex KeyPattern();

    [GeneratedRegex(@"^[a-z0-9:\-_ \t\n\f\r.*()?+\[\]\\^$|/]+\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex ValuePattern();
}
