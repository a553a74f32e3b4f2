using Skep.Stacks.Records;

namespace Skep.Volumes.Moving;

/// <summary>Lets one move, backup or restore at a time work on a volume. Work on other volumes goes on.</summary>
internal static class DataLock
{
    /// <param name="activity">For those who wait: "skep volume move".</param>
    /// <exception cref="LeaseBusyException">Another command has one of the volumes.</exception>
    public static Task<T> RunAsync<T>(VolumeContext context, string activity, IReadOnlyList<MovePlan> plans,
        Func<CancellationToken, Task<T>> work, CancellationToken cancellation) =>
        RunAsync(context, activity, plans.SelectMany(plan => plan.LockedNames), async locked =>
        {
            foreach (var plan in plans)
                await plan.RefreshAsync(context.Api, locked);
            return await work(locked);
        }, cancellation);

    /// <summary>For work without a plan.</summary>
    public static async Task<T> RunAsync<T>(VolumeContext context, string activity, IEnumerable<string> names,
        Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        var volumes = names.ToHashSet();
        await using var leases = new Leases(context.Deploy, activity);
        await leases.LockDataAsync(volumes, context.Timeout, cancellation);
        return await leases.KeepDuringAsync(async locked =>
        {
            // The command that had the lock may have been killed.
            await context.Helpers.RemoveAsync(volumes, locked);
            await new PauseRecovery(context).RunAsync(volumes, locked);
            return await work(locked);
        }, cancellation);
    }
}
