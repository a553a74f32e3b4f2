using Skep.Stacks;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Volumes.Release020;

/// <summary>
/// Release 0.2.0 knows no leases. It waits while a secret of this name has an active helper, and otherwise restarts
/// paused services. So all helpers mount that secret, and none starts while 0.2.0 has created it.
/// </summary>
internal sealed class LegacyLock(DeployContext context)
{
    public const string SecretName = $"{VolumeProgram.Stack}_key";

    private const string SharedLabel = "skep.volume.shared";

    /// <summary>The helpers of a command that was killed end by themselves within this time.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>The lock is stale if it has had no active helper for this long.</summary>
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    private readonly DockerApi _api = context.Api;

    /// <summary>Waits until no command of 0.2.0 works on volumes, and removes what one has left.</summary>
    /// <returns>The secret that the helpers of this release share; null if there is none.</returns>
    /// <exception cref="LeaseBusyException">One still does.</exception>
    public async Task<Types.Secret?> WaitAsync(CancellationToken cancellation)
    {
        var (clock, holder) = (context.Clock, "");
        var (began, activeAt) = (clock.GetTimestamp(), 0L);
        var poller = new Poller(clock) { Interval = PollInterval };
        for (; await FindAsync(cancellation) is { } secret; await poller.NextAsync(cancellation))
        {
            if (secret.Spec.Labels?.ContainsKey(SharedLabel) == true)
                return secret;
            var helpers = (await VolumeProgram.Objects(_api).ServicesAsync(cancellation))
                .Where(service => service.Spec.TaskTemplate.ContainerSpec?.Secrets?.Exists(used => used.SecretID == secret.ID) == true)
                .ToList();
            if (secret.ID != holder || await IsAnyActiveAsync(helpers, cancellation))
                (holder, activeAt) = (secret.ID, clock.GetTimestamp());
            if (clock.GetElapsedTime(began, activeAt) > Timeout)
            {
                throw new LeaseBusyException("an older release of skep is moving or backing up a volume: try again later. "
                    + $"See: docker stack ps {VolumeProgram.Stack}");
            }
            if (clock.GetElapsedTime(activeAt) <= StartupGracePeriod)
                continue;
            foreach (var helper in helpers)
                await _api.Services.EnsureDeletedAsync(helper.ID, cancellation);
            await _api.Secrets.EnsureDeletedAsync(secret.ID, cancellation);
        }
        return null;
    }

    /// <returns>What a helper must mount.</returns>
    public async Task<Types.SecretReference> JoinAsync(CancellationToken cancellation)
    {
        var spec = new Types.SecretSpec
        {
            Name = SecretName,
            Labels = new() { [DockerLabels.Stack] = VolumeProgram.Stack, [SharedLabel] = "true" },
            Data = "A skep volume command is running.\n"u8.ToArray(),
        };
        while (true)
        {
            try
            {
                var id = (await WaitAsync(cancellation))?.ID ?? await _api.Secrets.CreateAsync(spec, cancellation);
                return StackObjects.Secret(id, SecretName, "lock");
            }
            catch (DockerException e) when (e.Error == DockerError.NameTaken)
            {
                // Another command has just created it.
            }
        }
    }

    private async Task<bool> IsAnyActiveAsync(List<Types.Service> helpers, CancellationToken cancellation)
    {
        // The sending side of a move only waits for the other one.
        foreach (var helper in helpers.Where(service => service.Spec.TaskTemplate.ContainerSpec!.Args?.Contains("--to") != true))
        {
            var tasks = await _api.Tasks.ListAsync(cancellation, Filter.Service(helper.ID));
            if (tasks.Any(task => task.IsWanted() && !task.HasEnded() && task.NodeID.Length > 0))
                return true;
        }
        return false;
    }

    private async Task<Types.Secret?> FindAsync(CancellationToken cancellation) =>
        await _api.SecretRecords.FindAsync(SecretName, cancellation);
}
