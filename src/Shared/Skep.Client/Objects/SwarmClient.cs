namespace Skep.Client.Objects;

/// <summary>The cluster's settings, and the host's membership in it.</summary>
public sealed class SwarmClient(DockerApi api)
{
    public Task<Types.Swarm> GetAsync(CancellationToken cancellation) => api.ReadAsync<Types.Swarm>("/swarm", cancellation);

    /// <summary>Like <see cref="GetAsync"/>, but null if the API answers 404.</summary>
    public Task<Types.Swarm?> FindAsync(CancellationToken cancellation) => api.FindAsync<Types.Swarm>("/swarm", cancellation);

    /// <inheritdoc cref="ObjectClient{T, TSpec}.UpdateAsync"/>
    public Task UpdateAsync(Action<Types.ClusterSpec> change, CancellationToken cancellation) =>
        api.UpdateAsync("/swarm", change, cancellation);

    /// <summary>Replaces the root CA and both join tokens.</summary>
    /// <param name="unlockKey">Whether the unlock key is replaced too.</param>
    public Task RotateAsync(bool unlockKey, CancellationToken cancellation) =>
        api.UpdateAsync<Types.ClusterSpec>("/swarm", spec => spec.CAConfig.ForceRotate++, cancellation,
            $"&rotateWorkerToken=true&rotateManagerToken=true&rotateManagerUnlockKey={(unlockKey ? "true" : "false")}");

    public Task InitAsync(Types.InitRequest request, CancellationToken cancellation) =>
        api.SendAsync("/swarm/init", request, cancellation);

    public Task JoinAsync(Types.JoinRequest request, CancellationToken cancellation) =>
        api.SendAsync("/swarm/join", request, cancellation);

    public Task UnlockAsync(string key, CancellationToken cancellation) =>
        api.SendAsync("/swarm/unlock", new Types.UnlockKey { Key = key }, cancellation);

    /// <summary>Downloads a backup of the cluster's state from skepd.</summary>
    public Task BackUpAsync(PartWriter write, CancellationToken cancellation) => api.DownloadAsync("/skep/backup", write, cancellation);

    public Task ForceLeaveAsync(CancellationToken cancellation) => api.PostAsync("/swarm/leave?force=1", cancellation);
}
