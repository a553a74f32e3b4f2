using System.Globalization;

namespace Skep.Planning.Release020;

/// <summary>Release 0.2.0 recorded no releases, only the time of each deployment in a label.</summary>
internal static class PreviousSpecs
{
    /// <summary>
    /// Release 0.2.0 rolled back to each service's previous spec. That is the previous release only if it was deployed
    /// earlier: a failed deployment leaves a later one there, and a change by hand the same one.
    /// </summary>
    public static List<ServiceSpec>? BeforeLastDeployment(IReadOnlyList<Service> services)
    {
        var last = services.Max(service => DeployedAt(service.Spec));
        var updated = services.Where(service => DeployedAt(service.Spec) == last && service.PreviousSpec is not null).ToList();
        if (updated.Count == 0 || updated.Exists(service => DeployedAt(service.PreviousSpec!) >= last))
            return null;
        return [.. services.Select(service => updated.Contains(service) ? service.PreviousSpec! : service.Spec)];
    }

    public static long DeployedAt(ServiceSpec spec) =>
        uint.TryParse(spec.Labels?.GetValueOrDefault(Labels.Deployed), NumberStyles.None,
            CultureInfo.InvariantCulture, out var time) ? time : 0;
}
