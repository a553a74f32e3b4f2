namespace Skep.Docker;

/// <summary>Engines and admins know the volume data of the namespace team as ns.team.data.</summary>
public static class NamespaceVolumes
{
    /// <param name="owner">The name of a config or service that refers to the volume, as an admin sees it.</param>
    public static string OnEngines(string volume, string owner) => owner?.Split('@') is [_, var space] ? In(space, volume) : volume;

    /// <summary>The name on the engines.</summary>
    /// <param name="space">Empty for none.</param>
    public static string In(string space, string volume) => space is [_, ..] ? $"ns.{space}.{volume}" : volume;

    /// <returns>Null if it belongs to no namespace.</returns>
    public static (string Namespace, string Volume)? Split(string name) =>
        name?.Split('.', 3) is ["ns", var space, var volume] ? (space, volume) : null;
}
