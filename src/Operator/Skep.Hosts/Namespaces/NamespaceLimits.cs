namespace Skep.Hosts.Namespaces;

/// <summary>Reads the limits of a namespace as people write them. 0 is no limit.</summary>
public static class NamespaceLimits
{
    private const long LeastMemory = 4 << 20;

    /// <exception cref="CommandException">The text is no such number. This is the same for all methods here.</exception>
    public static long NanoCpus(string text) => decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var cpus) && cpus is 0 or (>= 0.001m and < 1e9m)
        ? (long)(cpus * 1e9m)
        : throw new CommandException($"invalid number of CPUs '{text}': use a value such as 8 or 0.5");

    public static long MemoryBytes(string text) => DockerSize.TryParse(text.Replace(" ", "", StringComparison.Ordinal), out var bytes) && bytes is 0 or >= LeastMemory
        ? bytes
        : throw new CommandException($"invalid amount of memory '{text}': use a value such as 512m or 16g");

    public static int MaxPriority(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var priority) && priority <= Docker.PriorityLabel.Max
            ? priority
            : throw new CommandException($"invalid priority '{text}': use a whole number from 0 to {Docker.PriorityLabel.Max}");

    public static long Tasks(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var tasks) ? tasks : throw new CommandException(
        $"invalid number of tasks '{text}'");
}
