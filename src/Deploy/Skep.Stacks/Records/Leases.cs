using Skep.Stacks.Engine;

namespace Skep.Stacks.Records;

/// <summary>The leases of one command. Disposing it releases them.</summary>
/// <param name="activity">What the command does, for those who wait: "skep deploy".</param>
public sealed class Leases(DeployContext context, string activity) : IAsyncDisposable
{
    private const string Project = Docker.RecordLabels.ProjectLease;
    private const string Volume = "volume";

    private readonly List<Lease> _held = [];

    /// <returns>Who has locked a project; null if nobody has.</returns>
    public Task<string?> HolderAsync(string project, CancellationToken cancellation) =>
        new Lease(context, Project, project).HolderAsync(cancellation);

    /// <returns>False if it was held already.</returns>
    public Task<bool> LockProjectAsync(string project, TimeSpan timeout, CancellationToken cancellation) =>
        AcquireAsync(new(context, Project, project), timeout, cancellation);

    /// <summary>Waits until the project's lease is free or has expired, and does not take it.</summary>
    public Task WaitForProjectAsync(string project, TimeSpan timeout, CancellationToken cancellation) =>
        new Lease(context, Project, project).WaitAsync(timeout, PauseAsync, cancellation);

    /// <summary>Lets the leader undo a release if this command is killed. It does nothing if the caller has locked the project.</summary>
    /// <param name="digest">See <see cref="Docker.LeaseLabels.Release"/>.</param>
    public Task NoteReleaseAsync(string digest, CancellationToken cancellation) =>
        _held.Find(lease => lease.Kind == Project)?.NoteReleaseAsync(digest, cancellation) ?? Task.CompletedTask;

    /// <summary>
    /// Locks the short-lived services of one of Skep's own stacks. Its other services can be deployed meanwhile.
    /// </summary>
    public Task LockHelpersAsync(string stack, TimeSpan timeout, CancellationToken cancellation) =>
        AcquireAsync(new(context, "stack", stack), timeout, cancellation);

    /// <summary>Locks the keys on the hosts for a rotation. It waits only for a holder that has died.</summary>
    public Task LockClusterKeysAsync(CancellationToken cancellation) =>
        AcquireAsync(new(context, "key", "rotation"), TimeSpan.Zero, cancellation);

    public Task LockNodeAsync(string id, TimeSpan timeout, CancellationToken cancellation) =>
        AcquireAsync(new(context, "node", id), timeout, cancellation);

    /// <returns>False if all were held already.</returns>
    public async Task<bool> LockVolumesAsync(IEnumerable<string> volumes, TimeSpan timeout, CancellationToken cancellation)
    {
        var isNew = false;
        foreach (var volume in volumes.Distinct().Order(StringComparer.Ordinal))
        {
            // A deployer must not block a volume's owner. Its managers start no task on a volume that is being copied.
            var project = (await context.Api.PermitAsync(cancellation)).Project;
            if (project.Length == 0 || volume.StartsWith($"{project}_", StringComparison.Ordinal))
                isNew |= await AcquireAsync(new(context, Volume, volume), timeout, cancellation);
        }
        return isNew;
    }

    /// <summary>Locks volumes for a whole move, backup or restore. Their services can be deployed meanwhile.</summary>
    public async Task LockDataAsync(IEnumerable<string> volumes, TimeSpan timeout, CancellationToken cancellation)
    {
        foreach (var volume in volumes.Distinct().Order(StringComparer.Ordinal))
            await AcquireAsync(new(context, Docker.RecordLabels.DataLease, volume), timeout, cancellation);
    }

    /// <inheritdoc cref="Lease.KeepAsync"/>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        foreach (var lease in _held)
            await lease.KeepAsync(cancellation);
    }

    /// <summary>Waits between two polls, and keeps the leases.</summary>
    public Task PauseAsync(CancellationToken cancellation) => PauseAsync(Poller.DefaultInterval, cancellation);

    /// <inheritdoc cref="PauseAsync(CancellationToken)"/>
    public async Task PauseAsync(TimeSpan interval, CancellationToken cancellation)
    {
        await Task.Delay(interval, context.Clock, cancellation);
        await KeepAsync(cancellation);
    }

    /// <inheritdoc cref="LeaseRenewal"/>
    public LeaseRenewal Renew(CancellationToken cancellation) => new(context, this, cancellation);

    public async Task ReleaseAsync()
    {
        foreach (var lease in Enumerable.Reverse(_held))
            await lease.ReleaseAsync();
        _held.Clear();
    }

    public async ValueTask DisposeAsync() => await ReleaseAsync();

    private async Task<bool> AcquireAsync(Lease lease, TimeSpan timeout, CancellationToken cancellation)
    {
        if (_held.Exists(held => held.Title == lease.Title))
            return false;
        await lease.AcquireAsync(activity, timeout, PauseAsync, cancellation);
        _held.Add(lease);
        return true;
    }
}
