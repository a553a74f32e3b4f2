using System.CommandLine;
using Skep.Cli;
using Skep.Operations.Provisioning;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>--dry-run, --yes, --json and durations are the same in the whole command tree.</summary>
public sealed class CommonOptionsTests
{
    private static readonly IReadOnlyList<(string Path, Command Command)> Commands = CommandTree.Visible();

    private static readonly Dictionary<string, string> WithoutJson = new()
    {
        ["logs"] = "prints the containers' own output",
        ["top"] = "interactive; skep status has the data",
        ["dashboard"] = "serves a web page",
        ["machine ip"] = "prints one word, for $(...)",
        ["machine active"] = "prints one word; machine template ls has it as JSON",
        ["machine env"] = "prints shell code",
        ["monitor print"] = "prints Prometheus' YAML",
        ["edge certificate root"] = "prints PEM",
    };

    [Fact]
    public void Shared_flags_have_one_definition() =>
        Assert.All(new[] { CommonOptions.DryRun(), CommonOptions.Yes(), CommonOptions.Json() }, shared =>
            Assert.Empty(
                from entry in Commands
                from option in entry.Command.Options
                where option.Name == shared.Name
                where option.Description != shared.Description || shared.Aliases.Except(option.Aliases).Any()
                select entry.Path));

    [Fact]
    public void A_command_that_asks_or_destroys_has_a_dry_run() => Assert.Empty(
        from entry in Commands
        where Has(entry.Command, "--yes") || entry.Command.Name is "rm" or "down" or "stop" or "revoke" or "expel"
        where !Has(entry.Command, "--dry-run")
        select entry.Path);

    [Fact]
    public void A_command_with_a_dry_run_has_json() => Assert.Empty(
        from entry in Commands
        where Has(entry.Command, "--dry-run") && !Has(entry.Command, "--json")
        select entry.Path);

    [Fact]
    public void A_command_that_lists_or_reports_has_json()
    {
        string[] verbs = ["List ", "Show ", "Print ", "Explain ", "Check ", "Estimate "];
        Assert.Empty(
            from entry in Commands
            where entry.Command.Action is not null
            where entry.Command.Name == "ls" || verbs.Any(verb => entry.Command.Description!.StartsWith(verb, StringComparison.Ordinal))
            where !Has(entry.Command, "--json") && !WithoutJson.ContainsKey(entry.Path)
            select entry.Path);
    }

    [Theory]
    [InlineData("90s", 90)]
    [InlineData("5m", 300)]
    [InlineData("1h30m", 5400)]
    [InlineData("45", 45)]
    [InlineData("0", 0)]
    [InlineData("500ms", 1)]
    public void A_duration_in_seconds_takes_units(string text, int seconds) => Assert.All(Durations<int>(), entry =>
        Assert.Equal(seconds, CommandTree.Parse($"{entry.Path} {entry.Name} {text}").GetValue<int>(entry.Name)));

    [Theory]
    [InlineData("soon")]
    [InlineData("5x")]
    [InlineData("-5")]
    [InlineData("NaN")]
    public void An_invalid_duration_is_a_usage_error(string text) => Assert.All(Durations<int>(), entry => Assert.Contains(
        CommandTree.Parse($"{entry.Path} {entry.Name} {text}").Errors,
        error => error.Message.StartsWith($"invalid duration '{text}' for {entry.Name}", StringComparison.Ordinal)));

    [Theory]
    [InlineData("30", 30)]
    [InlineData("30d", 30)]
    [InlineData("48h", 2)]
    public void Days_take_units(string text, int days) =>
        Assert.Equal(days, SkepCommand.Create().Parse(["access", "grant", "alice", "--days", text]).GetValue<int>("--days"));

    [Theory]
    [InlineData("5m")]
    [InlineData("soon")]
    public void Days_must_be_whole(string text) => Assert.StartsWith(
        $"invalid duration '{text}' for --days",
        Assert.Single(SkepCommand.Create().Parse(["access", "grant", "alice", "--days", text]).Errors).Message,
        StringComparison.Ordinal);

    [Fact]
    public void The_lab_takes_fractions_of_seconds() => Assert.All(Durations<double>(), entry =>
        Assert.Equal(1.5, CommandTree.Parse($"{entry.Path} {entry.Name} 1500ms").GetValue<double>(entry.Name)));

    [Fact]
    public void Every_timeout_and_interval_is_a_duration() => Assert.Empty(
        from entry in Commands
        from option in entry.Command.Options
        where option.Name is "--timeout" or "--every" or "--dns-wait" or "--time-limit" or "--duration" or "--idle"
        where option.HelpName != CommonOptions.DurationValue
        select $"{entry.Path} {option.Name}");

    [Fact]
    public void A_restore_point_is_a_time_or_an_age()
    {
        static DateTime Before(string text) => CommandTree.Parse($"volume restore data --before {text}").GetValue<DateTime?>("--before")!.Value;

        Assert.Equal(new DateTime(2026, 12, 24, 3, 1, 0, DateTimeKind.Utc).AddTicks(-1), Before("2026-12-24T03:00"));
        Assert.Equal(DateTime.UtcNow.AddMinutes(-90), Before("1h30m"), TimeSpan.FromMinutes(10));
    }

    [Theory]
    [InlineData("deploy")]
    [InlineData("rebalance")]
    public void Plan_is_an_alias_of_dry_run(string command) =>
        Assert.True(CommandTree.Parse($"{command} --plan").GetValue<bool>("--dry-run"));

    [Theory]
    [InlineData("--dry-run", false)]
    [InlineData("--dry-run --yes", false)]
    [InlineData("-y", true)]
    public void A_dry_run_wins_over_yes(string flags, bool proceeds)
    {
        var arguments = CommandTree.Parse($"down {flags}");
        Assert.Equal(proceeds, arguments.Context().Proceed(arguments.IsDryRun()));
    }

    [Fact]
    public void A_dry_run_of_a_machine_command_writes_no_cluster_file()
    {
        var folder = Directory.CreateTempSubdirectory("skep-dry-run-");
        try
        {
            var home = new ClusterHome(folder.FullName);
            home.Save("demo", "local", Skep.Machines.MachineTemplate.Empty);
            var driver = Skep.Machines.MachineDrivers.Open("local", Skep.Machines.MachineTemplate.Empty);
            using var fleet = new Fleet(home.FileOf("demo"), "demo", driver) { IsDryRun = true };

            Assert.NotNull(fleet.Spec().MachineTag);
            Assert.False(File.Exists(fleet.File));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static bool Has(Command command, string name) => command.Options.Any(option => option.Name == name);

    private static IEnumerable<(string Path, string Name)> Durations<T>() =>
        from entry in Commands
        from option in entry.Command.Options.OfType<Option<T>>()
        where option.HelpName == CommonOptions.DurationValue
        select (entry.Path, option.Name);
}
