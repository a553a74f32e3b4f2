using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Skep.Capacity;
using Skep.Cli;
using Skep.Lab.Experiments;
using Spectre.Console;

namespace Skep.Lab.Sites;

/// <summary><c>skep lab sites</c>: measures manager topologies over distant sites, beside the planner's predictions.</summary>
internal sealed partial class SitesCommand
{
    private const int MaxManagers = 9;

    private static readonly (int Managers, int Sites)[] s_usual = [(3, 1), (3, 3), (5, 3), (5, 4), (6, 4)];

    private readonly Option<string?> _sites = SiteOptions.Sites("the planner's four example sites");
    private readonly Option<double> _loss = SiteOptions.Loss();
    private readonly Option<string?> _topologies = new("--topology")
    {
        Description = "MANAGERS(SITES), or a comma-separated list (default: 3(1),3(3),5(3),5(4),6(4), as far as there are sites)",
    };
    private readonly Option<int> _nodes = new("--nodes") { Description = "Number of simulated engines", DefaultValueFactory = _ => 120 };
    private readonly Option<double> _outage = NumberOptions.Seconds("--outage", "Keep each site cut off this long; 2m shows its evacuation", 20);
    private readonly Option<string> _peer = ExperimentCommand.PeerOption();
    private readonly Option<double> _timeLimit = NumberOptions.Seconds("--time-limit", "Time limit of each topology, besides the outages", 600);
    private readonly Option<int> _seed = new("--seed") { Description = "Random seed", DefaultValueFactory = _ => 1 };
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Option<bool> _keep = new("--keep") { Description = "Keep the directory with the last topology's logs and data" };

    public Command Create()
    {
        var command = new Command("sites", """
            Run managers in distant sites, cut off each site, and compare write latency and recovery time with the planner's.
            The exit code is 0 if the quorum held as predicted, no write was lost, and no task in another site was stopped.

            Examples:
              skep lab sites
              skep lab sites --topology '3(3)' --sites fra-ams=8,fra-nyc=84,ams-nyc=80 --loss 1 --outage 2m
            """)
        {
            _topologies, _sites, _loss, _outage, _nodes, _peer, _timeLimit, _seed, _json, _keep,
        };
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(() => RunAsync(arguments, cancellation)));
        return command;
    }

    /// <exception cref="CommandException">An option is invalid.</exception>
    public List<ExperimentPlan> Read(ParseResult arguments)
    {
        var map = SitesSpec.Parse(arguments.GetValue(_sites) ?? SiteMap.ExampleSpec);
        var sizes = arguments.GetValue(_topologies)?.Split(',').Select(text => ParseTopology(text, map)) ?? s_usual.Where(size => size.Sites <= map.Count);
        var nodes = NumberOptions.Within(_nodes.Name, arguments.GetValue(_nodes), map.Count, 5000);
        var disk = MeasuredCosts.Load().Costs.Disk;
        return
        [
            .. sizes.Select(size => new ExperimentPlan
            {
                Name = "sites",
                Nodes = nodes,
                Tasks = 2 * nodes,
                Managers = size.Managers,
                Sites = new(map, TopologyChoice.BestPlacement(map, size.Managers, size.Sites, disk), SiteOptions.ReadLoss(arguments, _loss)),
                Peer = ExperimentCommand.ParsePeer(arguments.GetValue(_peer)),
                TimeLimit = TimeSpan.FromSeconds(NumberOptions.Within(_timeLimit.Name, arguments.GetValue(_timeLimit), 1, 86_400)),
                Seed = arguments.GetValue(_seed),
            }),
        ];
    }

    private static (int Managers, int Sites) ParseTopology(string text, SiteMap map)
    {
        var match = TopologyName().Match(text.Trim());
        var (managers, sites) = match.Success ? (match.Groups[1].Value[0] - '0', match.Groups[2].Value[0] - '0') : (0, 0);
        return sites >= 1 && sites <= Math.Min(managers, map.Count) ? (managers, sites) : throw new CommandException(
            $"invalid --topology '{text}': use one such as 5(3), for up to {MaxManagers} managers in up to {map.Count} sites");
    }

    private static void Print(List<SiteFigures> rows)
    {
        static string Text(double? value, string format) => value?.ToString(format, CultureInfo.InvariantCulture) ?? "-";
        var table = new Table { Border = TableBorder.Simple };
        table.AddColumns("topology", "lost site", "leader", "write ms", "predicted", "recovery s", "predicted", "evacuated s", "displaced");
        foreach (var row in rows)
        {
            table.AddRow(row.LostSite is null ? $"{row.Topology}: {row.Placement}" : "", row.LostSite ?? "none", row.LeaderSite ?? "no quorum",
                Text(row.WriteMs, "0.0"), Text(row.PredictedWriteMs, "0.0"), Text(row.RecoveryS, "0.00"), Text(row.PredictedRecoveryS, "0.00"),
                Text(row.EvacuatedS, "0"), Text(row.TasksDisplaced, "0"));
        }
        if (!AnsiConsole.Profile.Out.IsTerminal)
            AnsiConsole.Profile.Width = 140;
        AnsiConsole.Write(table);
    }

    [GeneratedRegex(@"^([1-9])\(([1-9])\)$")]
    private static partial Regex TopologyName();

    private async Task RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var (plans, isJson) = (Read(arguments), arguments.GetValue(_json));
        var outage = TimeSpan.FromSeconds(NumberOptions.Within(_outage.Name, arguments.GetValue(_outage), 0, 3600));
        var clock = Stopwatch.StartNew();
        var narrator = new Narrator(isJson ? Console.Error : Console.Out, () => clock.Elapsed.TotalSeconds);
        var rows = new List<SiteFigures>();
        OpenFiles.Allow(plans[0].FilesNeeded);
        narrator.Head($"sites: {string.Join(", ", plans.Select(plan => plan.Sites!.Managers.Name))}; files in {ExperimentHost.OwnFolder}");
        foreach (var plan in plans)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            limit.CancelAfter(plan.TimeLimit + (outage * plan.Sites!.Managers.UsedSites.Count));
            await using var host = await ExperimentHost.CreateAsync(plan, arguments.GetValue(_keep));
            using var trial = new TopologyTrial(plan, host, outage, narrator);
            try
            {
                rows.AddRange(await trial.RunAsync(limit.Token));
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw new CommandException($"{plan.Sites.Managers.Name} reached the time limit. Raise --time-limit, or use --keep and read the logs");
            }
        }
        if (isJson)
            Console.WriteLine(JsonSerializer.Serialize(rows, SiteFiguresJson.Default.ListSiteFigures));
        else
            Print(rows);
        if (rows.Find(row => !row.IsGood) is { } bad)
        {
            throw new CommandException($"{bad.Topology} without {bad.LostSite}: {(bad.LeaderSite is null ? "no quorum" : "a quorum")}, "
                + $"{bad.WritesLost} writes lost, {bad.TasksDisplaced} tasks displaced");
        }
    }
}
