using System.Text.RegularExpressions;

namespace Skep.Docker;

/// <summary>One entry of a label skep.affinity.*, such as db:site: where a service runs in relation to another one.</summary>
/// <param name="Kind">require, prefer, avoid or forbid.</param>
/// <param name="Service">The other service, as it is written.</param>
/// <param name="Topology">The label that groups nodes into domains; empty if each node is its own.</param>
public sealed partial record AffinityRule(string Kind, string Service, string Topology)
{
    public const string Label = "skep.affinity";

    /// <summary>"false" turns off the preference for the site of the data.</summary>
    public const string DataLabel = $"{Label}.data";

    /// <summary>With it, a service's rules do not bind other projects. The managers add it to those of a deployer.</summary>
    public const string ScopeLabel = $"{Label}-scope";

    public const string SiteLabel = "site";
    public const string Require = "require";
    public const string Prefer = "prefer";
    public const string Avoid = "avoid";
    public const string Forbid = "forbid";

    private const int MaxRules = 20;
    private const string NodeLabels = "node.labels.";
    private const string EngineLabels = "engine.labels.";

    private static readonly string[] s_kinds = [Require, Prefer, Avoid, Forbid];

    public bool IsAnti => Kind is Avoid or Forbid;

    public bool IsRequired => Kind is Require or Forbid;

    /// <summary>"node", or the label.</summary>
    public string DomainName => Topology.Length == 0 ? "node" : Topology;

    /// <summary>Stock managers store any label, so invalid ones count as none.</summary>
    public static IReadOnlyList<AffinityRule> Of(IReadOnlyDictionary<string, string>? labels)
    {
        try
        {
            return Parse(labels, isGlobal: false);
        }
        catch (FormatException)
        {
            return [];
        }
    }

    /// <exception cref="FormatException">A label is invalid.</exception>
    public static IReadOnlyList<AffinityRule> Parse(IReadOnlyDictionary<string, string>? labels, bool isGlobal)
    {
        if (labels is not { Count: > 0 })
            return [];
        var rules = new List<AffinityRule>();
        var own = labels.Where(label => label.Key == Label || label.Key.StartsWith($"{Label}.", StringComparison.Ordinal));
        foreach (var (name, value) in own.OrderBy(label => label.Key, StringComparer.Ordinal))
        {
            if (name == DataLabel)
            {
                if (!bool.TryParse(value, out _))
                    throw new FormatException($"the label {name} is invalid: specify true or false");
                continue;
            }
            if (name == Label)
                throw new FormatException($"{Label} needs the kind of rule, as in x-affinity: {{ require: [db] }} or {Label}.require=db");
            if (value.Count(letter => letter == '[') != value.Count(letter => letter == ']'))
                throw new FormatException($"the label {name} is invalid: a bracket is not closed");
            var kind = Array.Find(s_kinds, known => name == $"{Label}.{known}") ?? throw new FormatException(
                $"unknown label {name}: \"{Label}.\" must be followed by one of {string.Join(", ", s_kinds)}, data");
            // Compose writes a list as JSON.
            var entries = value.Split([',', ' ', '\n', '"', '[', ']'], StringSplitOptions.RemoveEmptyEntries);
            rules.AddRange(entries.Select(entry => ParseEntry(kind, entry)));
        }
        if (rules.Count > MaxRules)
            throw new FormatException($"a service can have {MaxRules} affinity rules, not {rules.Count}");
        if (rules.Count > 0 && isGlobal)
            throw new FormatException($"a global service cannot have {Label}.{rules[0].Kind}. Put the rule on the other service");
        foreach (var rule in rules)
        {
            if (rules.Find(rule.Contradicts) is { } other)
                throw new FormatException($"{rule} contradicts {other}. Remove one of them");
        }
        return [.. rules.Distinct()];
    }

    public static bool PrefersData(IReadOnlyDictionary<string, string>? labels) =>
        !bool.TryParse(labels?.GetValueOrDefault(DataLabel), out var prefers) || prefers;

    /// <summary>The names that it may mean, in order: a service of the same stack, then any.</summary>
    public string[] NamesIn(string stack) => stack.Length == 0 ? [Service] : [$"{stack}_{Service}", Service];

    /// <returns>Null if the node lacks the label.</returns>
    public string? DomainOf(NodeTraits node) =>
        Topology.Length == 0 ? node.Id
        : Topology.StartsWith(EngineLabels, StringComparison.Ordinal) ? node.EngineLabels?.GetValueOrDefault(Topology[EngineLabels.Length..])
        : node.Labels?.GetValueOrDefault(Topology);

    /// <summary>A node without the label may be in any domain. Only the target of an anti-affinity rule may still use it.</summary>
    public bool IsMetWithoutDomain(bool isOwner) => IsAnti && !isOwner;

    /// <summary>As it is written, such as skep.affinity.require=db:site.</summary>
    public override string ToString() => $"{Label}.{Kind}={Service}{(Topology.Length > 0 ? $":{Topology}" : "")}";

    /// <summary>Tasks on one node also share every label.</summary>
    public bool Contradicts(AffinityRule? other) =>
        Kind == Require && other?.Kind == Forbid && Service == other.Service && (Topology.Length == 0 || Topology == other.Topology);

    private static AffinityRule ParseEntry(string kind, string entry)
    {
        if (Entry().Match(entry) is not { Success: true } match)
        {
            throw new FormatException(
                $"the label {Label}.{kind} is invalid: specify SERVICE or SERVICE:NODE-LABEL, such as db or db:{SiteLabel}");
        }
        return new(kind, match.Groups["service"].Value, match.Groups["topology"].Value switch
        {
            "node" or "node.id" or "node.hostname" => "",
            var label when label.StartsWith(NodeLabels, StringComparison.Ordinal) => label[NodeLabels.Length..],
            var label => label,
        });
    }

    [GeneratedRegex("^(?<service>[a-zA-Z0-9][a-zA-Z0-9_.-]*)(:(?<topology>[a-zA-Z0-9_./-]*[a-zA-Z0-9]))?$")]
    private static partial Regex Entry();
}
