using Skep.Machines;

namespace Skep.Hosts;

/// <summary>Machines of one kind that a provider makes for the cluster.</summary>
/// <param name="Name">The machines are called by this name and their number.</param>
/// <param name="Settings">What the file says of size, region and whatever else the driver knows.</param>
public sealed record MachineGroup(HostRole Role, string Name, string Driver, int Count, MachineTemplate Settings)
{
    public const int MostMachines = 20_000;
    public const int DefaultHeadroom = 20;

    /// <summary>See <see cref="HostSpec.Availability"/>.</summary>
    public string? Availability { get; init; }

    /// <summary>See <see cref="HostSpec.Labels"/>.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <inheritdoc cref="HostSpec.HasHostAccess"/>
    public bool HasHostAccess { get; init; }

    /// <summary>Up to so many machines are made when tasks wait for room; 0 if the count is all.</summary>
    public int Most { get; init; }

    /// <summary>For so long a machine beyond the count may stand empty.</summary>
    public TimeSpan Idle { get; init; }

    /// <summary>The percentage of the other nodes that must stay free when a machine is emptied; null if none is emptied.</summary>
    public int? Headroom { get; init; }

    /// <summary>Of one machine for an hour; null: as the provider says.</summary>
    public decimal? Cost { get; init; }

    /// <summary>The other groups whose names are this one's and digits. web21 is a machine of web2, and not of web.</summary>
    public IReadOnlyList<string> LongerNames { get; init; } = [];

    public bool Grows => Most > Count;

    /// <summary>Whether a machine of this name is of the group, or was when the group was larger.</summary>
    public bool Has(string machine) => NumberOf(Name, machine) > 0 && !LongerNames.Any(other => NumberOf(other, machine) > 0);

    /// <summary>The names of the machines that bring the group to its count. Existing ones count whatever their number.</summary>
    public IEnumerable<string> MissingBeside(IEnumerable<string> machines) => FreeNames(machines, upTo: Count);

    /// <summary>The lowest names that are not in use, as many as make a group of this size.</summary>
    public IEnumerable<string> FreeNames(IEnumerable<string> machines, int upTo)
    {
        var used = machines.Where(Has).ToHashSet();
        return Enumerable.Range(1, upTo).Select(number => string.Create(CultureInfo.InvariantCulture, $"{Name}{number}"))
            .Where(name => !used.Contains(name)).Take(upTo - used.Count);
    }

    /// <summary>The machines beyond the count, which exist only while they are needed.</summary>
    public IEnumerable<string> ExtrasOf(IEnumerable<string> machines) => machines.Where(Has).Distinct().OrderBy(NumberOf).Skip(Count);

    /// <summary>The machines that go, because the group has more than its count and its max.</summary>
    /// <param name="rank">The lowest go first, and of those the highest numbers.</param>
    public IEnumerable<string> SurplusOf(IEnumerable<string> machines, Func<string, int> rank) =>
        machines.Where(Has).Distinct().ToList() is var own && own.Count > Math.Max(Count, Most)
            ? own.OrderByDescending(rank).ThenBy(NumberOf).Skip(Math.Max(Count, Most))
            : [];

    /// <summary>Tells the group of the others.</summary>
    /// <exception cref="CommandException">It is so large that it would need the names of another one's machines.</exception>
    internal MachineGroup Among(IEnumerable<MachineGroup> groups, string file)
    {
        var longer = groups.Select(other => other.Name).Where(other => NumberOf(Name, other) is not null).ToList();
        return longer.Find(other => other[Name.Length] != '0' && NumberOf(Name, $"{other}1") <= Math.Max(Count, Most)) is { } taken
            ? throw new CommandException($"{file}: the machine groups '{Name}' and '{taken}' would both have a machine {taken}1. Rename one of them")
            : this with { LongerNames = longer };
    }

    private int? NumberOf(string machine) => NumberOf(Name, machine);

    private static int? NumberOf(string group, string machine) =>
        machine.StartsWith(group, StringComparison.Ordinal) && int.TryParse(machine.AsSpan(group.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
