using System.Diagnostics;
using System.Globalization;
using Xunit;

namespace Skep.UnitTests.Fuzz;

/// <summary>
/// Many inputs made by chance, in rounds that each begin anew: a round is replayed by its seed. A few thousand run with the tests, as many as one likes with ./test fuzz.
/// </summary>
internal static class FuzzRun
{
    /// <summary>So few that what one round leaves behind stays small, and a replay takes seconds.</summary>
    public const int InputsPerRound = 2_000;

    private static readonly int Inputs = Setting("SKEP_FUZZ_INPUTS", InputsPerRound);
    private static readonly int FirstSeed = Setting("SKEP_FUZZ_SEED", Random.Shared.Next(1_000_000_000));
    private static readonly TimeSpan NewsInterval = TimeSpan.FromSeconds(10);

    /// <param name="name">As ./test fuzz knows it.</param>
    /// <param name="round">Makes so many inputs; throws when one does what none may do.</param>
    public static async Task RoundsAsync(string name, Func<Random, int, Task> round)
    {
        var clock = Stopwatch.StartNew();
        var told = TimeSpan.Zero;
        for (var done = 0; done < Inputs; done += InputsPerRound)
        {
            var seed = FirstSeed + (done / InputsPerRound);
            try
            {
                await round(new Random(seed), Math.Min(InputsPerRound, Inputs - done));
            }
            catch (Exception e)
            {
                Assert.Fail($"{e.Message}\nreplay: ./test fuzz {name} --seed {seed} --inputs {InputsPerRound}\n{e.StackTrace}");
            }
            if (clock.Elapsed - told < NewsInterval)
                continue;
            told = clock.Elapsed;
            Console.WriteLine($"    fuzz {name}: {done + InputsPerRound:N0} of {Inputs:N0} inputs after {told.TotalSeconds:0} s");
        }
        Console.WriteLine($"    fuzz {name}: {Inputs:N0} inputs from seed {FirstSeed} in {clock.Elapsed.TotalSeconds:0} s");
    }

    private static int Setting(string name, int otherwise) => int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var value) ? value : otherwise;
}
