using Skep.Stacks;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Restoring;

/// <summary>Managers return the volumes to a rejoined host by themselves, possibly before or during skep node recover.</summary>
public static class RejoinedHost
{
    /// <summary>Whether a recovery of the host is done already.</summary>
    public static async Task<bool> IsRecoveredAsync(VolumeContext context, string hostname, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(context);
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        var volumes = NodePlan.UsesIn(map, withRecords: true).Select(use => use.Volume).Distinct()
            .Where(volume => map.Records.GetValueOrDefault(volume)?.Hostname == hostname).ToList();
        return map.Nodes.Where(node => node.Description.Hostname == hostname).ToList() is [var only]
            && await HasAsync(context, only, volumes, cancellation);
    }

    /// <summary>Whether the node has inherited these volumes, and answers. It waits until their services run.</summary>
    internal static async Task<bool> HasAsync(
        VolumeContext context, Types.Node node, List<string> volumes, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        bool IsThere(string volume) => map.Records.GetValueOrDefault(volume) is { BlocksTasks: false } record && record.NodeId == node.ID;
        if (!node.TakesTasks() || !volumes.TrueForAll(IsThere))
            return false;
        var places = volumes.ConvertAll(volume => map.Plan(volume, to: null, isSaved: true));
        if (!places.Exists(place => place.Users.Any(user => user.CreatedAt < node.CreatedAt)))
            return false;
        // A node that has just died still counts as ready.
        await Helper.InspectAsync(context, node, places[0].Volumes, cancellation);
        var services = places.SelectMany(place => place.Services).ToList();
        var (wait, host) = (new TaskWait(context.Deploy, context.Timeout), node.Description.Hostname);
        while (!await wait.NextAsync(() => new ServicePlaces(context).AreRunningAsync(services, cancellation), cancellation))
            wait.ShowOrFail($"waiting for the services on {host}", $"{host} has its data, but its services do not run. See: skep status");
        return true;
    }
}
