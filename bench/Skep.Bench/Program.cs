using System.CommandLine;
using Skep.Bench.Edge;
using Skep.Bench.Growth;
using Skep.Bench.Log;
using Skep.Bench.Scheduling;
using Skep.Bench.Sizes;
using Skep.Bench.State;
using Skep.Bench.Volumes;

// Parts of a manager measured alone, without engines. bench/parts starts it.
return new RootCommand("Parts of a manager, measured alone.")
{
    StateCommand.Create(), SchedulingCommand.Create(), PackingCommand.Create(), LogCommand.Create(), EdgeCommand.Create(),
    SizesCommand.Create(), GrowthCommand.Create(), CopyCommand.Create(),
}.Parse(args).Invoke();
