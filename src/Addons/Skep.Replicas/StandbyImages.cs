namespace Skep.Replicas;

/// <summary>Pulls the images that this host would run after a failover, also again after a prune.</summary>
internal sealed class StandbyImages(TimeProvider time)
{
    private const string EngineSocket = "/run/docker-engine.sock";

    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(30);

    private readonly Dictionary<string, long> _checkedAt = [];
    private Task _work = Task.CompletedTask;

    /// <summary>Starts to check one image that is due, unless a pull is under way.</summary>
    public async Task UpdateAsync(IReadOnlyList<StandbyImage> images, CancellationToken cancellation)
    {
        if (!_work.IsCompleted)
            return;
        await _work;
        foreach (var (name, _) in _checkedAt.Where(check => time.GetElapsedTime(check.Value) > s_interval).ToList())
            _checkedAt.Remove(name);
        if (images.FirstOrDefault(image => _checkedAt.TryAdd(image.Name, time.GetTimestamp())) is { } due)
            _work = EnsureAsync(due, cancellation);
    }

    private async Task EnsureAsync(StandbyImage image, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(s_timeout, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        using var engine = DockerApi.Connect($"unix://{(File.Exists(EngineSocket) ? EngineSocket : "/var/run/docker.sock")}");
        try
        {
            await engine.Images.EnsureAsync(image.Name, image.RegistryAuth, ended.Token);
        }
        catch (Exception e) when (e is CommandException or FormatException or OperationCanceledException)
        {
            Console.WriteLine($"cannot pull {image.Name} ahead of a failover: {e.Message}");
        }
    }
}
