namespace Skep.Docker;

/// <summary>Managers that skep has drained because no service needs them. See <see cref="DockerLabels.Drained"/>.</summary>
public static class SpareManagers
{
    /// <summary>On a node while skep drains it, or works on it. No deployment may end that drain.</summary>
    public const string MaintenanceLabel = "skep.maintenance";

    public static bool IsSpare(Types.Node node) =>
        node?.Spec is { Availability: "drain", Labels: { } labels } && node.Spec.IsManager()
        && labels.GetValueOrDefault(DockerLabels.Drained) == "active"
        && !labels.ContainsKey(MaintenanceLabel);
}
