using System.CommandLine;

namespace Skep.Cli.Release020;

/// <summary>A command under the name that it had in 0.2.0, or in belt. It shares the current command's options and action.</summary>
internal sealed class OldSpelling : Command
{
    /// <summary>Scripts depend on these. Never remove one.</summary>
    public static readonly IReadOnlyList<(string Old, string Current)> All =
    [
        ("active", "machine active"),
        ("adopt", "cluster adopt"),
        ("backup", "cluster backup"),
        ("cluster config", "machine template show"),
        ("cluster ls", "machine template ls"),
        ("cluster new", "machine template create"),
        ("cluster update", "machine template update"),
        ("cp", "service cp"),
        ("create", "machine create"),
        ("docker", "machine docker"),
        ("env", "machine env"),
        ("expel", "node expel"),
        ("init", "machine init"),
        ("ip", "machine ip"),
        ("join", "machine join"),
        ("login", "image login"),
        ("ls", "machine ls"),
        ("name", "cluster name"),
        ("networks", "cluster networks"),
        ("pause", "cluster pause"),
        ("plan", "cluster plan"),
        ("port-forward", "service port-forward"),
        ("rebalance", "cluster rebalance"),
        ("resize", "machine resize"),
        ("restore", "cluster restore"),
        ("resume", "cluster resume"),
        ("return-to-stock", "cluster return-to-stock"),
        ("rm", "machine rm"),
        ("routes", "edge routes"),
        ("scale", "service autoscale"),
        ("start", "machine start"),
        ("stats", "service stats"),
        ("stop", "machine stop"),
        ("use", "machine template use"),
        ("volume down", "volume disable-backups"),
        ("volume empty", "node empty"),
        ("volume up", "volume enable-backups"),
    ];

    private OldSpelling(string name, Command command, string current)
        : base(name, command.Description)
    {
        Current = current;
        Action = command.Action;
        Validators.AddRange(command.Validators);
        foreach (var argument in command.Arguments)
            Add(argument);
        foreach (var option in command.Options)
            Add(option);
        foreach (var subcommand in command.Subcommands)
            Add(new OldSpelling(subcommand.Name, subcommand, $"{current} {subcommand.Name}"));
    }

    /// <summary>The current spelling, such as "skep machine ls".</summary>
    public string Current { get; }

    /// <summary>Adds all old spellings as hidden commands.</summary>
    public static void AddAll(RootCommand root)
    {
        foreach (var (old, current) in All)
        {
            var words = old.Split(' ');
            var command = new OldSpelling(words[^1], Find(root, current.Split(' ')), $"skep {current}") { Hidden = true };
            Find(root, words[..^1]).Add(command);
        }
    }

    private static Command Find(Command root, string[] words) =>
        words.Aggregate(root, (parent, word) => parent.Subcommands.First(command => command.Name == word));
}
