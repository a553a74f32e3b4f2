using Skep.Stacks.Engine;
using Skep.Work;

namespace Skep.Stacks.Records;

/// <summary>Keeps leases during work that does not poll, until it is disposed.</summary>
public sealed class LeaseRenewal : IAsyncDisposable
{
    private readonly TaskCompletionSource _disposed = new();
    private readonly CancellationTokenSource _stop;
    private readonly Task _renewing;

    internal LeaseRenewal(DeployContext context, Leases leases, CancellationToken cancellation)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _renewing = RenewAsync(context, leases);
    }

    /// <summary>Cancelled with the command, or when a lease is lost. An interrupted command keeps its leases for the undo.</summary>
    public CancellationToken Token => _stop.Token;

    public async ValueTask DisposeAsync()
    {
        _disposed.TrySetResult();
        await _renewing;
        _stop.Dispose();
    }

    private async Task RenewAsync(DeployContext context, Leases leases)
    {
        while (!await _disposed.Task.EndsWithinAsync(TimeSpan.FromSeconds(1), context.Clock))
        {
            try
            {
                await leases.KeepAsync(CancellationToken.None);
            }
            catch (LeaseLostException e)
            {
                context.Progress.Report($"warning: {e.Message}");
                _stop.CancelInline();
                return;
            }
            catch (CommandException)
            {
                // While the managers do not answer, nobody else can take a lease either.
            }
        }
    }
}
