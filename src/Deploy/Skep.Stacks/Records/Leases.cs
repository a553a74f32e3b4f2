using Skep.Stacks.Engine;

namespace Skep.Stacks.Records;

/// <summary>The leases of one command. Disposing it releases them.</summary>
/// <param name="activity">What the command does, for those who wait: "skep deploy".</param>
public sealed class Leases(DeployContext context, string activity) : IAsyncDisposable
{
    private const string Project = Docker.RecordLabels.ProjectLease;
    private const string Volume = "volume";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    private readonly List<Lease> _held = [];

    /// <returns>Who has locked a project; null if nobody has.</returns>
    public Task<string?> HolderAsync(string project, CancellationToken cancellation) =>
        new Lease(context, Project, project).HolderAsync(cancellation);

    /// <returns>False if it was held already.</returns>
    public Task<bool> LockProjectAsync(string project, TimeSpan timeout, CancellationToken cancellation) =>
        AcquireAsync(new(context, Project, project), timeout, cancellation);

    /// <summary>
    /// Locks the short-lived services of one of Skep's own stacks. Its other services can be deployed meanwhile.
    /// </summary>
    public Task LockHelpersAsync(string stack, TimeSpan timeout, CancellationToken cancellation) =>
        AcquireAsync(new(context, "stack", stack), timeout, cancellation);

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
    public Task PauseAsync(CancellationToken cancellation) => PauseAsync(PollInterval, cancellation);

    /// <inheritdoc cref="PauseAsync(CancellationToken)"/>
    public async Task PauseAsync(TimeSpan interval, CancellationToken cancellation)
    {
        await new Poller(context.Clock) { Interval = interval }.NextAsync(cancellation);
        await KeepAsync(cancellation);
    }

    /// <summary>Keeps the leases during work that does not poll. If one is lost, the work is cancelled.</summary>
    public async Task<T> KeepDuringAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(work);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var working = work(stop.Token);
        while (await Task.WhenAny(working, Task.Delay(TimeSpan.FromSeconds(1), context.Clock, CancellationToken.None)) != working)
        {
            try
            {
                await KeepAsync(CancellationToken.None);
            }
            catch (LeaseLostException e)
            {
                context.Progress.Report($"warning: {e.Message}");
                stop.CancelInline();
                break;
            }
            catch (CommandException)
            {
                // While the managers do not answer, nobody else can take a lease either.
            }
        }
        return await working;
    }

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
