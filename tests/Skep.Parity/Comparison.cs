using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Skep.Parity;

/// <summary>One place at which the sides differ.</summary>
/// <param name="At">"status", "stderr", or a path into JSON: "body.Spec.Labels".</param>
/// <param name="Stock">What stock says there.</param>
/// <param name="Skepd">What skepd says there.</param>
internal sealed record Difference(string At, string Stock, string Skepd);

/// <summary>Compares answers part by part: JSON by its structure, text line by line.</summary>
internal sealed partial class Comparison(Pairs pairs)
{
    private const string Nothing = "(absent)";

    private readonly List<Difference> _found = [];

    public static IReadOnlyList<Difference> Of(Answer stock, Answer skepd, Pairs pairs)
    {
        var comparison = new Comparison(pairs);
        if (stock.Parts.GetValueOrDefault("status") != skepd.Parts.GetValueOrDefault("status"))
            return [new Difference("status", stock.ToString(), skepd.ToString())];
        foreach (var part in stock.Parts.Keys.Union(skepd.Parts.Keys))
            comparison.Part(part, stock.Parts.GetValueOrDefault(part, ""), skepd.Parts.GetValueOrDefault(part, ""));
        return comparison._found;
    }

    private void Part(string at, string stock, string skepd)
    {
        if (Answer.Json(stock) is { } left && Answer.Json(skepd) is { } right) Json(at, left, right, isWhole: true);
        else Lines(at, Shape(stock), Shape(skepd));
    }

    /// <summary>The lines, a certificate as one. The width of a table's columns follows from its longest ids and times, so it does not count.</summary>
    private static string[] Shape(string text) =>
        [.. Certificate().Replace(text, c => c.Value.ReplaceLineEndings("")).TrimEnd('\n').Split('\n').Select(l => RuntimesInOrder(Gap().Replace(l.TrimEnd(), "  ")))];

    /// <summary>docker info lists an engine's runtimes in an order that changes by chance.</summary>
    private static string RuntimesInOrder(string line) => line.Split("Runtimes: ") is [var before, var names]
        ? $"{before}Runtimes: {string.Join(' ', names.Split(' ').Order(StringComparer.Ordinal))}"
        : line;

    private void Lines(string at, string[] stock, string[] skepd)
    {
        if (stock.Length == skepd.Length)
        {
            if (IsTable(stock) && IsTable(skepd)) (stock, skepd) = (Sorted(stock, true), Sorted(skepd, false));
            else (stock, skepd) = (NamedByNodesLast(stock, true), NamedByNodesLast(skepd, false));
            for (var i = 0; i < stock.Length; i++)
                if (!pairs.Match(stock[i], skepd[i])) _found.Add(new Difference(at, stock[i], skepd[i]));
            return;
        }
        // Of unequal length: what only one side has, by its mask.
        var left = stock.ToLookup(l => pairs.Mask(l, ofStock: true));
        var right = skepd.ToLookup(l => pairs.Mask(l, ofStock: false));
        string Only(ILookup<string, string> of, ILookup<string, string> other) =>
            string.Join('\n', of.Where(l => other[l.Key].Count() != l.Count()).SelectMany(l => l)) is { Length: > 0 } text ? text : Nothing;
        _found.Add(new Difference(at, Only(left, right), Only(right, left)));
    }

    /// <summary>Whether the lines, but maybe a heading, each name an object by its id: rows of equal names come in the order of ids, which is by chance.</summary>
    private static bool IsTable(string[] lines) => lines.Length > 1 && lines.Skip(1).All(Pairs.BeginsWithId);

    private string[] Sorted(string[] lines, bool ofStock)
    {
        var heading = Pairs.BeginsWithId(lines[0]) ? 0 : 1;
        return [.. lines.Take(heading), .. lines.Skip(heading).Select(l => l.Replace("\\_ ", "", StringComparison.Ordinal)).OrderBy(l => pairs.Mask(l, ofStock), StringComparer.Ordinal)];
    }

    /// <summary>docker sorts tasks by their names, and one without a slot has its node's id in the name.</summary>
    private string[] NamedByNodesLast(string[] lines, bool ofStock) => [.. lines.OrderBy(l => NamedByNode().IsMatch(l) ? pairs.Mask(l, ofStock) : "", StringComparer.Ordinal)];

    private void Json(string at, JsonNode? stock, JsonNode? skepd, bool isWhole = false)
    {
        switch (stock, skepd)
        {
            case (JsonObject left, JsonObject right):
                right = WithKeysOf(left, right);
                foreach (var name in left.Select(p => p.Key).Union(right.Select(p => p.Key)))
                {
                    // One side's null is not the other's nothing: clients in typed languages trip over it.
                    if (left.ContainsKey(name) && right.ContainsKey(name)) Json($"{at}.{name}", left[name], right[name]);
                    else _found.Add(new Difference($"{at}.{name}", left.ContainsKey(name) ? Text(left[name]) : Nothing, right.ContainsKey(name) ? Text(right[name]) : Nothing));
                }
                break;
            case (JsonArray left, JsonArray right) when isWhole && ByName(left) is { } ofStock && ByName(right) is { } ofSkepd:
                Json(at, ofStock, ofSkepd);
                break;
            case (JsonArray left, JsonArray right) when left.Count == right.Count:
                var (a, b) = isWhole || Array.Exists(InOrderOfIds, end => at.EndsWith(end, StringComparison.Ordinal)) ? (Sorted(left, true), Sorted(right, false)) : ([.. left], [.. right]);
                for (var i = 0; i < a.Length; i++) Json($"{at}[{i}]", a[i], b[i]);
                break;
            case (JsonArray left, JsonArray right):
                var (only, others) = (left.ToLookup(e => Mask(e, true), Text), right.ToLookup(e => Mask(e, false), Text));
                string Missing(ILookup<string, string> of, ILookup<string, string> other) =>
                    string.Join('\n', of.SelectMany(l => l.Skip(other[l.Key].Count()))) is { Length: > 0 } text ? text : Nothing;
                _found.Add(new Difference($"{at}[]", Missing(only, others), Missing(others, only)));
                break;
            default:
                if (!IsByNature(at) && !pairs.Match(Text(stock), Text(skepd))) _found.Add(new Difference(at, Text(stock), Text(skepd)));
                break;
        }
    }

    /// <summary>An object's version counts the writes to a log, and VXLAN ids what was allocated before, each in its own way; the others are a process' own.</summary>
    private static readonly string[] ByNature = ["ersion.Index", ".vxlanid_list", ".PID", ".NFd", ".NGoroutines", ".NEventsListener"];

    /// <summary>These lists come in the order of ids, or in none.</summary>
    private static readonly string[] InOrderOfIds = [".Peers", ".RemoteManagers", ".Volumes"];

    private static bool IsByNature(string at) => Array.Exists(ByNature, end => at.EndsWith(end, StringComparison.Ordinal));

    /// <summary>A list of objects comes in the order of ids, which is by chance.</summary>
    private JsonNode?[] Sorted(JsonArray list, bool ofStock) => list.All(e => e is JsonObject)
        ? [.. list.OrderBy(e => Mask(e, ofStock), StringComparer.Ordinal)]
        : [.. list];

    /// <summary>A list of objects with names of their own, as one object: so one that is missing does not hide how the others differ.</summary>
    private static JsonObject? ByName(JsonArray list)
    {
        var names = list.Select(e => ((e as JsonObject)?["Name"] ?? (e as JsonObject)?["Spec"]?["Name"])?.ToString()).ToList();
        return names.Contains(null) || names.Distinct().Count() < names.Count ? null : new JsonObject(names.Zip(list, (n, e) => KeyValuePair.Create(n!, e?.DeepClone())));
    }

    private string Mask(JsonNode? node, bool ofStock) => pairs.Mask(ByChance().Replace(Text(node), ""), ofStock);

    /// <summary>Where ids are the keys (a network's containers): skepd's object with stock's ids for those that correspond.</summary>
    private JsonObject WithKeysOf(JsonObject stock, JsonObject skepd)
    {
        List<KeyValuePair<string, JsonNode?>> Ids(JsonObject of, JsonObject other, bool ofStock) =>
            [.. of.Where(p => !other.ContainsKey(p.Key) && Pairs.BeginsWithId(p.Key)).OrderBy(p => Mask(p.Value, ofStock), StringComparer.Ordinal)];
        var keys = Ids(stock, skepd, true).Zip(Ids(skepd, stock, false)).Where(p => pairs.Match(p.First.Key, p.Second.Key)).ToDictionary(p => p.Second.Key, p => p.First.Key);
        return keys.Count == 0 ? skepd : new JsonObject(skepd.Select(p => KeyValuePair.Create(keys.GetValueOrDefault(p.Key, p.Key), p.Value?.DeepClone())));
    }

    private static string Text(JsonNode? node) => node is JsonValue value && value.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : node?.ToJsonString(Plain) ?? "null";

    private static readonly JsonSerializerOptions Plain = new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    [GeneratedRegex("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----")]
    private static partial Regex Certificate();

    [GeneratedRegex(@"^[\w-]+\.[0-9a-z]{25}( |$)")]
    private static partial Regex NamedByNode();

    [GeneratedRegex(" {2,}")]
    private static partial Regex Gap();

    [GeneratedRegex("\"(Index|PID)\":\\d+")]
    private static partial Regex ByChance();
}
