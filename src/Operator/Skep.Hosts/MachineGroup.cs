using Skep.Machines;

namespace Skep.Hosts;

/// <summary>Machines of one kind that a provider makes for the cluster.</summary>
/// <param name="Name">The machines are called by this name and their number.</param>
/// <param name="Settings">What the file says of size, region and whatever else the driver knows.</param>
public sealed record MachineGroup(HostRole Role, string Name, string Driver, int Count, MachineTemplate Settings)
{
    public const int MostMachines = 20_000;

    /// <summary>See <see cref="HostSpec.Availability"/>.</summary>
    public string? Availability { get; init; }

    /// <summary>See <see cref="HostSpec.Labels"/>.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Up to so many machines are made when tasks wait for room; 0 if the count is all.</summary>
    public int Most { get; init; }

    /// <summary>For so long a machine beyond the count may stand empty.</summary>
    public TimeSpan Idle { get; init; }

    /// <summary>Of one machine for an hour; null: as the provider says.</summary>
    public decimal? Cost { get; init; }

    public bool Grows => Most > Count;

    public IEnumerable<string> Names => Enumerable.Range(1, Count).Select(number => string.Create(CultureInfo.InvariantCulture, $"{Name}{number}"));

    /// <summary>Whether a machine of this name is of the group, or was when the group was larger.</summary>
    public bool Has(string machine) => NumberOf(machine) > 0;

    public bool Wants(string machine) => NumberOf(machine) is { } number && number > 0 && number <= Math.Max(Count, Most);

    /// <summary>Whether a machine of this name exists only while it is needed.</summary>
    public bool IsExtra(string machine) => NumberOf(machine) > Count && Wants(machine);

    private int? NumberOf(string machine) =>
        machine.StartsWith(Name, StringComparison.Ordinal) && int.TryParse(machine.AsSpan(Name.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
