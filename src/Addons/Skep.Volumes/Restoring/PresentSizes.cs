using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Restoring;

/// <summary>Measures the data that a restore would replace, for its plan.</summary>
internal static class PresentSizes
{
    /// <returns>The bytes by volume. One that cannot be measured is missing, because it may be what needs the restore.</returns>
    public static async Task<Dictionary<string, long>> ReadAsync(
        VolumeContext context, IEnumerable<MovePlan> places, CancellationToken cancellation)
    {
        var sizes = new Dictionary<string, long>();
        // A helper would create a missing volume, so only those of running services are mounted.
        foreach (var place in places.Where(place => place.From.TakesTasks() && place.Services.Any(service => service.Replicas > 0)))
        {
            try
            {
                if (!await new ServicePlaces(context).AreRunningAsync(place.Services, cancellation))
                    continue;
                foreach (var volume in (await Helper.InspectAsync(context, place.From, place.Volumes, cancellation)).Volumes)
                    sizes[volume.Volume] = volume.Bytes;
            }
            catch (CommandException e) when (!cancellation.IsCancellationRequested)
            {
                context.Report($"note: the present size of {place.VolumeNames} is not known: {e.Message}");
            }
        }
        return sizes;
    }
}
