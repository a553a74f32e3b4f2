using Skep.Stacks;

namespace Skep.Volumes.Helpers;

/// <summary>Somebody else has the <see cref="HelperLock"/>.</summary>
internal sealed class BusyException() : CommandException($"somebody else moves or saves a volume now, and only one can be done at a time: try again later. See: docker stack ps {VolumeProgram.Stack}");

/// <summary>Lets one command at a time work on volumes. Who has it has made the secret with the helpers' key; helpers that nobody leads show that their command was cut off.</summary>
internal sealed class HelperLock(DockerApi api)
{
    public const string KeyName = $"{VolumeProgram.Stack}_key";

    /// <summary>Helpers of a command that was cut off end by themselves within this time.</summary>
    private static readonly TimeSpan Leftover = TimeSpan.FromSeconds(60);

    /// <summary>Who has taken the lock has a helper within this time.</summary>
    private static readonly TimeSpan Beginning = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    private readonly StackObjects _objects = VolumeProgram.Objects(api);
    private string? _ours;

    /// <returns>The id of the secret.</returns>
    /// <exception cref="CommandException">Somebody else has it.</exception>
    public async Task<string> TakeAsync(HelperKey key, CancellationToken cancellation)
    {
        await WaitAsync(cancellation);
        try
        {
            return _ours = await api.CreateAsync("/secrets/create", new Types.SecretSpec { Name = KeyName, Labels = new() { [DockerLabels.Stack] = VolumeProgram.Stack }, Data = Encoding.ASCII.GetBytes(key.Text) }, cancellation);
        }
        catch (CommandException e) when (e.Message.Contains("already exists", StringComparison.Ordinal))
        {
            // Two began at the same moment.
            throw new BusyException();
        }
    }

    /// <summary>Does nothing if it was never taken, or has gone to somebody else with the end of the helpers.</summary>
    public async Task ReleaseAsync()
    {
        if (_ours is not null && (await KeyAsync(CancellationToken.None))?.ID == _ours)
            await RemoveAsync(CancellationToken.None);
    }

    /// <summary>Waits until nobody works with helpers, and removes those that were left.</summary>
    /// <exception cref="BusyException">Somebody does.</exception>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        for (var (holder, alive) = ("", began); await KeyAsync(cancellation) is { } key; await Task.Delay(Pause, cancellation))
        {
            if (key.ID != holder || await RunAsync(cancellation))
                (holder, alive) = (key.ID, TimeProvider.System.GetTimestamp());
            if (TimeProvider.System.GetElapsedTime(began, alive) > Leftover)
                throw new BusyException();
            if (TimeProvider.System.GetElapsedTime(alive) > Beginning)
                await RemoveAsync(cancellation);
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

    private async Task RemoveAsync(CancellationToken cancellation)
    {
        foreach (var service in (await _objects.ServicesAsync(cancellation)).Where(service => HasKey(service) || service.Spec.Name.StartsWith(Saving.RestoreTrial.Prefix, StringComparison.Ordinal)))
            await api.DeleteAsync($"/services/{service.ID}", cancellation);
        if (await KeyAsync(cancellation) is { } key)
            await api.DeleteAsync($"/secrets/{key.ID}", cancellation);
    }

    private static bool HasKey(Types.Service service) => service.Spec.TaskTemplate.ContainerSpec?.Secrets?.Exists(secret => secret.SecretName == KeyName) == true;

    private async Task<Types.Secret?> KeyAsync(CancellationToken cancellation) => (await api.ListAsync<Types.Secret>("/secrets", cancellation)).FirstOrDefault(secret => secret.Spec.Name == KeyName);
}
