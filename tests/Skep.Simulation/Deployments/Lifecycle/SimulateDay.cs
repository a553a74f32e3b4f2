namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>./test simulate day [SEED] prints the machine-hours of an <see cref="AutoscaledDay"/> with each option.</summary>
internal static class SimulateDay
{
    public static int Run(string[] args)
    {
        var seed = 1;
        if (args.Length > 1 || (args.Length == 1 && !int.TryParse(args[0], out seed)))
        {
            Console.Error.WriteLine("usage: ./test simulate day [SEED]");
            return 2;
        }
        Console.WriteLine("consolidate  packing  machine-hours   ideal  excess  falling  bought  destroyed  moves");
        var isViolated = false;
        foreach (var (consolidates, packs) in ((bool, bool)[])[(false, false), (false, true), (true, false), (true, true)])
        {
            var day = new AutoscaledDay(seed, TimeSpan.FromDays(1), consolidates, packs).Run();
            Console.WriteLine(FormattableString.Invariant(
                $"{consolidates,-12} {packs,-8} {day.MachineHours,13:0.0} {day.IdealHours,7:0.0} {day.Excess * 100,5:+0;-0} % ")
                + FormattableString.Invariant($"{day.FallingExcess * 100,6:+0;-0} % {day.Bought,7} {day.Destroyed,10} {day.Moves,6}"));
            if (day.Failure is { } failure)
                Console.WriteLine($"  VIOLATED at {failure.At}: {failure.Invariant}: {failure.Message}");
            isViolated |= day.Failure is not null;
        }
        return isViolated ? 1 : 0;
    }
}
