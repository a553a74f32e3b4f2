using Skep.Simulation.Deployments.Cluster;
using Skep.Volumes.Files;
using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>What helpers see of a volume's directory, beside its content.</summary>
internal sealed class DirectoryState(string id)
{
    public string Id => id;

    public List<string>? Incoming { get; set; }

    public DateTimeOffset Changed { get; set; }

    public CopyMark? Mark { get; set; }

    /// <summary>Counts the times that its content was replaced.</summary>
    public int Swaps { get; set; }
}

/// <summary>The hosts' disks. A volume's content is a list of writes, of which only the first is large.</summary>
internal sealed class SimulatedDisks(SimulatedCluster cluster)
{
    /// <summary>The write that stands for all that a volume had at the beginning.</summary>
    public const string Bulk = "bulk";

    /// <summary>Is in a volume while a swap is under way.</summary>
    public const string Torn = "torn";

    private const long BulkSize = 100 << 20;
    private const long WriteSize = 10;
    private const long DiskSize = 100L << 30;

    private readonly Dictionary<VolumeCopy, DirectoryState> _directories = [];

    public Dictionary<(SimulatedHost Host, string Volume, string Name), List<string>> Kept { get; } = [];

    public Dictionary<SimulatedHost, Dictionary<string, Stamp>> Stamps { get; } =
        cluster.Hosts.ToDictionary(host => host, _ => new Dictionary<string, Stamp>());

    /// <summary>The free bytes of the disks that are nearly full.</summary>
    public Dictionary<SimulatedHost, long> Free { get; } = [];

    /// <summary>Disks that something else fills just after they were checked.</summary>
    public HashSet<SimulatedHost> FillingUp { get; } = [];

    public static long SizeOf(IReadOnlyCollection<string> writes) => (writes.Count * WriteSize) + (writes.Contains(Bulk) ? BulkSize : 0);

    public DirectoryState StateOf(VolumeCopy copy) =>
        _directories.TryGetValue(copy, out var state) ? state : _directories[copy] = new($"{copy.Host.Name}-{_directories.Count}");

    /// <summary>All copies of a volume on the disks. Incoming data and backups do not count.</summary>
    public IEnumerable<List<string>> CopiesOf(string volume) => cluster.Hosts
        .Select(host => host.Volumes.GetValueOrDefault(volume)?.Writes).OfType<List<string>>()
        .Concat(Kept.Where(kept => kept.Key.Volume == volume).Select(kept => kept.Value));

    public DiskReport Inspect(SimulatedHost host, IEnumerable<VolumeCopy> copies) =>
        new(Free.GetValueOrDefault(host, DiskSize), 0.5, [.. copies.Select(Inspect)]) { Stamps = new(Stamps[host]) };

    public VolumeReport Inspect(VolumeCopy copy)
    {
        var state = StateOf(copy);
        return new(copy.Name, state.Id, $"{state.Swaps}.{copy.Writes.Count}")
        {
            IsEmpty = copy.Writes.Count == 0,
            Bytes = SizeOf(copy.Writes),
            Allocated = SizeOf(copy.Writes),
            Incoming = SizeOf(state.Incoming ?? []),
            Mark = state.Mark,
            Changed = state.Changed,
        };
    }

    public void Replace(VolumeCopy copy, IEnumerable<string> writes)
    {
        List<string> content = [.. writes];
        copy.Writes.Clear();
        copy.Writes.AddRange(content);
        StateOf(copy).Swaps++;
        StateOf(copy).Changed = cluster.Clock.Wall;
    }

    /// <returns>What sets the copy's disk back to this moment.</returns>
    public Action TakeImage(VolumeCopy copy)
    {
        var (writes, stamps) = (copy.Writes.ToList(), Stamps[copy.Host].ToDictionary());
        return () =>
        {
            Replace(copy, writes);
            Stamps[copy.Host] = stamps;
        };
    }

    public void Destroy(SimulatedHost host)
    {
        host.Volumes.Clear();
        Stamps[host].Clear();
        foreach (var key in Kept.Keys.Where(key => key.Host == host).ToList())
            Kept.Remove(key);
    }
}
