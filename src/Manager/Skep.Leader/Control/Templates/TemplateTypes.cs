using System.Collections.Frozen;

namespace Skep.Leader.Control.Templates;

/// <summary>What templates can use: the fields of SwarmKit's template package, its function <c>join</c>, and Go's own functions, with their Go types.</summary>
internal static class TemplateTypes
{
    public const string Context = "*template.Context";
    public const string Text = "string";
    public const string Labels = "map[string]string";

    private const int Many = int.MaxValue;
    private const string Service = "struct { ID string; Name string; Labels map[string]string }";
    private const string Node = "struct { ID string; Hostname string; Platform template.Platform }";
    private const string Platform = "template.Platform";
    private const string Task = "struct { ID string; Name string; Slot string }";

    private static readonly FrozenDictionary<(string Type, string Field), string> Fields = new Dictionary<(string, string), string>
    {
        [(Context, "Service")] = Service,
        [(Context, "Node")] = Node,
        [(Context, "Task")] = Task,
        [(Service, "ID")] = Text,
        [(Service, "Name")] = Text,
        [(Service, "Labels")] = Labels,
        [(Node, "ID")] = Text,
        [(Node, "Hostname")] = Text,
        [(Node, "Platform")] = Platform,
        [(Platform, "Architecture")] = Text,
        [(Platform, "OS")] = Text,
        [(Task, "ID")] = Text,
        [(Task, "Name")] = Text,
        [(Task, "Slot")] = Text,
    }.ToFrozenDictionary();

    public static readonly FrozenDictionary<string, Function> Functions = new Dictionary<string, Function>
    {
        ["and"] = new(1, Many),
        ["call"] = new(1, Many, Mistake: given => $"non-function of type {given[0]}"),
        ["eq"] = new(1, Many, "bool", Mistake: given => given.Count == 1 ? "missing argument for comparison" : MistakeInEquality(given)),
        ["ge"] = new(2, 2, "bool", Mistake: MistakeInOrder),
        ["gt"] = new(2, 2, "bool", Mistake: MistakeInOrder),
        ["html"] = new(0, Many, Text),
        ["index"] = new(1, Many, Mistake: MistakeInIndex),
        ["join"] = new(1, Many, Text, Texts: Many),
        ["js"] = new(0, Many, Text),
        ["le"] = new(2, 2, "bool", Mistake: MistakeInOrder),
        ["len"] = new(1, 1, "int", Mistake: given => given[0] is Text or Labels ? null : $"len of type {given[0]}"),
        ["lt"] = new(2, 2, "bool", Mistake: MistakeInOrder),
        ["ne"] = new(2, 2, "bool", Mistake: MistakeInEquality),
        ["not"] = new(1, 1, "bool"),
        ["or"] = new(1, Many),
        ["print"] = new(0, Many, Text),
        ["printf"] = new(1, Many, Text, Texts: 1),
        ["println"] = new(0, Many, Text),
        ["slice"] = new(1, Many, Text, Mistake: given => given[0] is Text ? null : $"can't slice item of type {given[0]}"),
        ["urlquery"] = new(0, Many, Text),
    }.ToFrozenDictionary();

    /// <summary>The type of a field; null when there is no such field.</summary>
    public static string? OfField(string type, string field) => Fields.GetValueOrDefault((type, field));

    private static string? MistakeInComparison(IReadOnlyList<string> given) =>
        given.All(IsBasic) && given.Distinct().Skip(1).Any() ? "incompatible types for comparison" : null;

    private static string? MistakeInEquality(IReadOnlyList<string> given) =>
        MistakeInComparison(given) is { } mistake ? $"{mistake}: {given[0]} and {given.First(type => type != given[0])}" : null;

    private static string? MistakeInOrder(IReadOnlyList<string> given) => MistakeInComparison(given) ?? (given[0] == "bool" ? "invalid type for comparison" : null);

    private static string? MistakeInIndex(IReadOnlyList<string> given) => given switch
    {
        [_] or [Text, "int", ..] or [Labels, Text] => null,
        [Labels, not Text, ..] => $"value has type {given[1]}; should be string",
        [Text, ..] => $"cannot index slice/array with type {given[1]}",
        [Labels, ..] => $"cannot index slice/array with type {given[2]}",
        _ => $"can't index item of type {given[0]}",
    };

    private static bool IsBasic(string type) => type is Text or "int" or "float64" or "bool";

    /// <param name="Least">The fewest arguments.</param>
    /// <param name="Most">The most arguments.</param>
    /// <param name="Returns">The type of the result; null when it depends on the values.</param>
    /// <param name="Texts">How many arguments must be strings, from the first.</param>
    /// <param name="Mistake">Says why arguments of these types are refused; null when they are accepted.</param>
    public sealed record Function(int Least, int Most, string? Returns = null, int Texts = 0, Func<IReadOnlyList<string>, string?>? Mistake = null);
}
