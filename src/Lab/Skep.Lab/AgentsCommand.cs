using System.CommandLine;
using System.Net;
using Skep.Capacity;
using Skep.Cli;
using Skep.Engines.Simulated;

namespace Skep.Lab;

/// <summary><c>skep lab agents</c>: thousands of simulated engines in one process, which join any SwarmKit manager over its real protocol.</summary>
internal static class AgentsCommand
{
    /// <summary>SwarmKit itself never put more statuses in one call, so a larger number would measure nothing real.</summary>
    private const int BatchedStatuses = 1024;

    private const double MaxSlowness = 10_000;
    private const double MaxSeconds = 1e6;

    private static readonly Option<string> Manager = new("--manager")
    {
        Description = "HOST[:PORT] of a manager (default port: 2377), or a comma-separated list",
        Required = true,
    };
    private static readonly Option<string> Token = new("--token") { Description = "The worker token: docker swarm join-token -q worker", Required = true };
    private static readonly Option<int> Count = new("--count") { Description = "Number of engines", Required = true };
    private static readonly Option<string?> Report = new("--report")
    {
        Description = "Write a JSON report to this file every 3 s",
    };
    private static readonly Option<bool> Json = CommonOptions.Json();
    private static readonly Option<int> Seed = new("--seed") { Description = "Random seed", DefaultValueFactory = _ => 1 };
    private static readonly Option<string> StartLatency = new("--start-latency") { Description = "How long a container takes to start: SECONDS or MIN-MAX", DefaultValueFactory = _ => "0.2-0.5" };
    private static readonly Option<double> FailRate = new("--fail-rate")
    {
        Description = "Fraction of container starts that fail, 0 to 1",
    };
    private static readonly Option<double> Deaths = new("--deaths")
    {
        Description = "Average number of nodes per minute that lose power",
    };
    private static readonly Option<string?> ReturnAfter = new("--return-after")
    {
        Description = "How long such a node stays down: SECONDS or MIN-MAX (default: forever)",
    };
    private static readonly Option<double> ReturnEmpty = new("--return-empty")
    {
        Description = "Fraction of returning nodes that have lost their containers, 0 to 1",
    };
    private static readonly Option<string?> Slow = new("--slow")
    {
        Description = "FRACTION:FACTOR: on this fraction of the nodes, containers take FACTOR times longer to start",
    };
    private static readonly Option<double> Stuck = new("--stuck")
    {
        Description = "Fraction of nodes that send heartbeats but whose tasks stay in PREPARING, 0 to 1",
    };
    private static readonly Option<double?> Duration = NumberOptions.OptionalDuration("--duration", "Stop after this time (default: on Ctrl-C or SIGTERM)");
    private static readonly Option<string> Prefix = new("--prefix") { Description = "Hostnames are PREFIX and a number", DefaultValueFactory = _ => "agent-" };
    private static readonly Option<string?> SiteAddresses = new("--site-addresses")
    {
        Description = "NAME=IP,...: engines get the engine label site=NAME in turn, and connect from that local address",
    };
    private static readonly Option<int> JoinParallel = new("--join-parallel")
    {
        Description = "Maximum number of engines that join at once",
        DefaultValueFactory = _ => 64,
    };
    private static readonly Option<bool> BatchStatuses = new("--batch-statuses") { Description = $"Up to {BatchedStatuses} task statuses in a call; stock engines send one" };
    private static readonly Option<double> StatusInterval = NumberOptions.Seconds("--status-interval", "Interval between progress lines; 0 for none", 5);

    public static Command Create()
    {
        var command = new Command("agents", """
            Run thousands of simulated engines in one process. They join Skep's or stock managers and behave like stock engines, but
            their containers run nothing. The exit code is 0 if all have joined.

            Examples:
              skep lab agents --manager 192.0.2.10:2377 --token "$(docker swarm join-token -q worker)" --count 1000 --report agents.json
              skep lab agents --manager m1,m2,m3 --token "$T" --count 500 --seed 7 --slow 0.1:5 --stuck 0.01
              skep lab agents --manager m1 --token "$T" --count 500 --deaths 6 --return-after 20-60 --return-empty 0.5
            """)
        {
            Manager, Token, Count, Report, Json, Seed, StartLatency, FailRate, Deaths, ReturnAfter, ReturnEmpty, Slow, Stuck, Duration, Prefix, JoinParallel, BatchStatuses, StatusInterval,
            SiteAddresses,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        try
        {
            var options = Read(arguments);
            OpenFiles.Allow(AgentFleet.FilesNeeded(options));
            using var fleet = new AgentFleet(options, TimeProvider.System);
            var allJoined = await fleet.RunAsync(cancellation);
            if (arguments.GetValue(Json))
                Console.WriteLine(fleet.Report().ToJsonString());
            return allJoined ? 0 : throw new CommandException($"only {fleet.Figures.Joined} of {options.Count} agents joined before the end");
        }
        catch (CommandException e)
        {
            Console.Error.WriteLine("skep: " + e.Message);
            return 1;
        }
    }

    internal static AgentsOptions Read(ParseResult arguments)
    {
        var (min, max) = ParseSeconds("--start-latency", arguments.GetValue(StartLatency)!);
        return new AgentsOptions
        {
            Managers = ParseManagers(arguments.GetValue(Manager)!),
            Token = arguments.GetValue(Token)!,
            Count = NumberOptions.Within("--count", arguments.GetValue(Count), 1, 100_000),
            JoinParallel = NumberOptions.Within("--join-parallel", arguments.GetValue(JoinParallel), 1, 10_000),
            Prefix = arguments.GetValue(Prefix)!,
            Sites = [.. (arguments.GetValue(SiteAddresses)?.Split(',') ?? []).Select(ParseSite)],
            StatusesPerCall = arguments.GetValue(BatchStatuses) ? BatchedStatuses : 1,
            Seed = arguments.GetValue(Seed),
            Simulation = new SimulationOptions
            {
                MinStartLatency = min,
                MaxStartLatency = max,
                FailRate = NumberOptions.Within("--fail-rate", arguments.GetValue(FailRate), 0, 1),
            },
            Trouble = ReadTrouble(arguments),
            Duration = arguments.GetValue(Duration) is { } seconds
                ? TimeSpan.FromSeconds(NumberOptions.Within("--duration", seconds, 0, 1e9))
                : null,
            StatusInterval = TimeSpan.FromSeconds(NumberOptions.Within("--status-interval", arguments.GetValue(StatusInterval), 0, 1e6)),
            ReportPath = arguments.GetValue(Report),
        };
    }

    private static (string Name, IPAddress Address) ParseSite(string text) =>
        text.Split('=') is [{ Length: > 0 } name, var ip] && IPAddress.TryParse(ip, out var address)
            ? (name, address)
            : throw new CommandException($"invalid --site-addresses '{text}': use NAME=IP, such as fra=192.0.2.1");

    private static TroubleOptions ReadTrouble(ParseResult arguments)
    {
        var deaths = NumberOptions.Within("--deaths", arguments.GetValue(Deaths), 0, 60_000);
        var returns = arguments.GetValue(ReturnAfter) is { } text ? ParseSeconds("--return-after", text) : default((TimeSpan, TimeSpan)?);
        var empty = NumberOptions.Within("--return-empty", arguments.GetValue(ReturnEmpty), 0, 1);
        if (returns is not null && deaths == 0)
            throw new CommandException("--return-after requires --deaths");
        if (empty > 0 && returns is null)
            throw new CommandException("--return-empty requires --return-after");
        var (share, factor) = arguments.GetValue(Slow) is { } slow ? ParseSlow(slow) : (0, 1);
        return new TroubleOptions
        {
            DeathsPerMinute = deaths,
            ReturnAfter = returns,
            ReturnEmpty = empty,
            SlowShare = share,
            SlowFactor = factor,
            StuckShare = NumberOptions.Within("--stuck", arguments.GetValue(Stuck), 0, 1),
        };
    }

    /// <exception cref="CommandException">The text is neither SECONDS nor MIN-MAX.</exception>
    internal static (TimeSpan Min, TimeSpan Max) ParseSeconds(string option, string text)
    {
        var numbers = text.Split('-').Select(part => Durations.TryParse(part, out var time) ? time.TotalSeconds : Number(part)).ToArray();
        if (numbers is not ([_] or [_, _]) || numbers[0] < 0 || numbers[^1] < numbers[0] || numbers[^1] > MaxSeconds)
            throw new CommandException($"{option} '{text}' is neither SECONDS nor MIN-MAX, such as 0.2-0.5");
        return (TimeSpan.FromSeconds(numbers[0]), TimeSpan.FromSeconds(numbers[^1]));
    }

    /// <exception cref="CommandException">The text is not SHARE:FACTOR.</exception>
    internal static (double Share, double Factor) ParseSlow(string text)
    {
        var numbers = text.Split(':').Select(Number).ToArray();
        return numbers is [>= 0 and <= 1, >= 1 and <= MaxSlowness]
            ? (numbers[0], numbers[1])
            : throw new CommandException(
                $"invalid --slow '{text}': use FRACTION:FACTOR, such as 0.1:5 (a fraction of 0 to 1, a factor of 1 to "
                + $"{MaxSlowness})");
    }

    // Returns -1 when the text is no number.
    private static double Number(string text) => double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? number : -1;

    /// <exception cref="CommandException">The text names no manager, or an address is invalid.</exception>
    internal static IReadOnlyList<string> ParseManagers(string text)
    {
        var managers = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (managers.Length == 0)
            throw new CommandException("--manager names no manager; give HOST:PORT");
        return [.. managers.Select(m => Uri.TryCreate("tcp://" + m, UriKind.Absolute, out var uri) && uri.PathAndQuery is "" or "/" ? uri : throw new CommandException($"--manager '{m}' is not HOST:PORT"))
            .Select(uri => $"{uri.Host}:{(uri.IsDefaultPort ? DefaultPort : uri.Port)}")];
    }

    private const int DefaultPort = 2377;
}
