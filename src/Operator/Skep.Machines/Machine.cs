namespace Skep.Machines;

public enum MachineState
{
    /// <summary>It is being made, or it boots.</summary>
    New,
    Active,
    Off,
}

/// <summary>A machine as its provider describes it.</summary>
/// <param name="Id">The provider's own name for it.</param>
/// <param name="Address">The address at which ssh reaches it; null as long as it has none.</param>
public sealed record Machine(string Id, string Name, MachineState State, string? Address)
{
    /// <summary>The address in the provider's network of its own; null if it has none.</summary>
    public string? PrivateAddress { get; init; }

    /// <summary>When it was made; null if the provider does not tell.</summary>
    public DateTimeOffset? Created { get; init; }

    public string Region { get; init; } = "";

    public string Size { get; init; } = "";

    public string Image { get; init; } = "";

    public IReadOnlyList<string> Tags { get; init; } = [];
}
