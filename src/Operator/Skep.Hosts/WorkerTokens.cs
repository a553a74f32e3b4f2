namespace Skep.Hosts;

/// <summary>Provides the token with which skep joins its own workers.</summary>
internal sealed class WorkerTokens(TimeProvider clock)
{
    /// <summary>The first release with join tokens that expire.</summary>
    public const string Since = "0.4.0";

    /// <summary>Marks a cluster that was created with that release or a later one, and so needs no way back.</summary>
    public const string ClusterLabel = "skep.join-tokens";

    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private Task<string>? _token;
    private long _createdAt;

    /// <summary>Hosts that join at about the same time share a token.</summary>
    public Task<string> GetAsync(ManagerLink managers, CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_token is null or { IsFaulted: true } or { IsCanceled: true } || clock.GetElapsedTime(_createdAt) > s_lifetime / 2)
                (_token, _createdAt) = (CreateAsync(managers.Api, cancellation), clock.GetTimestamp());
            return _token;
        }
    }

    /// <exception cref="CommandException">A change would give a manager a skepd that cannot read the cluster's tokens.</exception>
    public static async Task CheckManagersAsync(DockerApi api, IEnumerable<HostChange> changes, CancellationToken cancellation)
    {
        if (changes.OfType<HostChange.UpgradeSkepd>().FirstOrDefault(change => Versions.IsOlder(change.To, than: Since)) is { } older
            && await api.Tokens.ListAsync(cancellation) is [_, ..])
        {
            throw new CommandException(
                $"skepd {older.To} cannot read this cluster's data, which has join tokens of {Since}. Use {Since} or newer");
        }
    }

    private static async Task<string> CreateAsync(DockerApi api, CancellationToken cancellation)
    {
        var swarm = await api.Swarm.GetAsync(cancellation);
        // The first token changes the log format. In an upgraded cluster, that is the admin's decision.
        if (await api.Tokens.ListAsync(cancellation) is not { } tokens
            || (tokens.Count == 0 && swarm.Spec.Labels?.ContainsKey(ClusterLabel) != true))
            return swarm.JoinTokens.Worker;
        var spec = new Types.NodeTokenSpec { Name = "auto", Automatic = true, LifetimeSeconds = (long)s_lifetime.TotalSeconds };
        return (await api.Tokens.CreateAsync(spec, cancellation)).Token;
    }
}
