using System.Globalization;

namespace Skep.History;

/// <summary>Says how two specs of a service differ. Only the image and the number of replicas are told with their values, because the others may hold secrets.</summary>
internal static class ServiceDifference
{
    private static readonly (string Name, Func<Wire.ServiceSpec, object?> Of)[] Parts =
    [
        ("command", spec => spec.Task?.Container?.Command),
        ("arguments", spec => spec.Task?.Container?.Args),
        ("environment", spec => spec.Task?.Container?.Env),
        ("secrets", spec => spec.Task?.Container?.Secrets),
        ("configs", spec => spec.Task?.Container?.Configs),
        ("mounts", spec => spec.Task?.Container?.Mounts),
        ("networks", spec => spec.Task?.Networks),
        ("ports", spec => spec.Endpoint),
        ("resources", spec => spec.Task?.Resources),
        ("placement", spec => spec.Task?.Placement),
        ("restart policy", spec => spec.Task?.Restart),
        ("update policy", spec => spec.Update),
        ("labels", spec => spec.Annotations?.Labels),
        ("restart of all tasks", spec => spec.Task?.ForceUpdate),
    ];

    public static string Of(Wire.ServiceSpec old, Wire.ServiceSpec now)
    {
        var differences = new List<string>();
        if (ImageOf(old) != ImageOf(now))
            differences.Add($"image {ImageOf(old)} → {ImageOf(now)}");
        if (ReplicasOf(old) != ReplicasOf(now))
            differences.Add($"replicas {ReplicasOf(old)} → {ReplicasOf(now)}");
        differences.AddRange(Parts.Where(part => !Equals(part.Of(old), part.Of(now))).Select(part => part.Name));
        return differences.Count > 0 ? string.Join(", ", differences) : "other settings";
    }

    public static string Describe(Wire.ServiceSpec spec) => $"image {ImageOf(spec)}, {ReplicasOf(spec)}{(spec.Replicated is null ? "" : spec.Replicated.Replicas == 1 ? " replica" : " replicas")}";

    /// <summary>The image with its tag, and without its digest if there is a tag.</summary>
    private static string ImageOf(Wire.ServiceSpec spec)
    {
        var image = spec.Task?.Container?.Image ?? "";
        var digest = image.IndexOf('@', StringComparison.Ordinal);
        return digest > 0 && image.LastIndexOf(':', digest) > image.LastIndexOf('/', digest) ? image[..digest] : image;
    }

    private static string ReplicasOf(Wire.ServiceSpec spec) => spec.ModeCase switch
    {
        Wire.ServiceSpec.ModeOneofCase.Replicated => spec.Replicated.Replicas.ToString(CultureInfo.InvariantCulture),
        Wire.ServiceSpec.ModeOneofCase.ReplicatedJob => $"a job of {spec.ReplicatedJob.TotalCompletions}",
        Wire.ServiceSpec.ModeOneofCase.GlobalJob => "a job on every node",
        _ => "one on every node",
    };
}
