using System.Collections.Concurrent;
using System.Net;
using Skep.Routes;

namespace Skep.Edge;

/// <summary>An edge listens only when it has heard from the control. So a new control waits for the edges before it asks an authority, which would find nobody and count a failure.</summary>
internal sealed class StartingEdges(DockerApi api)
{
    /// <summary>Nodes that are slower than this are not waited for.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan TimeToListen = TimeSpan.FromMilliseconds(500);

    private readonly long _began = TimeProvider.System.GetTimestamp();
    private readonly ConcurrentDictionary<IPAddress, long> _told = [];

    public bool AreAwaited { get => field && TimeProvider.System.GetElapsedTime(_began) < Patience; private set; } = true;

    /// <summary>Notes an edge that has the routes.</summary>
    public void Note(IPAddress? edge)
    {
        if (AreAwaited && edge is not null)
            _told.TryAdd(edge, TimeProvider.System.GetTimestamp());
    }

    public async Task LookAsync(CancellationToken cancellation)
    {
        if (!AreAwaited)
            return;
        var edges = (await api.Services.ListWithStatusAsync(cancellation, Filter.Name(EdgeNames.Edge)))
            .FirstOrDefault(service => service.Spec.Name == EdgeNames.Edge);
        AreAwaited = (ulong)_told.Values.Count(at => TimeProvider.System.GetElapsedTime(at) > TimeToListen) < edges?.ServiceStatus?.DesiredTasks;
    }
}
