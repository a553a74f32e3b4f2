namespace Skep.Machines;

/// <summary>Machines that are to be made, all of one kind. What is null is the driver's setting.</summary>
/// <param name="Tag">Marks machines that skep made for one cluster. Only these are ever destroyed.</param>
public sealed record MachineOrder(IReadOnlyList<string> Names, string Tag)
{
    public string? Region { get; init; }

    public string? Size { get; init; }

    public string? Image { get; init; }
}
