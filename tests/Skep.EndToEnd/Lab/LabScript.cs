using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>Runs a test that is a script in lab/.</summary>
public static class LabScript
{
    private const int MissingProgram = 3;

    public static async Task RunAsync(string name, int minutes, params string[] arguments)
    {
        Machines.SkipUnlessPossible();
        var run = await Command.Run($"{Hosts.Repository}/lab/{name}", arguments, TimeSpan.FromMinutes(minutes));
        Assert.SkipWhen(run.ExitCode == MissingProgram, run.Err.Trim());
        var results = run.Lines.Where(line => line.StartsWith($"{name}: ok", StringComparison.Ordinal)).ToList();
        results.ForEach(line => Console.WriteLine($"    {line}"));
        run.OrFail();
        Assert.NotEmpty(results);
    }
}
