using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>Runs a test that is a script in lab/, in a lab that no other test uses.</summary>
public static class LabScript
{
    private const int MissingProgram = 3;

    /// <summary>The time that lab/vm gets for its downloads.</summary>
    private const int SetupMinutes = 15;

    public static async Task RunAsync(string name, int minutes, params string[] arguments) =>
        AssertPassed(name, await TryAsync(name, minutes, arguments));

    /// <summary>Runs it in a virtual machine, unless this kernel has IPVS, IPsec and WireGuard.</summary>
    public static async Task RunWithFullKernelAsync(string name, int minutes, params string[] own)
    {
        string[] arguments = ["test", "-t", $"{minutes * 60}", PathOf(name), .. own];
        AssertPassed(name, await RunInFreeLabAsync(name, PathOf("vm"), arguments, minutes + SetupMinutes));
    }

    /// <summary>Leaves the result to the caller. Skips the test if the script cannot run here.</summary>
    public static Task<CommandResult> TryAsync(string name, int minutes, params string[] arguments) =>
        RunInFreeLabAsync(name, PathOf(name), arguments, minutes);

    private static async Task<CommandResult> RunInFreeLabAsync(string name, string program, string[] arguments, int minutes)
    {
        Machines.SkipUnlessPossible();
        using var number = LabNumber.Take();
        var lab = new Dictionary<string, string> { ["LAB"] = $"{number.Value}" };
        try
        {
            await ClearAsync(lab);
            var run = await Command.Run(program, arguments, TimeSpan.FromMinutes(minutes), environment: lab, onLine: Report);
            Assert.SkipWhen(run.ExitCode == MissingProgram, run.Err.Trim());
            return run;
        }
        finally
        {
            // A script that is killed at its time limit cannot clean up.
            await ClearAsync(lab);
        }

        void Report(string line)
        {
            if (line.StartsWith($"{name}: ", StringComparison.Ordinal))
                Console.WriteLine($"    {line}");
        }
    }

    private static void AssertPassed(string name, CommandResult run) =>
        Assert.Contains(run.OrFail().Lines, line => line.StartsWith($"{name}: ok", StringComparison.Ordinal));

    private static async Task ClearAsync(Dictionary<string, string> lab)
    {
        foreach (var tool in (string[])["guests", "machines", "netlab"])
            await Command.Run(PathOf(tool), ["down"], TimeSpan.FromMinutes(2), environment: lab);
    }

    private static string PathOf(string script) => $"{Hosts.Repository}/lab/{script}";
}
