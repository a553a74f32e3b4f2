using System.CommandLine;
using System.Text.RegularExpressions;
using Skep.Daemon;
using Skep.ManPages;
using Skep.UnitTests.Cli;
using Xunit;

namespace Skep.UnitTests.Architecture;

/// <summary>What the pages name is there: files, headings, scripts, classes, and the commands and options of both programs.</summary>
public sealed partial class DocsTests
{
    private static readonly string Root = SourceTree.Root;

    private static readonly Lazy<string> Source = new(() => string.Join('\n', Files("src", "*.cs").Concat(Files("src", "*.proto")).Concat(Files("tests", "*.cs")).Concat(Directory.EnumerateFiles(Root, "*.props")).Concat(Files("src", "*.props")).Select(File.ReadAllText)));

    private static readonly string[] PageFolders = ["docs", "examples", "lab", "tests"];

    public static TheoryData<string> Pages => [.. AllPages()];

    /// <summary>Without the CLI reference, whose usage lines and examples have placeholders and the user's files.</summary>
    public static TheoryData<string> WrittenPages => [.. AllPages().Where(page => page != CliReference.Page)];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Links_lead_to_files_and_headings(string page)
    {
        var broken =
            from Match link in Link().Matches(Read(page))
            let target = link.Groups["target"].Value
            where !target.Contains("://", StringComparison.Ordinal)
            let parts = target.Split('#')
            let file = parts[0].Length == 0 ? Path.Combine(Root, page) : Path.Combine(Root, Path.GetDirectoryName(page)!, parts[0])
            where !Path.Exists(file) || (parts.Length == 2 && !Headings(file).Contains(parts[1]))
            select target;
        Assert.Empty(broken);
    }

    [Theory]
    [MemberData(nameof(WrittenPages))]
    public void Files_and_scripts_are_there(string page)
    {
        // The source of a mount in a Compose example is the reader's file.
        var missing =
            from code in CodeOf(page)
            from Match name in FileName().Matches(code)
            where !code[(name.Index + name.Length)..].StartsWith(":/", StringComparison.Ordinal)
            let file = name.Value.TrimEnd('.', '/')
            // What a build makes is not there before it.
            where !file.Contains("/bin/", StringComparison.Ordinal) && !Exists(file)
            select file;
        Assert.Empty(missing);
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void Names_of_code_are_in_the_source(string page)
    {
        var unknown =
            from code in CodeOf(page)
            where ClassName().IsMatch(code) && !Regex.IsMatch(Source.Value, $@"\b{code}\b")
            select code;
        Assert.Empty(unknown);
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void Tests_that_are_named_exist(string page)
    {
        var unknown =
            from code in CodeOf(page)
            let name = TestName().Match(code)
            where name.Success && !(Source.Value.Contains($"class {name.Groups["class"].Value}", StringComparison.Ordinal) && Source.Value.Contains($" {name.Groups["test"].Value}(", StringComparison.Ordinal))
            select code;
        Assert.Empty(unknown);
    }

    [Theory]
    [MemberData(nameof(WrittenPages))]
    public void Commands_of_skep_and_their_options_exist(string page) =>
        Assert.Empty(CodeOf(page).SelectMany(code => SkepCall().Matches(code)).Select(call => FlawOf(call.Groups["words"].Value)).OfType<string>());

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Options_of_skepd_exist(string page)
    {
        using var help = new StringWriter();
        await new CommandLine().RunAsync(["--help"], (_, _) => Task.FromResult(0), help, help);
        var unknown =
            from code in CodeOf(page)
            from Match call in SkepdCall().Matches(code)
            from Match option in OptionName().Matches(call.Value)
            where !Regex.IsMatch(help.ToString(), $@"(?<![\w-]){option.Value}(?![\w-])")
            select $"{option.Value} in '{call.Value}'";
        Assert.Empty(unknown);
    }

    [Fact]
    public void The_readme_links_to_the_index_of_the_manual() =>
        Assert.Contains("](docs/README.md)", Read("README.md"), StringComparison.Ordinal);

    [Fact]
    public void The_index_links_to_every_page_of_the_manual()
    {
        var linked = Link().Matches(Read("docs/README.md")).Select(link => "docs/" + link.Groups["target"].Value).ToHashSet();
        var unlinked = AllPages()
            .Where(page => page.StartsWith("docs/", StringComparison.Ordinal) && page != "docs/README.md")
            .Where(page => !linked.Contains(page) && !linked.Contains(Path.GetDirectoryName(page)!));
        Assert.Empty(unlinked);
    }

    [Theory]
    [InlineData("status --json", null)]
    [InlineData("-H unix:///run/skep.sock backup verify FILE", null)]
    [InlineData("lab c1m --managers 3 [--json]", null)]
    [InlineData("run -u root web ls -R", null)]
    [InlineData("run -R web ls", "run has no option '-R'")]
    [InlineData("stauts", "skep has no command 'stauts'")]
    [InlineData("lab c9m", "lab has no command 'c9m'")]
    [InlineData("status --yaml", "status has no option '--yaml'")]
    public void A_command_that_does_not_exist_is_found(string words, string? flaw) => Assert.Equal(flaw, FlawOf(words));

    [Fact]
    public void Every_metric_is_on_its_page()
    {
        var page = Read("docs/reference/metrics.md");
        var inSource = Files("src", "*Metrics.cs").SelectMany(file => MetricName().Matches(File.ReadAllText(file))).Select(match => match.Groups["name"].Value).ToHashSet();
        var onPage = Metric().Matches(page).Select(match => match.Value).ToHashSet();
        Assert.Equal(inSource.Order(StringComparer.Ordinal), onPage.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Alerts_and_dashboards_use_metrics_of_the_page()
    {
        var page = Read("docs/reference/metrics.md");
        var unknown =
            from file in Files("deploy", "*.*")
            from Match metric in UsedMetric().Matches(File.ReadAllText(file))
            where !Regex.IsMatch(page, $@"\b{metric.Groups["name"].Value}\b")
            select $"{metric.Value} in {file}";
        Assert.Empty(unknown);
    }

    /// <summary>What is wrong with the words behind "skep", by the program's own commands.</summary>
    private static string? FlawOf(string words)
    {
        Command command = CommandTree.Create();
        var options = command.Options.ToList();
        var name = "skep";
        var isValue = false;
        foreach (var word in words.Split([' ', '[', ']'], StringSplitOptions.RemoveEmptyEntries))
        {
            if (word.StartsWith('-'))
            {
                // Options of one letter may stand together: -it.
                foreach (var single in word is ['-', not '-', _, ..] ? word[1..].Select(letter => $"-{letter}") : [word])
                {
                    if (options.Find(option => option.Name == single || option.Aliases.Contains(single)) is not { } option)
                        return $"{name} has no option '{single}'";
                    isValue = option.ValueType != typeof(bool);
                }
            }
            else if (isValue)
            {
                isValue = false;
            }
            else if (command.Subcommands.FirstOrDefault(sub => sub.Name == word) is { } sub)
            {
                (command, name) = (sub, word);
                options = [.. options.Where(option => option.Recursive), .. sub.Options];
            }
            else if (command.Arguments.Count == 0)
            {
                return $"{name} has no command '{word}'";
            }
            else if (name is "run" or "exec")
            {
                // What follows the service is the container's command.
                break;
            }
        }
        return null;
    }

    private static IEnumerable<string> AllPages() =>
        Directory.EnumerateFiles(Root, "*.md")
            .Concat(PageFolders.SelectMany(folder => Files(folder, "*.md")))
            .Select(file => Path.GetRelativePath(Root, file))
            .Order(StringComparer.Ordinal);

    private static string Read(string page) => File.ReadAllText(Path.Combine(Root, page));

    /// <summary>What stands in backticks, and the lines of code blocks.</summary>
    private static IEnumerable<string> CodeOf(string page)
    {
        var isBlock = false;
        foreach (var line in Read(page).Split('\n'))
        {
            if (line.StartsWith("```", StringComparison.Ordinal))
                isBlock = !isBlock;
            else if (isBlock || line.StartsWith("    ", StringComparison.Ordinal))
                yield return line;
            else
                foreach (Match span in Backticks().Matches(line))
                    yield return span.Groups["code"].Value;
        }
    }

    private static bool Exists(string file)
    {
        if (!file.Contains('*', StringComparison.Ordinal))
            return Path.Exists(Path.Combine(Root, file));
        var folder = Path.Combine(Root, Path.GetDirectoryName(file)!);
        return Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder, Path.GetFileName(file)).Any();
    }

    /// <summary>As GitHub names them in links.</summary>
    private static HashSet<string> Headings(string file) =>
        [.. File.ReadLines(file).Where(line => line.StartsWith('#')).Select(line => NoAnchor().Replace(line.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-'))];

    private static IEnumerable<string> Files(string folder, string pattern) =>
        Directory.EnumerateFiles(Path.Combine(Root, folder), pattern, SearchOption.AllDirectories).Where(file => !Built().IsMatch(Path.GetRelativePath(Root, file)));

    [GeneratedRegex(@"\]\((?<target>[^)\s]+)\)|<img src=""(?<target>[^""]+)""")]
    private static partial Regex Link();

    [GeneratedRegex("`(?<code>[^`]+)`")]
    private static partial Regex Backticks();

    [GeneratedRegex(@"(?<![\w./-])(\./(?=\w)|(src|tests|docs|bench|lab|scripts|packaging|deploy|\.ci)/)[\w.*/-]+")]
    private static partial Regex FileName();

    [GeneratedRegex("^([A-Z][a-z0-9]+){2,}$")]
    private static partial Regex ClassName();

    /// <summary>Ends where the shell or a remark goes on.</summary>
    [GeneratedRegex(@"(?<![\w./-]|context (create|use) )(artifacts/bin/)?skep (?<words>(?! )((?!  )[^;|&#<>)])+)")]
    private static partial Regex SkepCall();

    [GeneratedRegex(@"(?<![\w./-]|--name )(artifacts/bin/)?skepd (?! )((?!  )[^;|&#<>])+")]
    private static partial Regex SkepdCall();

    [GeneratedRegex(@"(?<![\w-])--?[a-zA-Z][\w-]*")]
    private static partial Regex OptionName();

    [GeneratedRegex("\"(?<name>skep_[a-z0-9_]+)\"")]
    private static partial Regex MetricName();

    [GeneratedRegex(@"skep_[a-z]+(_[a-z0-9_]+|(?=\{))")]
    private static partial Regex Metric();

    /// <summary>Histograms and counters of calls have further names for their parts.</summary>
    [GeneratedRegex(@"\b(?<name>skep_[a-z]+_[a-z0-9_]+?)(_bucket|_count|_sum)?\b")]
    private static partial Regex UsedMetric();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NoAnchor();

    [GeneratedRegex(@"^(?<class>\w+Tests)\.(?<test>\w+)$")]
    private static partial Regex TestName();

    [GeneratedRegex(@"(^|[\\/])(bin|obj)[\\/]")]
    private static partial Regex Built();
}
