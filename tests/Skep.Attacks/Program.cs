using System.Globalization;
using System.Net;
using System.Text.Json;
using Skep.Engines;

namespace Skep.Attacks;

/// <summary>The command line. See <c>./test attack --help</c>.</summary>
internal static class Program
{
    /// <summary>The attacker is a process of its own: what it takes of this one would look like a slow manager.</summary>
    public const string AsAttacker = "--as-attacker";

    private const int Busy = 3;

    private const string Help = """
        Usage: ./test attack [--seconds N] [--json] [--skepd FILE] [NAME...]

        Attacks the cluster port of a skepd of its own on the loopback, one attack after the other, and says how its engines and newcomers fared.
          --seconds N    length of each attack (default 60)
          --json         one JSON object for each attack instead of a table
          --skepd FILE   the manager's program (default artifacts/bin/skepd)

        The exit code is 0 when all went well: memory grew by less than 64 MB and came back within a minute, each call of a connected engine was
        answered within 1 s, 27 of 28 newcomers were let in within 5 s, and no node was taken for DOWN. It is 3 when the machine is so busy that engines
        wait for longer than that without any attack.

        Attacks (all, when none is named):
        """;

    public static async Task<int> Main(string[] args)
    {
        if (args is [AsAttacker, var attack, var manager, var token, var length])
            return await AttackAsync(attack, IPEndPoint.Parse(manager), token, TimeSpan.FromSeconds(double.Parse(length, CultureInfo.InvariantCulture)));
        var (seconds, isJson, skepd, names) = (60.0, false, "artifacts/bin/skepd", new List<string>());
        for (var i = 0; i < args.Length; i++)
        {
            if (args[i] == "--json")
                isJson = true;
            else if (args[i] == "--seconds" && i + 1 < args.Length && double.TryParse(args[++i], CultureInfo.InvariantCulture, out var given) && given > 0)
                seconds = given;
            else if (args[i] == "--skepd" && i + 1 < args.Length)
                skepd = args[++i];
            else if (Run.Names.Contains(args[i]))
                names.Add(args[i]);
            else
                return Explain(args[i]);
        }
        if (!File.Exists(skepd))
            return Fail($"{skepd} is not there; run ./build first");
        return await RunAsync(skepd, TimeSpan.FromSeconds(seconds), isJson, names.Count > 0 ? names : [.. Run.Names]);
    }

    private static async Task<int> RunAsync(string skepd, TimeSpan duration, bool isJson, List<string> names)
    {
        const string Columns = "{0,-20} {1,-34} {2,8} {3,8} {4,8} {5,10} {6,9} {7,5}  {8}";
        if (!isJson)
            Console.WriteLine(Columns, "attack", "sent", "MB", "peak", "after", "slowest", "let in", "down", "");
        var isOk = true;
        await using var run = new Run(skepd, duration);
        await run.StartAsync();
        foreach (var name in names)
        {
            if (await run.JudgeAsync(name) is not { } outcome)
                return Fail($"the machine is too busy to tell how the manager stands '{name}': its engines wait without an attack too", Busy);
            isOk &= outcome.IsOk;
            if (isJson)
                Console.WriteLine(JsonSerializer.Serialize(outcome, JsonSerializerOptions.Web));
            else
                Console.WriteLine(Columns, outcome.Attack, outcome.Sent, $"{outcome.MemoryBefore:0}", $"{outcome.MemoryPeak:0}", $"{outcome.MemoryAfter:0}", $"{outcome.SlowestCall * 1000:0} ms", $"{outcome.LetIn}/{outcome.Newcomers}", outcome.Down, outcome.IsOk ? "ok" : "FAILED");
        }
        return isOk ? 0 : 1;
    }

    private static async Task<int> AttackAsync(string name, IPEndPoint manager, string token, TimeSpan length)
    {
        var attack = Attacks.All.Append(Attacks.None).Single(attack => attack.Name == name);
        if (!IPAddress.IsLoopback(manager.Address))
            return Fail("only managers on this machine are attacked");
        var credentials = attack.ByNode ? await new NodeCertificateClient(TimeProvider.System).JoinAsync(manager.ToString(), token, Wire.NodeSpec.Types.Availability.Drain, CancellationToken.None) : null;
        var attacker = new Attacker(manager, credentials);
        using var end = new CancellationTokenSource(length);
        // Whatever still waits when time is up ends with the process.
        await attack.RunAsync(attacker, end.Token).WaitAsync(length).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Console.WriteLine(attacker.Done);
        return 0;
    }

    private static int Explain(string word)
    {
        var isAsked = word is "--help" or "-h";
        var to = isAsked ? Console.Out : Console.Error;
        if (!isAsked)
            to.WriteLine($"attack: '{word}' is neither an option nor an attack, or lacks its value");
        to.WriteLine(Help);
        foreach (var attack in Attacks.All)
            to.WriteLine($"  {attack.Name,-20} {attack.What}");
        return isAsked ? 0 : 2;
    }

    private static int Fail(string reason, int code = 1)
    {
        Console.Error.WriteLine("attack: " + reason);
        return code;
    }
}
