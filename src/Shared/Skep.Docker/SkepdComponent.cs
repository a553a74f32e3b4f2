namespace Skep.Docker;

/// <summary>Reads the component that skepd adds to the answer of /version.</summary>
public static class SkepdComponent
{
    /// <returns>Null if only an engine has answered.</returns>
    public static Types.ComponentVersion? Skepd(this Types.SystemVersion version) =>
        version.Components?.Find(component => component.Name == "Skep");

    /// <summary>Whether skepd has answered, and the engine beside it manages the swarm.</summary>
    public static bool IsManagedByEngine(this Types.ComponentVersion skepd) => SwarmManager(skepd) == "engine";

    public static bool IsManagedBySkepd(this Types.ComponentVersion skepd) => SwarmManager(skepd) == "skepd";

    private static string? SwarmManager(Types.ComponentVersion skepd) => skepd.Details?.GetValueOrDefault("SwarmManager");
}
