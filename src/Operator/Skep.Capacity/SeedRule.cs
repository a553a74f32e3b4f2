namespace Skep.Capacity;

/// <summary>What the figures say about a rule.</summary>
internal enum Verdict
{
    Holds,

    /// <summary>The rule holds for one purpose, or below or above some size. The figure says which.</summary>
    HoldsInPart,

    Refuted,

    /// <summary>With the given options there is nothing to compare.</summary>
    NotTried,
}

/// <summary>A rule from the seed experiments, and what model and simulation say about it.</summary>
internal sealed record SeedRule(string Rule, string Figure, Verdict Verdict);
