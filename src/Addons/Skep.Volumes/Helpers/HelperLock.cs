using Skep.Stacks;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Volumes.Helpers;

/// <summary>A command of release 0.2.0 has the <see cref="HelperLock"/>.</summary>
internal sealed class BusyException() : LeaseBusyException(
    $"another command is moving or backing up a volume, and only one can at a time: try again later. See: docker stack ps {VolumeProgram.Stack}");

/// <summary>
/// Lets one command at a time work with helpers. It holds a lease. Release 0.2.0 knows none, and takes the secret with
/// the helpers' key for the lock, so that is respected too.
/// </summary>
internal sealed class HelperLock(DockerApi api) : IAsyncDisposable
{
    public const string KeyName = $"{VolumeProgram.Stack}_key";

    private static readonly TimeSpan LeaseTimeout = TimeSpan.FromSeconds(40);

    /// <summary>Helpers of a command that was killed end by themselves within this time.</summary>
    private static readonly TimeSpan Leftover = TimeSpan.FromSeconds(60);

    /// <summary>A key without a lease is stale if it has had no active helper for this long.</summary>
    private static readonly TimeSpan StartupGracePeriod = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private readonly StackObjects _objects = VolumeProgram.Objects(api);
    private readonly Leases _leases =
        new(new(api, TimeProvider.System, new LineProgress(Console.Error.WriteLine)), "skep volume");
    private readonly TaskCompletionSource<bool> _released = new();
    private Task? _renewing;
    private string? _ours;

    /// <returns>The id of the secret.</returns>
    /// <exception cref="LeaseBusyException">Somebody else has it.</exception>
    public async Task<string> TakeAsync(HelperKey key, CancellationToken cancellation)
    {
        await LockAsync(cancellation);
        try
        {
            return _ours = await api.CreateAsync("/secrets/create", new Types.SecretSpec { Name = KeyName, Labels = new() { [DockerLabels.Stack] = VolumeProgram.Stack }, Data = Encoding.ASCII.GetBytes(key.Text) }, cancellation);
        }
        catch (CommandException e) when (e.IsNameTaken)
        {
            throw new BusyException();
        }
    }

    /// <summary>Waits until nobody else works with helpers, and removes those that were left.</summary>
    /// <exception cref="LeaseBusyException">Somebody does.</exception>
    public async Task LockAsync(CancellationToken cancellation)
    {
        await _leases.LockHelpersAsync(VolumeProgram.Stack, LeaseTimeout, cancellation);
        // Whoever takes a lost lease removes the helpers, which ends the work.
        _renewing ??= _leases.KeepDuringAsync(_ => _released.Task, CancellationToken.None);
        var began = TimeProvider.System.GetTimestamp();
        for (var (holder, alive) = ("", began); await KeyAsync(cancellation) is { } key; await Task.Delay(Pause, cancellation))
        {
            if (key.ID != holder || await RunAsync(cancellation))
                (holder, alive) = (key.ID, TimeProvider.System.GetTimestamp());
            if (TimeProvider.System.GetElapsedTime(began, alive) > Leftover)
                throw new BusyException();
            if (TimeProvider.System.GetElapsedTime(alive) > StartupGracePeriod)
                await RemoveAsync(key.ID, cancellation);
        }
    }

    /// <summary>Removes this command's helpers, unless they have gone to somebody else, and releases the lease.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            if (_ours is not null)
                await RemoveAsync(_ours, CancellationToken.None);
        }
        finally
        {
            _released.TrySetResult(true);
            await (_renewing ?? Task.CompletedTask);
            await _leases.DisposeAsync();
        }
    }

    /// <summary>Whether somebody leads a helper. Those that only wait for one who was cut off do not count.</summary>
    private async Task<bool> RunAsync(CancellationToken cancellation)
    {
        foreach (var service in (await _objects.ServicesAsync(cancellation)).Where(HasKey))
        {
            if (service.Spec.TaskTemplate.ContainerSpec?.Args?.Contains("--to") != true && (await api.ListAsync<Types.Task>("/tasks", cancellation, ("service", service.ID))).Any(task => task.DesiredState == "running" && task.Status.State is "assigned" or "accepted" or "preparing" or "ready" or "starting" or "running"))
                return true;
        }
        return false;
    }

    private async Task RemoveAsync(string key, CancellationToken cancellation)
    {
        var services = await _objects.ServicesAsync(cancellation);
        if ((await KeyAsync(cancellation))?.ID != key)
            return;
        foreach (var service in services.Where(service => HasKey(service)
            || service.Spec.Name.StartsWith(Saving.RestoreTrial.Prefix, StringComparison.Ordinal)))
            await api.EnsureDeletedAsync($"/services/{service.ID}", cancellation);
        await api.EnsureDeletedAsync($"/secrets/{key}", cancellation);
    }

    private static bool HasKey(Types.Service service) => service.Spec.TaskTemplate.ContainerSpec?.Secrets?.Exists(secret => secret.SecretName == KeyName) == true;

    private async Task<Types.Secret?> KeyAsync(CancellationToken cancellation) => (await api.ListAsync<Types.Secret>("/secrets", cancellation)).FirstOrDefault(secret => secret.Spec.Name == KeyName);
}
