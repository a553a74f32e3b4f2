namespace Skep.Docker;

/// <summary>A node's role. It is no enum, because the API quotes an invalid role in its error.</summary>
public readonly record struct SwarmRole(string? Name)
{
    public static readonly SwarmRole Manager = new("manager");
    public static readonly SwarmRole Worker = new("worker");

    public static SwarmRole Of(bool isManager) => isManager ? Manager : Worker;

    public override string ToString() => Name ?? "";
}
