using System.Text.RegularExpressions;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A reader types everything that docs/getting-started/cloud-cluster.md says, with the simulated cloud in place of an account, and sees what the page shows.</summary>
[Trait("Category", "slow")]
public sealed partial class GuideTests
{
    /// <summary>The page is about thousands of machines. Here they are fewer.</summary>
    private static readonly Dictionary<string, string> Smaller = new() { ["2300"] = "60", ["2500"] = "70", ["100000"] = "1000" };

    [Fact]
    public async Task The_guide_leads_from_nothing_to_a_large_cluster_and_back_to_nothing()
    {
        Assert.SkipUnless(File.Exists(SkepTool.Program), $"{SkepTool.Program} is not there; run ./build first");
        var steps = Steps(await File.ReadAllLinesAsync(Path.Combine(Hosts.Repository, "docs/getting-started/cloud-cluster.md"))).ToList();
        var network = SimulatedCloud.NewNetwork();
        using var terminal = new Terminal();
        try
        {
            foreach (var step in steps)
            {
                if (step.Elsewhere is not null)
                {
                    Console.WriteLine($"    not typed here: {step.Command} ({step.Elsewhere})");
                    continue;
                }
                var command = Number().Replace(step.Command, number => Smaller.GetValueOrDefault(number.Value, number.Value)).Replace("lab cloud", $"lab cloud --network {network}", StringComparison.Ordinal);
                var result = await terminal.Type(command, seconds: 300);
                Console.WriteLine($"    {result.Elapsed.TotalSeconds,5:0.0} s  {command}");
                result.OrFail();
                var printed = result.Lines.Select(Form).ToList();
                foreach (var line in step.Shown.Select(Form).Where(shown => !printed.Any(line => shown.EndsWith('…') ? line.StartsWith(shown[..^1], StringComparison.Ordinal) : line == shown)))
                    Assert.Fail($"docs/getting-started/cloud-cluster.md shows a line that '{command}' does not print:\n{line}\nIt prints:\n{result.Out}");
            }
        }
        finally
        {
            // Whatever failed, no cloud is left behind.
            await terminal.Type($"skep lab cloud --network {network} --stop", seconds: 60);
        }
    }

    /// <summary>
    /// Reads the commands of a page, which stand behind a dollar in its code blocks, with what they print. A comment of the form &lt;!-- elsewhere: … --&gt; before a block
    /// says that the simulation cannot run it, and who does.
    /// </summary>
    private static IEnumerable<Step> Steps(IEnumerable<string> page)
    {
        Step? step = null;
        string? elsewhere = null;
        foreach (var line in page)
        {
            var isCode = line.StartsWith("    ", StringComparison.Ordinal);
            if (isCode && line.StartsWith("    $ ", StringComparison.Ordinal))
            {
                if (step is not null)
                    yield return step;
                step = new Step(line[6..], [], elsewhere);
            }
            else if (isCode && step is not null)
                step.Shown.Add(line);
            else if (line.Length > 0)
            {
                if (step is not null)
                    yield return step;
                step = null;
                elsewhere = Elsewhere().Match(line) is { Success: true } match ? match.Groups["who"].Value : null;
            }
        }
        if (step is not null)
            yield return step;
    }

    /// <summary>A line without what differs from run to run: ids, numbers and the width of columns.</summary>
    private static string Form(string line) => Spaces().Replace(Number().Replace(Id().Replace(line, "ID"), "0"), " ").Trim();

    /// <param name="Shown">Some of the lines that it prints. One that ends with … goes on.</param>
    /// <param name="Elsewhere">Who runs it, if the simulation cannot.</param>
    private sealed record Step(string Command, List<string> Shown, string? Elsewhere);

    [GeneratedRegex("<!-- elsewhere: (?<who>.*) -->")]
    private static partial Regex Elsewhere();

    [GeneratedRegex("[a-z0-9]{25}")]
    private static partial Regex Id();

    [GeneratedRegex(@"[0-9]+(\.[0-9]+)*")]
    private static partial Regex Number();

    [GeneratedRegex(@"[\s\u2500-\u257f]+")]
    private static partial Regex Spaces();
}
