using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Docker.Json;
using Skep.Hosts;

namespace Skep.Cli;

/// <summary>skep adopt lets skepd take the place of a stock manager, and skep return-to-stock leads back. skepd does the work.</summary>
internal static class ExchangeCommands
{
    public static Command Adopt(Option<string?> host) => Create(host, Direction.Adopt, "adopt", $"""
        Migrate a running swarm from stock managers to skepd. Run it on the manager's host, with skepd installed. The
        cluster keeps its ID, tokens and objects, and no application or engine restarts. It has no manager for a few
        seconds. If a step fails, the stock manager stays. The unlock key of a locked swarm is read from
        {UnlockKeyInput.Variable}, stdin or a prompt. Schedules, autoscaling, rebalancing and GitOps that start are
        listed, and confirmed in a terminal.

        Examples:
          skep cluster adopt --dry-run
          skep cluster adopt
          skep cluster adopt --rehearse /tmp/swarm      on a copy of a manager's /var/lib/docker/swarm, on any machine
          skep cluster adopt --all root@m[1:3]          a swarm of three managers, from your own machine by ssh
        """);

    public static Command Return(Option<string?> host) => Create(host, Direction.Return, "return-to-stock", """
        Migrate the cluster back to stock managers. All changes since the migration are kept, and no container stops.
        The cluster has no manager for a few seconds. If a step fails, skepd stays. Schedules, autoscaling, rebalancing
        and GitOps that end are listed, and confirmed in a terminal.

        Examples:
          skep cluster return-to-stock --dry-run
          skep cluster return-to-stock
          skep cluster return-to-stock --all root@m[1:3]
        """);

    private static Command Create(Option<string?> host, Direction direction, string name, string description)
    {
        var trial = CommonOptions.DryRun();
        var json = CommonOptions.Json();
        var yes = CommonOptions.Yes();
        var hosts = new Argument<string[]>("HOST")
        {
            Description = "With --all: USER@HOST of each manager, or a range such as root@m[1:3]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var all = new Option<bool>("--all")
        {
            Description = "Migrate all managers over ssh, and install skepd where it is missing",
        };
        var packages = new Option<string?>("--packages")
        {
            Description = "With --all: unpacked release archive, or the output of ./package (default: next to skep, or "
                + "/var/cache/skep/packages)",
            HelpName = "dir",
        };
        var connections = new SshOptions("-i");
        var copy = new Option<string?>("--rehearse")
        {
            Description = "Rehearse on this copy of a manager's swarm directory, with simulated engines",
            HelpName = "dir",
        };
        var command = new Command(name, description) { hosts, all, trial, yes, json, packages };
        connections.AddTo(command);
        if (direction == Direction.Adopt)
            command.Add(copy);
        return command.Does(async (arguments, cancellation) =>
        {
            if (direction == Direction.Adopt && arguments.GetValue(copy) is { } folder)
            {
                string[] options = arguments.GetValue(json) ? [json.Name] : [];
                throw LabProgram.Exec([LabProgram.Command, LabProgram.Rehearse, .. options, Path.GetFullPath(folder)]);
            }
            var targets = arguments.GetValue(hosts)!.SelectMany(HostPattern.Expand).ToList();
            if (arguments.GetValue(all) != targets.Count > 0)
                throw new CommandException("--all needs the hosts of all managers, and hosts can only be given with --all");
            var (isTrial, asJson) = (arguments.GetValue(trial), arguments.GetValue(json));
            // Scripts are not asked: they have never needed --yes here.
            var asks = !arguments.GetValue(yes) && !asJson && !Console.IsInputRedirected;
            void Confirm(Types.ExchangeReport plan)
            {
                if (asks && plan.Automation.Count > 0)
                    Agreement.Ask();
            }

            if (targets.Count > 0)
            {
                using var ssh = connections.Connect(arguments);
                var exchange = new ClusterExchange(targets, ssh, PackageFolder.Find(arguments.GetValue(packages)),
                    AskUnlockKey, Confirm, CommonOptions.TextOutput(asJson).WriteLine);
                await (direction.IsAdoption ? exchange.AdoptAsync(isTrial, cancellation) : exchange.ReturnAsync(isTrial, cancellation));
                if (asJson)
                    Console.WriteLine(ToJson(targets, exchange, isTrial).ToJsonString());
                return;
            }
            using var api = DockerApi.Connect(arguments.GetValue(host));
            if (await api.FindSkepdAsync(cancellation) is null)
                throw new CommandException(
                    "this socket belongs to the engine, not to skepd. Install skepd on this host, or pass its socket "
                    + "with -H");
            var takenAt = SocketTakenAt(arguments.GetValue(host), direction);
            await RunAsync(api, direction, takenAt, isTrial, asJson, Confirm, cancellation);
        });
    }

    /// <summary>For a remote manager the time is unknown, and every container with the socket is listed.</summary>
    private static long? SocketTakenAt(string? host, Direction direction) =>
        DockerEndpoint.Find(host).Address.StartsWith("unix://", StringComparison.Ordinal) ? SocketHolders.TakenAtHere()
        : direction.IsAdoption ? long.MaxValue
        : 0;

    private static JsonObject ToJson(IEnumerable<SshTarget> managers, ClusterExchange exchange, bool isTrial)
    {
        var report = ToJson(new() { Automation = [.. exchange.Automation], SocketHolders = [.. exchange.Holders] });
        return new()
        {
            ["managers"] = new JsonArray([.. managers.Select(manager => (JsonNode)manager.ToString())]),
            ["migrated"] = !isTrial,
            ["automation"] = report["Automation"]!.DeepClone(),
            ["socketHolders"] = report["SocketHolders"]!.DeepClone(),
        };
    }

    private static JsonNode ToJson(Types.ExchangeReport report) =>
        JsonSerializer.SerializeToNode(report, GoJson.TypeOf<Types.ExchangeReport>())!;

    private static async Task RunAsync(DockerApi api, Direction direction, long? takenAt, bool isTrial,
        bool asJson, Action<Types.ExchangeReport> confirm, CancellationToken cancellation)
    {
        var skepd = new ExchangedManager(api, direction.Path, AskUnlockKey);
        var plan = await skepd.LookAsync(cancellation);
        if (!asJson)
            Print(plan, direction);
        var obstacles = ObstaclesOf(plan, direction).ToList();
        if (!isTrial && obstacles.Count > 0)
            throw new CommandException($"nothing was changed. {string.Join(' ', obstacles)}");
        // An obstacle may be that there is no engine to ask.
        var holders = plan.Obstacles.Count > 0 ? [] : await SocketHolders.FindAsync(api, takenAt, direction.IsAdoption, cancellation);
        var result = plan;
        if (!isTrial)
        {
            confirm(plan);
            result = await skepd.ExchangeAsync(cancellation);
            if (direction.IsAdoption)
                await SocketHolders.RestartOwnAsync(api, holders, cancellation);
        }
        if (asJson)
        {
            Console.WriteLine(ToJson(result with { SocketHolders = holders }).ToJsonString());
            return;
        }
        if (!isTrial)
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"""
                Done. {direction.NewManager} manages the cluster, which had no manager for {result.AwaySeconds:0.0} s.
                The previous manager's files are kept on that host in {result.Backup}
                """));
        foreach (var holder in holders)
            Console.WriteLine(ExchangeNotes.Of(holder, direction.IsAdoption));
    }

    private static string AskUnlockKey() => Wire.UnlockKey.Format(UnlockKeyInput.Ask().Span);

    private static IEnumerable<string> ObstaclesOf(Types.ExchangeReport plan, Direction direction) => plan.OtherManagers.Count == 0 ? plan.Obstacles
        : plan.Obstacles.Append(
            $"The cluster has other managers: {string.Join(", ", plan.OtherManagers)}. Migrate them together: skep "
            + $"cluster {direction.Command} --all USER@HOST ...");

    private static void Print(Types.ExchangeReport plan, Direction direction)
    {
        Console.WriteLine($"cluster {plan.ClusterID}, managed by {direction.OldManager} at {plan.ManagerAddr}");
        Console.WriteLine(Amounts.OfCluster(plan.Services, plan.Tasks, plan.Nodes, plan.Secrets, plan.Configs, plan.Networks));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{direction.NewManager} takes over at the same address. The cluster has no manager for about "
            + $"{plan.ExpectedSeconds:0} s. Containers keep running."));
        foreach (var line in ExchangeNotes.Of(plan, direction.IsAdoption))
            Console.WriteLine(line);
        foreach (var text in ObstaclesOf(plan, direction))
            Console.WriteLine($"to do first: {text}");
    }

    /// <param name="Path">The request to skepd.</param>
    private sealed record Direction(string Command, string Path, string OldManager, string NewManager)
    {
        public static readonly Direction Adopt = new("adopt", "/skep/adopt", "the engine", "skepd");
        public static readonly Direction Return = new("return-to-stock", "/skep/return", "skepd", "the engine");

        public bool IsAdoption => this == Adopt;
    }
}
