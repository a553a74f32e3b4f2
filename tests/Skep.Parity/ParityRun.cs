using System.Diagnostics;

namespace Skep.Parity;

/// <summary>What came of a step that was compared, or that did not succeed.</summary>
internal sealed record StepResult(string Scenario, string Step, IReadOnlyList<Difference> Different, IReadOnlyList<(Difference Difference, string Reason)> Allowed)
{
    public string Verdict => Different.Count > 0 ? "different" : Allowed.Count > 0 ? "allowed" : "same";
}

/// <summary>Sends scenarios to both clusters at the same time and compares the answers, step by step.</summary>
internal sealed class ParityRun(IReadOnlyList<Scenario> scenarios, IReadOnlyList<Allowed> allowed, TextWriter output)
{
    private readonly List<StepResult> _results = [];

    public IReadOnlyList<StepResult> Results => _results;

    /// <summary>Makes the clusters, runs all scenarios, and removes the clusters.</summary>
    public async Task Run(string engine, bool inNamespace = false)
    {
        var hosts = Math.Max(2, scenarios.SelectMany(s => s.Steps).Max(s => s.Host[1] - '0'));
        await output.WriteLineAsync($"parity: starting two clusters of {hosts} hosts");
        var sides = await StartBoth(hosts, engine);
        await using var stock = sides.Stock;
        await using var skepd = sides.Skepd;
        if (inNamespace) await skepd.EnterNamespace();
        var common = new Pairs();
        for (var i = 1; i <= hosts; i++) common.Pair(stock.Address($"h{i}"), skepd.Address($"h{i}"));
        foreach (var given in new[] { "docker node inspect h1 h2 --format {{.ID}}", "docker network inspect ingress --format {{.ID}}", "docker info --format {{.Swarm.Cluster.ID}}" })
        {
            var step = Step.Parse(given);
            var (a, b) = await Both(stock.Run(step), skepd.Run(step));
            common.Match(a.Main, b.Main);
        }
        foreach (var scenario in scenarios) await Run(scenario, stock, skepd, common);
    }

    private static async Task<(Side Stock, Side Skepd)> StartBoth(int hosts, string engine)
    {
        var starting = new[] { Side.Start(isStock: true, hosts, engine), Side.Start(isStock: false, hosts, engine) };
        try
        {
            var sides = await Task.WhenAll(starting);
            return (sides[0], sides[1]);
        }
        catch
        {
            foreach (var side in starting.Where(s => s.IsCompletedSuccessfully)) await side.Result.DisposeAsync();
            throw;
        }
    }

    private async Task Run(Scenario scenario, Side stock, Side skepd, Pairs common)
    {
        var clock = Stopwatch.StartNew();
        var before = _results.Count;
        var pairs = new Pairs(common);
        stock.Begin();
        skepd.Begin();
        foreach (var step in scenario.Steps)
        {
            try
            {
                var (left, right) = await Both(stock.Run(step), skepd.Run(step));
                if (step.Purpose is Purpose.Compare or Purpose.Follow) await Add(scenario, step, Comparison.Of(left, right, pairs));
            }
            catch (Exception e) when (e is InvalidOperationException or TimeoutException)
            {
                await Add(scenario, step, [new Difference("no success", "", e.Message)]);
                break; // what follows would rest on it
            }
        }
        var rests = await Both(stock.Clean(), skepd.Clean());
        foreach (var rest in new[] { rests.Stock, rests.Skepd }.OfType<string>()) await output.WriteLineAsync($"not cleaned up after {scenario.Name}: {rest}");
        var verdicts = _results.Skip(before).CountBy(r => r.Verdict).ToDictionary();
        await output.WriteLineAsync($"{(verdicts.ContainsKey("different") ? "DIFFERENT" : "ok       ")} {scenario.Name} ({string.Join(", ", verdicts.Select(v => $"{v.Value} {v.Key}"))}; {clock.Elapsed.TotalSeconds:0.0} s)");
    }

    private async Task Add(Scenario scenario, Step step, IReadOnlyList<Difference> differences)
    {
        List<Difference> different = [];
        List<(Difference, string)> tolerated = [];
        foreach (var difference in differences)
        {
            if (allowed.FirstOrDefault(a => a.Allows(step, difference)) is not { } entry)
            {
                different.Add(difference);
                continue;
            }
            entry.WasUsed = true;
            tolerated.Add((difference, entry.Reason));
        }
        _results.Add(new StepResult(scenario.Name, step.Text, different, tolerated));
        if (different.Count > 0) await output.WriteLineAsync(Report(scenario, step, different));
    }

    private static string Report(Scenario scenario, Step step, List<Difference> different) =>
        $"\n{scenario.Name}\n  {step.Text}\n" + string.Concat(different.Select(d => $"    {d.At}\n{Quote("stock", d.Stock)}{Quote("skepd", d.Skepd)}"));

    private static string Quote(string who, string text) => text.Length == 0 ? $"      {who} (nothing)\n" : string.Concat(text.Split('\n').Take(12).Select(l => $"      {who} {(l.Length > 400 ? l[..400] + "…" : l)}\n"));

    /// <summary>Waits for both even if one fails, so that no step runs beside the next.</summary>
    private static async Task<(T Stock, T Skepd)> Both<T>(Task<T> stock, Task<T> skepd)
    {
        var answers = await Task.WhenAll(stock, skepd);
        return (answers[0], answers[1]);
    }
}
