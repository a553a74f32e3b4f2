using System.CommandLine;
using System.Globalization;
using Skep.Leader;
using Skep.Leader.Scheduling;

namespace Skep.Bench.Scheduling;

/// <summary>Places a trace with the real scheduler: each pod as a service of its own, in the order of the file.</summary>
internal static class PackingCommand
{
    public static Command Create()
    {
        var nodes = new Argument<FileInfo>("nodes") { Description = "CSV with a header: name, millicores, MiB" }.AcceptExistingOnly();
        var pods = new Argument<FileInfo>("pods") { Description = "CSV of the same form" }.AcceptExistingOnly();
        var spread = new Option<bool>("--spread") { Description = "without packing" };
        var command = new Command("packing", "Prints the nodes in use and the tasks left pending, for bench/packing.")
        {
            nodes, pods, spread,
        };
        command.SetAction(parsed => Run(Read(parsed.GetValue(nodes)!), Read(parsed.GetValue(pods)!), !parsed.GetValue(spread)));
        return command;
    }

    private static List<Wire.Resources> Read(FileInfo file) =>
    [
        .. from line in File.ReadLines(file.FullName).Skip(1)
           let amounts = line.Split(',')[1..3].Select(field => long.Parse(field, CultureInfo.InvariantCulture)).ToArray()
           select new Wire.Resources { NanoCpus = amounts[0] * 1_000_000, MemoryBytes = amounts[1] << 20 },
    ];

    private static void Run(List<Wire.Resources> nodes, List<Wire.Resources> pods, bool packs)
    {
        var cluster = new SyntheticCluster(packs);
        cluster.AddNodes(nodes.Count, (index, node) => node.Description.Resources = nodes[index]);
        var scheduler = new SchedulingRule();
        var loop = new SwarmLoop(cluster.State, new IdSource(new byte[32]), [scheduler], SyntheticCluster.Start);
        cluster.Changed += scheduler.Note;
        foreach (var (index, pod) in pods.Index())
        {
            cluster.AddPendingTasks(cluster.AddService($"pod{index}", spec => spec.Task.Resources = new() { Reservations = pod }), 1);
            while (loop.HasWork)
                loop.Take(SyntheticCluster.Start, []);
        }
        var used = cluster.NodeIds.Count(id => cluster.State.Tasks.OnNode(id).Count > 0);
        Console.WriteLine($"{used} {cluster.State.Tasks.All.Count(task => task.NodeId.Length == 0)}");
    }
}
