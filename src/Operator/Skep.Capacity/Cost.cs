namespace Skep.Capacity;

/// <summary>How a figure was obtained.</summary>
internal enum CostBasis
{
    /// <summary>It was read off a measurement.</summary>
    Measured,

    /// <summary>It was calculated from measurements.</summary>
    Derived,

    /// <summary>It has not been measured yet.</summary>
    Estimated,
}

/// <summary>One constant that predictions are based on.</summary>
/// <param name="From">The command that measures it, and how it was calculated from the output.</param>
internal sealed record Cost(double Value, string Unit, CostBasis Basis, string From)
{
    public static implicit operator double(Cost cost) => cost.Value;
}
