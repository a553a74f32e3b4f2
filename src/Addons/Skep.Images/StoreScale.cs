using Skep.Docker;

namespace Skep.Images;

/// <summary>Sets the registry's number of replicas, and leaves the rest of its spec, which may be an older version's.</summary>
internal sealed class StoreScale(DockerApi api, StoreService registry)
{
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>How many replicas can run now. An update must have no more, because it would wait for the pending ones.</summary>
    public async Task<ulong> RunnableAsync(Types.ServiceSpec spec, CancellationToken cancellation)
    {
        var members = RegistryReplicas.Members(spec, await api.Nodes.ListAsync(cancellation));
        return RegistryReplicas.OnNodes(Math.Max(members.Count(node => node.TakesTasks()), await registry.RunningAsync(cancellation)));
    }

    /// <summary>How many replicas it has between updates. See <see cref="RegistryReplicas"/>.</summary>
    /// <param name="former">How many it had so far.</param>
    public async Task<ulong> WantedAsync(Types.ServiceSpec spec, ulong former, CancellationToken cancellation)
    {
        if (!await api.IsSkepAsync(cancellation))
            return RegistryReplicas.Max;
        var members = RegistryReplicas.Members(spec, await api.Nodes.ListAsync(cancellation)).ToList();
        var running = await registry.RunningAsync(cancellation);
        return RegistryReplicas.Fit(former, members.Count(node => node.TakesTasks()), members.Count, running);
    }

    /// <inheritdoc cref="WantedAsync"/>
    public async Task FitAsync(ulong former, CancellationToken cancellation)
    {
        if (await registry.ServiceAsync(cancellation) is { Spec.Mode.Replicated: not null } service && !StoreSpec.IsPinned(service))
            await SetAsync(service, await WantedAsync(service.Spec, former, cancellation), cancellation);
    }

    /// <summary>Gives each replica that can run the time to get its copy, so that an update does not stop the only one.</summary>
    public async Task PrepareUpdateAsync(Types.Service service, CancellationToken cancellation)
    {
        if (service.Spec.Mode.Replicated is null)
            return;
        var replicas = await RunnableAsync(service.Spec, cancellation);
        await SetAsync(service, replicas, cancellation);
        var poller = new Poller(TimeProvider.System, CopyTimeout) { Interval = PollInterval };
        while ((ulong)await registry.RunningAsync(cancellation) < replicas && !poller.HasTimedOut)
            await poller.NextAsync(cancellation);
    }

    public Task SetAsync(Types.Service service, ulong replicas, CancellationToken cancellation) =>
        StoreSpec.ReplicasOf(service) == replicas
            ? Task.CompletedTask
            : api.Services.UpdateAsync(service.ID, spec => spec.Mode.Replicated?.Replicas = replicas, cancellation);
}
