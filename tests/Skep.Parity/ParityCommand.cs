using System.Text.Json;
using Skep.EndToEnd.Lab;

namespace Skep.Parity;

/// <summary>The command ./test parity.</summary>
internal static class ParityCommand
{
    private const string Usage = """
        parity: sends the same commands and API calls to stock managers and to skepd, and compares the answers.

          ./test parity [--short] [--only PATTERN] [--engine 20|26|28] [--namespace] [--json FILE]

          --short          only the scenarios of the short form (about a minute; ./test runs it)
          --only PATTERN   only scenarios whose name contains PATTERN; "*" stands for anything (may be given several times)
          --engine 26|28   with a newer engine of Debian instead of the system's; with 28 its docker command too
          --namespace      skepd is asked from inside a namespace that allows everything, beside another one with the same names
          --json FILE      write each step's result to FILE

        Examples:
          ./test parity                       everything
          ./test parity --only service        all about services
          ./test parity --only 'node: drain'  one scenario

        The corpus, the allowed differences and how to add to them: tests/Skep.Parity/README.md
        The last line is "N same, N allowed, N different". Exit code 0: nothing different; 1: something is; 2: wrong usage; 3: no engine can run here.
        """;

    public static async Task<int> Main(string[] args)
    {
        var (isShort, inNamespace) = (false, false);
        string? engine = null, json = null;
        var only = new List<string>();
        for (var i = 0; i < args.Length; i++)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            if (args[i] is "-h" or "--help")
            {
                Console.WriteLine(Usage);
                return 0;
            }
            var isValid = args[i] switch
            {
                "--short" => isShort = true,
                "--namespace" => inNamespace = true,
                "--only" => value.Length > 0 && Add(only, value) && ++i > 0,
                "--engine" => (engine = value) is "20" or "26" or "28" && ++i > 0,
                "--json" => (json = value).Length > 0 && ++i > 0,
                _ => false,
            };
            if (!isValid)
            {
                await Console.Error.WriteLineAsync($"parity: {args[i]} is not understood; see ./test parity --help");
                return 2;
            }
        }
        if (Cluster.WhyUnavailable() is { } reason)
        {
            await Console.Error.WriteLineAsync($"parity: no engine can run here: {reason}");
            return 3;
        }
        return await Run(isShort, only, engine ?? "20", inNamespace, json);
    }

    private static async Task<int> Run(bool isShort, List<string> only, string engine, bool inNamespace, string? json)
    {
        var chosen = Scenario.ReadAll(engine).Where(s => (s.IsShort || !isShort) && IsNamed(s, only)).ToList();
        if (chosen.Count == 0)
        {
            await Console.Error.WriteLineAsync($"parity: no scenario's name contains {string.Join(" or ", only)}");
            return 2;
        }
        var allowed = AllowedDifferences.Read(await File.ReadAllTextAsync(AllowedDifferences.Path), engine);
        if (json is not null) json = Path.GetFullPath(json);
        Environment.CurrentDirectory = Scenario.Folder; // for the files that docker commands name
        var run = new ParityRun(chosen, allowed, Console.Out);
        await run.Run(engine, inNamespace);
        if (json is not null) await File.WriteAllTextAsync(json, JsonSerializer.Serialize(run.Results, Indented));
        if (!isShort && only.Count == 0 && engine == "20")
            foreach (var entry in allowed.Where(a => !a.WasUsed))
                Console.WriteLine($"no longer needed in allowed.txt: {entry.Step} :: {entry.At}");
        int Count(string verdict) => run.Results.Count(r => r.Verdict == verdict);
        Console.WriteLine($"{Count("same")} same, {Count("allowed")} allowed, {Count("different")} different");
        return Count("different") == 0 ? 0 : 1;
    }

    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true, IncludeFields = true };

    private static bool Add(List<string> list, string value)
    {
        list.Add(value);
        return true;
    }

    private static bool IsNamed(Scenario scenario, List<string> patterns) =>
        patterns.Count == 0 || patterns.Exists(p => System.IO.Enumeration.FileSystemName.MatchesSimpleExpression($"*{p}*", scenario.Name));
}
