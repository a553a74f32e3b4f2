using System.Globalization;

namespace Skep.Leader.Holding;

/// <summary>An amount of the resources that tasks reserve.</summary>
/// <param name="Generic">By kind; null if there are none.</param>
internal readonly record struct Reservation(long NanoCpus, long MemoryBytes, IReadOnlyDictionary<string, long>? Generic)
{
    private const long MiB = 1L << 20;
    private const long GiB = 1L << 30;

    public bool IsEmpty => NanoCpus == 0 && MemoryBytes == 0 && Generic is null;

    public IEnumerable<string> Kinds => Generic?.Keys.Order(StringComparer.Ordinal) ?? Enumerable.Empty<string>();

    public static Reservation Of(TaskRecord task) => Of(task.Spec.Spec.Resources?.Reservations);

    public static Reservation Of(Wire.Resources? resources) => resources is null
        ? default
        : new(resources.NanoCpus, resources.MemoryBytes, resources.Generic.Count == 0 ? null : WithoutZeros(resources.Generic
            .Select(generic => generic.DiscreteResourceSpec).OfType<Wire.DiscreteGenericResource>()
            .AggregateBy(counted => counted.Kind, 0L, (sum, counted) => sum + counted.Value)));

    public static Reservation Sum(IEnumerable<Reservation> amounts) =>
        amounts.Aggregate(default(Reservation), (sum, amount) => sum.Plus(amount));

    public long CountOf(string kind) => Generic?.GetValueOrDefault(kind) ?? 0;

    public Reservation Plus(Reservation other) => Combine(other, (one, two) => one + two);

    /// <summary>No resource goes below 0.</summary>
    public Reservation Minus(Reservation other) => Combine(other, (one, two) => Math.Max(0, one - two));

    public Reservation AtLeast(Reservation other) => Combine(other, Math.Max);

    public Reservation AtMost(Reservation other) => Combine(other, Math.Min);

    /// <summary>Only the resources that the other one has some of.</summary>
    public Reservation In(Reservation other) => Combine(other, (one, two) => two > 0 ? one : 0);

    /// <summary>Rounds up. The result is far below an overflow, also when it is added to others.</summary>
    public Reservation Times(double factor) => Combine(default, (amount, _) => (long)Math.Min(Math.Ceiling(amount * factor), 1L << 56));

    public Wire.Resources ToWire()
    {
        var wire = new Wire.Resources { NanoCpus = NanoCpus, MemoryBytes = MemoryBytes };
        foreach (var kind in Kinds)
            wire.Generic.Add(new Wire.GenericResource { DiscreteResourceSpec = new() { Kind = kind, Value = CountOf(kind) } });
        return wire;
    }

    /// <summary>Such as "0.5 CPUs and 200 MiB of memory".</summary>
    public override string ToString()
    {
        var (parts, culture) = (new List<string>(), CultureInfo.InvariantCulture);
        if (NanoCpus > 0)
            parts.Add(string.Create(culture, $"{NanoCpus / 1e9:0.##} CPUs"));
        if (MemoryBytes >= GiB)
            parts.Add(string.Create(culture, $"{Math.Ceiling(10.0 * MemoryBytes / GiB) / 10} GiB of memory"));
        else if (MemoryBytes > 0)
            parts.Add(string.Create(culture, $"{Math.Ceiling((double)MemoryBytes / MiB)} MiB of memory"));
        return string.Join(" and ", parts.Concat(Kinds));
    }

    private Reservation Combine(Reservation other, Func<long, long, long> combine) => new(
        combine(NanoCpus, other.NanoCpus),
        combine(MemoryBytes, other.MemoryBytes),
        Generic is null && other.Generic is null ? null : CombineGeneric(this, other, combine));

    private static Dictionary<string, long>? CombineGeneric(Reservation one, Reservation other, Func<long, long, long> combine) =>
        WithoutZeros(one.Kinds.Union(other.Kinds)
            .Select(kind => KeyValuePair.Create(kind, combine(one.CountOf(kind), other.CountOf(kind)))));

    private static Dictionary<string, long>? WithoutZeros(IEnumerable<KeyValuePair<string, long>> counts) =>
        counts.Where(count => count.Value != 0).ToDictionary() is { Count: > 0 } others ? others : null;
}
