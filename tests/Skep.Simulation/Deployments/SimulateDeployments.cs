using System.Diagnostics;
using Skep.Simulation.Deployments.Data;
using Skep.Simulation.Deployments.Lifecycle;
using Skep.Simulation.Deployments.Nodes;
using Skep.Simulation.Deployments.Tenants;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;

namespace Skep.Simulation.Deployments;

/// <summary>The command line of the deployment simulation.</summary>
internal static class SimulateDeployments
{
    private const string Usage = """
        simulate deployments: runs random sequences of deployments, rollbacks and faults, and checks the invariants.

          ./test simulate deployments [--seeds N] [--seed S] [--trace FILE] [--mutant NAME] [--keep-going]
                                      [--nodes|--volumes|--data|--storage|--folders|--owners|--files|--lifecycle|--rotation
                                       |--tenants|--names]

          --seeds N      the number of sequences (default 100)
          --seed S       the first seed (default: random). Odd seeds run without the scheduler's enforcement
          --trace FILE   write every command, write and container (with --seeds 1)
          --mutant NAME  inject a bug (Deployments/Mutant.cs), which must be found
          --nodes        run the commands that drain, remove and destroy nodes, instead of deployments
          --volumes      run backups, restores, moves and recoveries, instead of deployments
          --data         run deployments and rollbacks across moves, restores, and restores of the cluster's state
          --owners       run backups, restores and rollbacks of two projects that mount one volume
          --storage      run deployments that change between volumes, host folders and shared storage
          --files        run the life of a database that gets from a single file into a folder
          --folders      run backups, restores and recoveries of host folders
          --lifecycle    run apply, upgrade, cluster recover and uninstall, instead of deployments
          --rotation     run skep cluster rotate-keys, with kills and failures
          --tenants      run the commands and requests of two deployers and a namespace
          --names        run an admin's deployments with host access, beside a deployer and an operator
          --keep-going   report every sequence that fails, not only the first

        Exit code 0: no violation; 1: a violation, printed with the command that repeats it; 2: wrong usage.
        """;

    public static int Run(string[] args)
    {
        int seeds = 100, first = Environment.TickCount & 0xFFFFFF;
        string? trace = null, mutant = null;
        var keepsGoing = false;
        var kind = "";
        for (var i = 0; i < args.Length; i++)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            var isValid = args[i] switch
            {
                "--seeds" => int.TryParse(value, out seeds) && seeds > 0 && ++i > 0,
                "--seed" => int.TryParse(value, out first) && ++i > 0,
                "--trace" => (trace = value).Length > 0 && ++i > 0,
                "--mutant" => Mutant.All.ContainsKey(mutant = value) && ++i > 0,
                "--keep-going" => keepsGoing = true,
                "--folders" or "--names" or "--rotation" => (kind = args[i]).Length > 0,
                "--nodes" or "--volumes" or "--data" or "--storage" or "--owners" or "--files" or "--lifecycle" or "--tenants" =>
                    (kind = args[i]).Length > 0,
                _ => false,
            };
            if (!isValid)
            {
                Console.Error.WriteLine(args[i] is "-h" or "--help"
                    ? Usage
                    : $"simulate: invalid argument {args[i]}\n\n{Usage}");
                return 2;
            }
        }
        using var text = trace is null ? null : new StreamWriter(trace);
        Mutant? Create() => mutant is not null ? Mutant.All[mutant]()
            : kind switch
            {
                "--nodes" => new NodeMutant(),
                "--volumes" => new VolumeMutant(),
                "--data" => new DataMutant(),
                "--owners" => new Owners.OwnerMutant(),
                "--storage" => new StorageMutant(),
                "--folders" => new Folders.FolderMutant(),
                "--files" => new Files.FileMutant(),
                "--lifecycle" => new LifecycleMutant(),
                "--rotation" => new RotationMutant(),
                "--tenants" => new TenantMutant(),
                "--names" => new Names.NameMutant(),
                _ => null,
            };
        return Run(first, seeds, keepsGoing, seed => RunOne(seed, Create(), text));
    }

    /// <param name="mutant">Its kind chooses the kind of sequence.</param>
    public static SequenceResult RunOne(int seed, Mutant? mutant, TextWriter? trace = null) => mutant switch
    {
        NodeMutant ofNodes => new NodeSequence(seed, ofNodes, trace).Run(),
        Files.FileMutant ofFiles => new Files.FileSequence(seed, ofFiles, trace).Run(),
        DataMutant ofData => new DataSequence(seed, ofData, trace).Run(),
        Owners.OwnerMutant ofOwners => new Owners.OwnerSequence(seed, ofOwners, trace).Run(),
        Folders.FolderMutant ofFolders => new Folders.FolderSequence(seed, ofFolders, trace).Run(),
        Names.NameMutant ofNames => new Names.NameSequence(seed, ofNames, trace).Run(),
        StorageMutant ofStorage => new StorageSequence(seed, ofStorage, trace).Run(),
        VolumeMutant ofVolumes => new VolumeSequence(seed, ofVolumes, trace).Run(),
        RotationMutant ofKeys => new RotationSequence(seed, ofKeys, trace).Run(),
        LifecycleMutant ofHosts => new LifecycleSequence(seed, ofHosts, trace).Run(),
        TenantMutant ofTeams => new TenantSequence(seed, ofTeams, trace).Run(),
        _ => new Sequence(seed, mutant, trace).Run(),
    };

    public static string Describe(SequenceResult result) => result.Failure is not { } failure ? "" : $"""
        VIOLATED: {failure.Invariant}
          at {failure.At.TotalSeconds:0.000} s of seed {result.Seed}: {failure.Message}
          repeat: ./test simulate deployments --seed {result.Seed} --seeds 1 --trace /tmp/run.txt {result.Option}
        """;

    private static int Run(int first, int seeds, bool keepsGoing, Func<int, SequenceResult> run)
    {
        var (watch, counts, simulated) = (Stopwatch.StartNew(), new FaultCount(), TimeSpan.Zero);
        var (done, failed) = (0, 0);
        while (done < seeds && (failed == 0 || keepsGoing))
        {
            var result = run(first + done++);
            counts.Add(result.Counts);
            simulated += result.Simulated;
            if (result.Failure is not null)
            {
                failed++;
                Console.WriteLine(Describe(result));
            }
            if (done % 500 == 0)
                Console.WriteLine($"{done} sequences in {watch.Elapsed.TotalSeconds:0} s");
        }
        foreach (var (name, count) in counts.Counts)
            Console.WriteLine($"  {count,10} {name}");
        Console.WriteLine($"{done} sequences from seed {first}, {simulated.TotalHours:0.0} simulated hours "
            + $"in {watch.Elapsed.TotalSeconds:0.0} s: {failed} failed");
        return failed == 0 ? 0 : 1;
    }
}
