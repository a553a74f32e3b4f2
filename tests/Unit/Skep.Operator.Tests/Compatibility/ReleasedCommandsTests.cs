using System.CommandLine;
using Skep.Daemon;
using Skep.UnitTests.Cli;
using Xunit;

namespace Skep.UnitTests.Compatibility;

/// <summary>Every command, argument and flag of each release still parses as it did. More may be added.</summary>
public sealed class ReleasedCommandsTests
{
    public static TheoryData<string> Releases => ["0.2.0", "0.3.0", "0.4.0"];

    [Theory]
    [MemberData(nameof(Releases))]
    public void The_commands_of_skep_still_parse(string release) => AssertParses(release, "skep", CommandTree.Create());

    [Theory]
    [MemberData(nameof(Releases))]
    public void The_flags_of_skepd_still_parse(string release) => AssertParses(release, "skepd", new CommandLine().Root);

    /// <summary>skepd looks for this word before it parses flags. Installed systemd units use it.</summary>
    [Fact]
    public void The_hidden_command_of_skepd_keeps_its_name() => Assert.Equal("stand-in", StandIn.Command);

    [Fact]
    public void Regrouping_and_additions_are_no_difference()
    {
        var hidden = Remove("rm");
        hidden.Hidden = true;
        hidden.Options.Add(new Option<bool>("--force"));
        Assert.Empty(Differences([new Command("machine") { Remove("rm") }, hidden]));

        var renamed = Remove("destroy");
        renamed.Aliases.Add("rm");
        Assert.Empty(Differences([renamed]));
    }

    [Theory]
    [InlineData("command moved")]
    [InlineData("flag alias removed")]
    [InlineData("flag type changed")]
    [InlineData("argument arity changed")]
    [InlineData("required flag added")]
    public void A_breaking_change_is_a_difference(string change)
    {
        var command = Remove("rm");
        Action apply = change switch
        {
            "command moved" => () => command = new Command("machine") { command },
            "flag alias removed" => () => command.Options[0].Aliases.Clear(),
            "flag type changed" => () => command.Options[0] = new Option<string>("--timeout", "-t"),
            "argument arity changed" => () => command.Arguments[0].Arity = ArgumentArity.ExactlyOne,
            _ => () => command.Options.Add(new Option<string>("--why") { Required = true }),
        };
        apply();
        Assert.NotEmpty(Differences([command]));
    }

    private static void AssertParses(string release, string program, RootCommand root)
    {
        var lines = File.ReadLines(Path.Combine(AppContext.BaseDirectory, $"Compatibility/commands-{release}.txt"))
            .Where(line => line.StartsWith($"{program} ", StringComparison.Ordinal))
            .ToList();
        Assert.NotEmpty(lines);
        var differences = Differences(root, lines);
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static Command Remove(string name) =>
        new(name) { new Argument<string[]>("NAME") { Arity = ArgumentArity.OneOrMore }, new Option<int>("--timeout", "-t") };

    private static List<string> Differences(RootCommand changed) => Differences(changed, CommandSnapshot.Of("tool", [Remove("rm")]));

    private static List<string> Differences(RootCommand root, IEnumerable<string> lines) =>
    [
        .. from line in lines
           let difference = CommandSnapshot.Difference(root, line)
           where difference is not null
           select $"{line}: {difference}",
    ];
}
