namespace Skep.Capacity;

/// <summary>
/// How far off predictions may be, as a factor in either direction. It compares predictions with measurements that were used for no constant. It is
/// never less than <see cref="OtherMachines"/>, because everything was measured on one machine.
/// </summary>
internal sealed class Uncertainty(CapacityModel model, IReadOnlyList<CostCheck> checks)
{
    /// <summary>Another processor, kernel or load pattern easily makes this much difference.</summary>
    public const double OtherMachines = 2;

    public double Cpu { get; } = Worst(model, checks, CheckedQuantity.JoinMs, CheckedQuantity.StartMs, CheckedQuantity.Cores);

    public double Memory { get; } = Worst(model, checks, CheckedQuantity.MemoryBytes);

    public double Log { get; } = Worst(model, checks, CheckedQuantity.StartLogBytes);

    public int Checks => checks.Count;

    private static double Worst(CapacityModel model, IReadOnlyList<CostCheck> checks, params CheckedQuantity[] quantities) =>
        checks.Where(check => quantities.Contains(check.Quantity)).Select(check => check.OffBy(model)).Append(OtherMachines).Max();
}
