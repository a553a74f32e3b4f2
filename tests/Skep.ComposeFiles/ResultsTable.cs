using System.Globalization;
using System.Text;

namespace Skep.ComposeFiles;

/// <summary>The tables at the end of docs/internals/compose-tests.md, which a run of all projects makes anew.</summary>
internal static class ResultsTable
{
    private const string Begin = "<!-- compose: what follows is written by ./test compose -->\n";

    public static void Write(IReadOnlyList<Result> results, IReadOnlyList<(string What, string Value)> figures)
    {
        var page = Path.Combine(Hosts.Repository, "docs/internals/compose-tests.md");
        var text = File.ReadAllText(page);
        var at = text.IndexOf(Begin, StringComparison.Ordinal);
        File.WriteAllText(page, (at < 0 ? text.TrimEnd() + "\n\n" + Begin : text[..(at + Begin.Length)]) + Table(results, figures));
    }

    private static string Table(IReadOnlyList<Result> results, IReadOnlyList<(string What, string Value)> figures)
    {
        var table = new StringBuilder();
        table.Append(CultureInfo.InvariantCulture, $"{results.Count(result => result.Faults.Count == 0 && !result.IsRefused)} of {results.Count} run, measured {DateTime.UtcNow:yyyy-MM-dd}:\n\n| project | services | result |\n| --- | ---: | --- |\n");
        foreach (var result in results)
            table.Append(CultureInfo.InvariantCulture, $"| {result.Name} | {result.Services} | {Outcome(result)} |\n");
        table.Append("\n| trial, on three engines that share two cores | |\n| --- | ---: |\n");
        foreach (var (what, value) in figures)
            table.Append(CultureInfo.InvariantCulture, $"| {what} | {value} |\n");
        return table.ToString();
    }

    private static string Outcome(Result result) => result switch
    {
        { Faults.Count: > 0 } => "fails",
        { IsRefused: true } => $"refused: {string.Join(", ", result.Refusals.Select(place => $"`{place}`"))}",
        _ => string.Create(CultureInfo.InvariantCulture, $"runs after {result.Elapsed.TotalSeconds:0} s"),
    };
}
