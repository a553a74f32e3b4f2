namespace Skep.Leader.Affinity;

/// <summary>What speaks against a node for one task, the most important first. Less is better.</summary>
/// <param name="Violated">Required rules that the task would break. It must not go there.</param>
/// <param name="Stranded">Services that require this one, and that the task would not help.</param>
/// <param name="Unmet">The same two for preferred rules.</param>
/// <param name="Remote">1 outside the sites of its data.</param>
internal readonly record struct AffinityCost(int Violated, int Stranded, int Unmet, int Remote)
{
    public (int, int, int, int) Order => (Violated, Stranded, Unmet, Remote);

    public bool IsBelow(AffinityCost other) => Order.CompareTo(other.Order) < 0;

    /// <summary>Without the preferences.</summary>
    public AffinityCost Required => this with { Unmet = 0, Remote = 0 };
}
