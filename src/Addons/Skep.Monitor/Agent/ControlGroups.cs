namespace Skep.Monitor.Agent;

/// <summary>What a container has used so far, and what it may use. Null is unknown, or no limit.</summary>
internal sealed record Counters(double? CpuSeconds, double? CoresLimit, long? MemoryBytes, long? MemoryLimitBytes, long? ReadBytes, long? WrittenBytes);

/// <summary>Reads the kernel's control groups, version 1 or 2. Each container has one, whose folder has the container's id in its name.</summary>
internal sealed class ControlGroups(string root)
{
    private const int IdDigits = 64;
    private const double NanosecondsPerSecond = 1e9;
    private const double MicrosecondsPerSecond = 1e6;

    /// <summary>Version 1 has a tree for each kind of figures, and the containers have the same places in all of them.</summary>
    private readonly bool _isFirstVersion = !File.Exists(Path.Combine(root, "cgroup.controllers"));

    private Dictionary<string, string> _places = [];

    /// <summary>Null if the container has no group, because it has just ended.</summary>
    public Counters? Read(string containerId)
    {
        if (!_places.TryGetValue(containerId, out var place) || !Directory.Exists(Folder("memory", place)))
        {
            _places = Find();
            if (!_places.TryGetValue(containerId, out place))
                return null;
        }
        return _isFirstVersion ? ReadFirst(place) : ReadSecond(Folder("", place));
    }

    private Counters ReadFirst(string place)
    {
        var memory = Folder("memory", place);
        var disk = Lines(Path.Combine(Folder("blkio", place), "blkio.throttle.io_service_bytes_recursive"));
        return new Counters(
            Number(Path.Combine(Folder("cpuacct", place), "cpuacct.usage")) / NanosecondsPerSecond,
            // Without a limit, the kernel says -1.
            (double?)Number(Path.Combine(Folder("cpu", place), "cpu.cfs_quota_us")) / Number(Path.Combine(Folder("cpu", place), "cpu.cfs_period_us")),
            Number(Path.Combine(memory, "memory.usage_in_bytes")) - (Field(Path.Combine(memory, "memory.stat"), "total_inactive_file") ?? 0),
            // Without a limit, the kernel says some 8 EiB.
            Number(Path.Combine(memory, "memory.limit_in_bytes")) is { } limit and < long.MaxValue / 2 ? limit : null,
            SumOf(disk, "Read"),
            SumOf(disk, "Write"));

        static long? SumOf(IReadOnlyList<string[]>? lines, string kind) => lines?.Where(line => line is [_, var name, _] && name == kind).Sum(line => long.Parse(line[2], CultureInfo.InvariantCulture));
    }

    private static Counters ReadSecond(string folder)
    {
        var disk = Lines(Path.Combine(folder, "io.stat"));
        return new Counters(
            Field(Path.Combine(folder, "cpu.stat"), "usage_usec") / MicrosecondsPerSecond,
            Lines(Path.Combine(folder, "cpu.max")) is [[var quota, var period]] && double.TryParse(quota, CultureInfo.InvariantCulture, out var time) ? time / double.Parse(period, CultureInfo.InvariantCulture) : null,
            Number(Path.Combine(folder, "memory.current")) - (Field(Path.Combine(folder, "memory.stat"), "inactive_file") ?? 0),
            Number(Path.Combine(folder, "memory.max")),
            SumOf(disk, "rbytes="),
            SumOf(disk, "wbytes="));

        static long? SumOf(IReadOnlyList<string[]>? lines, string kind) =>
            lines?.SelectMany(line => line).Where(word => word.StartsWith(kind, StringComparison.Ordinal)).Sum(word => long.Parse(word.AsSpan(kind.Length), CultureInfo.InvariantCulture));
    }

    private string Folder(string kind, string place) => Path.Combine(root, _isFirstVersion ? kind : "", place);

    /// <summary>Finds all containers' groups, whatever the engine calls them: ID with cgroupfs, docker-ID.scope with systemd.</summary>
    private Dictionary<string, string> Find()
    {
        var found = new Dictionary<string, string>();
        var top = Folder("memory", "");
        var waiting = new Stack<string>([top]);
        while (waiting.TryPop(out var folder))
        {
            foreach (var inner in Subfolders(folder))
            {
                var name = Path.GetFileNameWithoutExtension(inner);
                var id = name[(name.LastIndexOf('-') + 1)..];
                if (id.Length == IdDigits && id.All(char.IsAsciiHexDigitLower))
                    found[id] = Path.GetRelativePath(top, inner);
                else
                    waiting.Push(inner);
            }
        }
        return found;
    }

    private static string[] Subfolders(string folder)
    {
        try
        {
            return Directory.GetDirectories(folder);
        }
        catch (IOException)
        {
            return []; // it has just gone
        }
    }

    private static long? Number(string file) => Lines(file) is [[var text]] && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static long? Field(string file, string name) => Lines(file)?.FirstOrDefault(line => line is [var key, _] && key == name) is [_, var text] && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The words of each line; null if there is no such file.</summary>
    private static IReadOnlyList<string[]>? Lines(string file)
    {
        try
        {
            return [.. File.ReadAllLines(file).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
