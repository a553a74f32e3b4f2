using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Lets a plan look past the pause of a volume command, which only an approved deployment may end.</summary>
public static class ResumedServices
{
    /// <returns>The cluster as it is once these services run again; null if only a complete restore can start one of them.</returns>
    public static ClusterFacts? In(ClusterFacts cluster, IReadOnlyList<Service> paused)
    {
        var volumes = paused.SelectMany(service => service.Spec.MountedData()).ToHashSet();
        if (paused.Any(PauseNote.IsMixed) || volumes.Any(volume => cluster.VolumeRecords.GetValueOrDefault(volume)?.IsRestoring == true))
            return null;
        Service Resumed(Service service)
        {
            if (!paused.Contains(service) || PauseNote.Of(service) is not { } note)
                return service;
            var copy = ServiceSpecs.Copy(service);
            copy.Spec.Labels!.Remove(VolumeLabels.Pause);
            if (copy.Spec.Mode.Replicated is { Replicas: 0 } mode)
                mode.Replicas = note.Replicas;
            return copy;
        }
        return cluster with
        {
            Services = [.. cluster.Services.Select(Resumed)],
            Others = [.. cluster.Others.Select(Resumed)],
            VolumeRecords = cluster.VolumeRecords.ToDictionary(
                one => one.Key, one => volumes.Contains(one.Key) ? one.Value with { IsHeld = one.Value.IsImporting } : one.Value),
        };
    }
}
