using System.CommandLine;
using System.Text.RegularExpressions;
using Skep.Cli;
using Skep.Cli.Help;
using Skep.Cli.Machines;
using Skep.Cli.Release020;
using Xunit;

namespace Skep.UnitTests.Cli;

public sealed partial class HelpTests
{
    private static IEnumerable<string> ReleasedPaths =>
        from line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Compatibility/commands-0.2.0.txt"))
        let columns = line.Split(" | ")
        where columns is [_, "command", _] && columns[0].StartsWith("skep ", StringComparison.Ordinal)
        select columns[0]["skep ".Length..];

    [Fact]
    public void The_overview_is_short_and_begins_with_everyday_commands()
    {
        string[] planned = ["ps", "run", "restart", "down", "releases", "uninstall"];
        var names = SkepCommand.Create().Subcommands.Where(command => !command.Hidden).Select(command => command.Name).ToList();

        Assert.InRange(names.Union(planned).Count(), 1, 30);
        Assert.Equal("deploy", names[0]);
        Assert.Equal(names, Entry().Matches(CommandTree.Help("")).Select(entry => entry.Groups["name"].Value));
    }

    [Fact]
    public void Every_released_command_prints_its_description_and_options()
    {
        Assert.NotEmpty(ReleasedPaths);
        Assert.All(ReleasedPaths, path =>
        {
            using var output = new StringWriter();
            var parsed = CommandTree.Parse($"{path} --help");
            Assert.Equal(0, parsed.Invoke(new InvocationConfiguration { Output = output }));

            var help = OneLine(output.ToString());
            var command = parsed.CommandResult.Command;
            Assert.StartsWith($"Usage: skep {path} ", help, StringComparison.Ordinal);
            Assert.Contains(OneLine(CommandHelp.Summary(command)), help, StringComparison.Ordinal);
            Assert.All(command.Options, option => Assert.Contains(option.Name, help, StringComparison.Ordinal));
            Assert.All(command.Arguments, argument => Assert.Contains(argument.Name, help, StringComparison.Ordinal));
        });
    }

    [Fact]
    public void An_old_spelling_runs_the_current_command_and_names_it_in_its_help() => Assert.All(OldSpelling.All, names =>
    {
        var root = SkepCommand.Create();
        var old = root.Parse(names.Old).CommandResult.Command;

        Assert.True(old.Hidden);
        Assert.Same(root.Parse(names.Current).CommandResult.Command.Action, old.Action);
        Assert.Contains($"alias of 'skep {names.Current}'", CommandTree.Help(names.Old), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("", "machine", "ls")]
    [InlineData("cluster ", "backup", "new")]
    [InlineData("machine template ", "use", "config")]
    [InlineData("ls ", "--json", "--yes")]
    [InlineData("backup ", "verify", "restore")]
    public void Completion_offers_current_commands_and_the_options_of_old_ones(string line, string offered, string absent)
    {
        var words = SkepCommand.Create().Parse(line).GetCompletions(line.Length).Select(item => item.Label).ToList();
        Assert.Contains(offered, words);
        Assert.DoesNotContain(absent, words);
    }

    [Theory]
    [InlineData("docker node ls --help", "docker node ls --help")]
    [InlineData("machine docker --host mg0 ps -H x", "docker --host mg0 ps -H x")]
    [InlineData("docker --help", null)]
    [InlineData("machine docker -h", null)]
    [InlineData("machine ls docker", null)]
    public void Arguments_for_docker_bypass_the_parser(string line, string? passed) =>
        Assert.Equal(passed?.Split(' '), DockerCommand.ArgumentsIn(line.Split(' ')));

    [Theory]
    [InlineData("stauts", "unknown command 'stauts'. Did you mean 'skep status'?", "skep")]
    [InlineData("machine frobnicate", "unknown command 'frobnicate'", "skep machine")]
    [InlineData("status --jsno", "unknown option '--jsno'. Did you mean '--json'?", "skep status")]
    [InlineData("rollback shop blog", "unexpected argument 'blog'", "skep rollback")]
    [InlineData("secret ls", "unknown command 'secret'. Use 'docker secret'", "skep")]
    [InlineData("node ls", "unknown command 'ls'. Use 'docker node ls'", "skep node")]
    [InlineData("machine rm node3 --dry-rn", "unknown option '--dry-rn'. Did you mean '--dry-run'?", "skep machine rm")]
    [InlineData("up --dryrun root@m1", "unknown option '--dryrun'. Did you mean '--dry-run'?", "skep up")]
    [InlineData("logs --tail x web", "invalid value 'x' for --tail", "skep logs")]
    [InlineData("cluster rebalance --auto maybe", "invalid value 'maybe' for --auto: use one of off, on", "skep cluster rebalance")]
    [InlineData("upgrade engines", "missing option --to", "skep upgrade engines")]
    [InlineData("run", "missing argument SERVICE", "skep run")]
    [InlineData("deploy --timeout soon", "invalid duration 'soon' for --timeout: use a value such as 90s, 5m or 1h30m", "skep deploy")]
    public void A_usage_error_is_one_line_and_points_to_the_help(string words, string message, string call)
    {
        using var errors = new StringWriter();
        Assert.True(UsageError.Report(CommandTree.Parse(words), errors));
        Assert.Equal($"skep: {message}\nRun '{call} --help' for usage.\n", errors.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("machine")]
    [InlineData("rollback --help")]
    [InlineData("machine rm --al --help")]
    public void A_request_for_help_is_no_usage_error(string words) =>
        Assert.False(UsageError.Report(CommandTree.Parse(words), TextWriter.Null));

    [Theory]
    [InlineData("exec web ls --color")]
    [InlineData("service cp - web:/tmp")]
    [InlineData("cluster backup -- --odd-name")]
    public void Arguments_may_begin_with_a_dash_where_that_is_meant(string words) =>
        Assert.False(UsageError.Report(CommandTree.Parse(words), TextWriter.Null));

    [Fact]
    public void Help_uses_standard_terms() => Assert.Empty(
        from entry in CommandTree.Visible()
        where !entry.Path.StartsWith("lab", StringComparison.Ordinal)
        from Match word in Jargon().Matches(OneLine(CommandTree.Help(entry.Path)))
        select $"{entry.Path}: {word.Value}");

    [Fact]
    public void Errors_lose_the_grpc_prefix() => Assert.Equal(
        "web: name conflicts",
        Skep.Client.CommandException.WithoutRpcPrefix("web: rpc error: code = AlreadyExists desc = name conflicts"));

    [GeneratedRegex(@"\b(leads? to|processors?|errands?|figures|patience|image store|the authority|troubles)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Jargon();

    private static string OneLine(string text) => string.Join(' ', text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));

    [GeneratedRegex("^  (?<name>[a-z-]+)  +[A-Z]", RegexOptions.Multiline)]
    private static partial Regex Entry();
}
