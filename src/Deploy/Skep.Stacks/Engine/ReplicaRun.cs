using Skep.Docker;
using Skep.Planning.Volumes;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Asks the leader to change a volume's replication, and waits. The hosts do the work, also if this command is killed.</summary>
internal sealed class ReplicaRun(DeployContext context, Leases leases, TimeSpan timeout)
{
    /// <summary>An agent repeats what has failed, and some errors pass.</summary>
    private static readonly TimeSpan s_errorTimeout = TimeSpan.FromSeconds(30);

    public async Task RunAsync(ReplicaStep step, CancellationToken cancellation)
    {
        var replicas = context.Api.Replicas;
        await leases.KeepAsync(cancellation);
        await (step.Change == ReplicaChange.Revert
            ? replicas.RemoveAsync(step.Volume, force: false, cancellation)
            : replicas.UpdateAsync(step.Volume, step.Size, step.Owner.Id, step.Standby.Id, cancellation));
        try
        {
            await WaitAsync(step, cancellation);
        }
        catch (Exception e) when (e is (CommandException and not LeaseLostException) or OperationCanceledException)
        {
            await CancelAsync(step.Volume);
            throw;
        }
    }

    /// <summary>Until a change has ended, the former data is untouched, and the services can go on with it.</summary>
    private async Task CancelAsync(string volume)
    {
        var replicas = context.Api.Replicas;
        try
        {
            await (await replicas.StatusAsync(volume, CancellationToken.None) switch
            {
                { State: ReplicationState.Creating or ReplicationState.Converting } =>
                    replicas.RemoveAsync(volume, force: false, CancellationToken.None),
                ({ State: ReplicationState.Reverting } or { IsGrowing: true }) and var status =>
                    replicas.UpdateAsync(volume, status.Size, ownerId: "", standbyId: "", CancellationToken.None),
                _ => Task.CompletedTask,
            });
        }
        catch (DockerException e)
        {
            context.Progress.Report($"{volume}: cannot cancel the change: {e.Message}");
        }
    }

    private async Task WaitAsync(ReplicaStep step, CancellationToken cancellation)
    {
        var wait = new TaskWait(context, timeout: null, leases);
        var (last, since) = (default(ReplicationStatus), TimeSpan.Zero);
        while (await wait.NextAsync(() => context.Api.Replicas.StatusAsync(step.Volume, cancellation), cancellation) is { } status)
        {
            if (step.Change != ReplicaChange.Revert
                && status is { IsChanging: false, IsGrowing: false, State: not ReplicationState.Unavailable })
                return;
            if (status != last)
                (last, since) = (status, wait.Elapsed);
            // A copy takes as long as its data needs.
            var isCopying = status.State is ReplicationState.Converting or ReplicationState.Reverting;
            var isStuck = status.Error.Length > 0 ? wait.Elapsed - since > s_errorTimeout : !isCopying && wait.Elapsed - since > timeout;
            if (isStuck || (await context.Api.Nodes.FindAsync(step.Owner.Id, cancellation))?.Status.State is null or NodeState.Down)
                throw new CommandException($"cannot {(step.Change == ReplicaChange.Grow ? "grow" : "convert")} the volume {step.Volume}: "
                    + (status.Error.Length > 0 ? status.Error : $"it is stuck ({status}). See: skep doctor"));
            context.Progress.Waiting($"{step.Volume}: {(status is { IsGrowing: true, IsChanging: false } ? "growing" : status)}");
        }
        if (step.Change != ReplicaChange.Revert)
            throw new CommandException($"somebody has ended the replication of {step.Volume} during the deployment");
    }
}
