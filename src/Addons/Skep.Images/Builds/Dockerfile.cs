using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Skep.Images.Builds;

/// <summary>Something that a Dockerfile reads.</summary>
/// <param name="From">An image or a named context; empty for the build context.</param>
/// <param name="Path">A pattern.</param>
internal sealed record DockerfileSource(string From, string Path);

/// <summary>Finds what a build reads. Where that is not certain, it assumes more.</summary>
internal sealed partial class Dockerfile
{
    private const string Everything = ".";

    private readonly List<Stage> _stages = [];
    private readonly HashSet<Stage> _visited = [];
    private readonly List<DockerfileSource> _sources = [];
    private readonly Dictionary<string, string> _variables = [];
    private readonly IReadOnlyCollection<string> _namedContexts;

    /// <param name="target">The stage to build; null for the last one.</param>
    /// <param name="namedContexts">They take the place of stages of the same name.</param>
    public Dockerfile(
        string text, string? target, IReadOnlyDictionary<string, string> arguments, IReadOnlyCollection<string> namedContexts)
    {
        _namedContexts = namedContexts;
        foreach (var instruction in DockerfileLines.Parse(text))
        {
            if (instruction is { Name: "FROM", Words: [var image, ..] words })
                _stages.Add(new(words is [_, _, var name] ? name : "", Expand(image)));
            else if (_stages.Count > 0)
                _stages[^1].Instructions.Add(instruction);
            else if (instruction.Name == "ARG")
                Define(instruction.Words, arguments);
        }
        var isStandard = DockerfileLines.Directive(text, "syntax")?.Contains("docker/dockerfile", StringComparison.Ordinal) ?? true;
        if (isStandard && (target is null ? _stages.LastOrDefault() : FindStage(target)) is { } last)
            Visit(last);
        else
            AssumeEverything();
    }

    public IReadOnlyList<DockerfileSource> Sources => _sources;

    /// <summary>Whether it adds a URL or a Git repository without a checksum.</summary>
    public bool HasRemoteSources { get; private set; }

    private void Define(IEnumerable<string> definitions, IReadOnlyDictionary<string, string> arguments)
    {
        foreach (var parts in definitions.Select(definition => definition.Split('=', 2)))
        {
            if ((arguments.GetValueOrDefault(parts[0]) ?? (parts is [_, var value] ? Expand(value) : null)) is { } known)
                _variables[parts[0]] = known;
        }
    }

    /// <summary>Replaces the global variables that have a value. Others keep their dollar.</summary>
    private string Expand(string word) => Variable().Replace(word.Trim('"', '\''), match =>
        _variables.GetValueOrDefault(match.Groups["name"].Value) is [_, ..] value ? value : match.Value);

    private Stage? FindStage(string name) =>
        _stages.FindLast(stage => stage.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private void AssumeEverything()
    {
        _sources.AddRange(_namedContexts.Append("").Select(context => new DockerfileSource(context, Everything)));
        _stages.ForEach(Visit);
    }

    private void Visit(Stage stage)
    {
        if (!_visited.Add(stage))
            return;
        Read(stage.From, Everything, stage);
        foreach (var instruction in stage.Instructions)
        {
            if (instruction.Name is "COPY" or "ADD")
                VisitCopy(instruction, stage);
            else if (instruction.Name == "RUN")
                VisitMounts(instruction, stage);
            else if (instruction.Name == "ONBUILD")
                Read("", Everything, stage);
        }
    }

    private void VisitCopy(Instruction instruction, Stage stage)
    {
        var from = instruction.Flag("from").LastOrDefault() ?? "";
        foreach (var source in PathsOf(instruction).SkipLast(1).Where(word => !word.StartsWith("<<", StringComparison.Ordinal)))
        {
            var mayBeRemote = instruction.Name == "ADD" && RemoteSource().IsMatch(source);
            HasRemoteSources |= mayBeRemote && !instruction.Flag("checksum").Any();
            if (!mayBeRemote || source.StartsWith('$'))
                Read(from, source, stage);
        }
    }

    private void VisitMounts(Instruction instruction, Stage stage)
    {
        foreach (var fields in instruction.Flag("mount").Select(mount => mount.Split(',').Select(field => field.Split('=', 2))))
        {
            string? Field(params string[] names) =>
                fields.LastOrDefault(field => names.Contains(field[0], StringComparer.OrdinalIgnoreCase))?[^1];

            if (Field("from") is not null || Field("type") is not ("cache" or "tmpfs" or "secret" or "ssh"))
                Read(Field("from") ?? "", Field("source", "src") ?? Everything, stage);
        }
    }

    private void Read(string from, string path, Stage reader)
    {
        var stage = int.TryParse(from, out var index) ? _stages.ElementAtOrDefault(index) : FindStage(from);
        if (from.Contains('$', StringComparison.Ordinal))
        {
            // Such as base-${TARGETARCH}, which may be any stage.
            _stages.ForEach(Visit);
        }
        else if (from.Length > 0 && stage is not null && stage != reader && !_namedContexts.Contains(from))
        {
            Visit(stage);
        }
        else if (from != "scratch")
        {
            _sources.Add(new(from, path.AsSpan().ContainsAny("$\"'\\") ? Everything : path));
        }
    }

    private static IReadOnlyList<string> PathsOf(Instruction instruction)
    {
        if (instruction.Words is not [['[', ..], ..])
            return instruction.Words;
        try
        {
            return [.. JsonNode.Parse(string.Join(' ', instruction.Words))!.AsArray().Select(path => $"{path}")];
        }
        catch (JsonException)
        {
            return instruction.Words;
        }
    }

    [GeneratedRegex(@"\$(?<name>\w+)|\$\{(?<name>\w+)(:?-[^}$]*)?\}")]
    private static partial Regex Variable();

    [GeneratedRegex(@"^[""']?(\w+://|git@|\$)")]
    private static partial Regex RemoteSource();

    /// <param name="from">An image or another stage.</param>
    private sealed class Stage(string name, string from)
    {
        public string Name => name;

        public string From => from;

        public List<Instruction> Instructions { get; } = [];
    }
}
