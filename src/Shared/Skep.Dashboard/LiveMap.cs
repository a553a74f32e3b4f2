using System.Collections.Concurrent;
using Skep.View;

namespace Skep.Dashboard;

/// <summary>The map of the nodes for every page that is open. With 5,000 nodes it has 400 KB, so it is made once for all, and sent only to those who have another one.</summary>
internal sealed class LiveMap(IClusterView view, TimeProvider time)
{
    /// <summary>Some people group the nodes by one label, and some by another. Nobody needs more.</summary>
    private const int MostLabels = 20;

    /// <summary>Pages that show no overview get a new map as often.</summary>
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, Map> _maps = new();

    /// <param name="version">The version of the newest overview that a page has. The map is not older.</param>
    public Task<PageFile> ReadAsync(string label, string? version, CancellationToken cancellation)
    {
        if (!_maps.TryGetValue(label, out var map) || map.Version != version || map.File.IsFaulted || (map.File.IsCompleted && time.GetElapsedTime(map.Since) > Age))
        {
            if (_maps.Count > MostLabels)
                _maps.Clear();
            _maps[label] = map = new(MakeAsync(label), version, time.GetTimestamp());
        }
        return map.File.WaitAsync(cancellation);
    }

    /// <summary>It is made for all who wait, so none of them ends it.</summary>
    private async Task<PageFile> MakeAsync(string label) => PageFile.Of(await view.MapAsync(label, CancellationToken.None), "application/json");

    private sealed record Map(Task<PageFile> File, string? Version, long Since);
}
