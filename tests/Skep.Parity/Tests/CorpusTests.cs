using System.Text.RegularExpressions;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.Parity.Tests;

public sealed partial class CorpusTests
{
    // Of plugins, Kubernetes or the client alone: nothing of the manager's.
    private static readonly string[] NotOurs = ["--help", "--kubeconfig", "--namespace"];

    private static readonly string[] Commands =
    [
        "swarm init", "swarm join", "swarm join-token", "swarm leave", "swarm unlock", "swarm unlock-key", "swarm update", "swarm ca",
        "node demote", "node inspect", "node ls", "node promote", "node ps", "node rm", "node update",
        "service create", "service update", "service ls", "service inspect", "service logs", "service ps", "service rm", "service rollback", "service scale",
        "stack deploy", "stack ls", "stack ps", "stack rm", "stack services",
        "secret create", "secret inspect", "secret ls", "secret rm", "config create", "config inspect", "config ls", "config rm",
        "network create", "network ls", "network inspect", "network rm", "network prune", "network connect", "network disconnect",
        "info", "events", "system df", "system prune",
    ];

    private readonly IReadOnlyList<Scenario> _corpus = Scenario.ReadAll("20");

    [Fact]
    public void Scenarios_have_names_of_their_own() =>
        Assert.DoesNotContain(_corpus.CountBy(s => s.Name), s => s.Value > 1);

    [Fact]
    public async Task Every_flag_of_every_swarm_command_is_used()
    {
        Assert.SkipUnless(File.Exists(Hosts.SystemDockerCli), $"{Hosts.SystemDockerCli} is not installed");
        var missing = new List<string>();
        foreach (var command in Commands)
        {
            var help = await Command.Run(Hosts.SystemDockerCli, [.. command.Split(' '), "--help"], TimeSpan.FromSeconds(10));
            var steps = _corpus.SelectMany(s => s.Steps).Where(s => s.IsDocker && $"{s.Rest} ".StartsWith(command + " ", StringComparison.Ordinal)).Select(s => $"{s.Rest} ").ToList();
            if (steps.Count == 0) missing.Add(command);
            foreach (Match flag in Flag().Matches(help.Out))
            {
                var (letter, name) = (flag.Groups[1].Value, flag.Groups[2].Value);
                if (!NotOurs.Contains(name) && !steps.Exists(s => s.Contains($" {name} ", StringComparison.Ordinal) || s.Contains($" {name}=", StringComparison.Ordinal) || (letter.Length > 0 && s.Contains($" {letter} ", StringComparison.Ordinal))))
                    missing.Add($"{command} {name}");
            }
        }
        Assert.Empty(missing);
    }

    [Fact]
    public void What_is_allowed_is_about_steps_that_exist()
    {
        var steps = _corpus.SelectMany(s => s.Steps).Select(s => s.Text).ToList();
        Assert.All(AllowedDifferences.Read(File.ReadAllText(AllowedDifferences.Path)),
            a => Assert.Contains(steps, s => System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(a.Step, s, ignoreCase: false)));
    }

    [GeneratedRegex(@"^ +(?:(-\w), )?(--[\w-]+)", RegexOptions.Multiline)]
    private static partial Regex Flag();
}
