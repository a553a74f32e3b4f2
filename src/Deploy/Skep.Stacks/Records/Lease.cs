using System.Globalization;
using Skep.Docker;
using Skep.Stacks.Engine;

namespace Skep.Stacks.Records;

/// <summary>Another command holds a lease, and has not released it in time.</summary>
public class LeaseBusyException(string message) : CommandException(message);

/// <summary>
/// Lets one command at a time change a project, a volume or a node. A lease is a config whose labels change only by
/// compare-and-swap. It has expired when a waiting command has seen the same version for <see cref="Duration"/>, so no
/// two clocks need to agree. A released lease is never taken again, so anybody may delete it.
/// </summary>
/// <param name="kind">project, volume, data, node, stack or key.</param>
internal sealed class Lease(DeployContext context, string kind, string subject) : IHeldLease
{
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(5);

    private readonly string _name = RecordLabels.LeaseOf(kind, subject);
    private readonly string _token = context.NewId();
    private readonly DockerApi _api = context.Api.WithoutLeases();
    private string _id = "";
    private string _holder = "";
    private string _release = "";
    private long? _renewedAt;
    private long _renewals;

    public string Kind => kind;

    public string Title => $"{kind} {subject}";

    public LeaseToken Token => new(_id, _token);

    /// <returns>Who holds it, or did until it expired; null if it is free.</returns>
    public async Task<string?> HolderAsync(CancellationToken cancellation) =>
        await ReadAsync(cancellation) is { } config && TokenOf(config).Length > 0 ? HolderOf(config) : null;

    /// <param name="activity">What the holder does, for those who wait: "skep deploy".</param>
    /// <param name="timeout">Zero to wait only for a holder that has died.</param>
    /// <param name="pause">Waits between two attempts.</param>
    /// <exception cref="LeaseBusyException">Somebody else still holds it after the timeout.</exception>
    public async Task AcquireAsync(
        string activity, TimeSpan timeout, Func<CancellationToken, Task> pause, CancellationToken cancellation)
    {
        _holder = $"{activity} by {context.User}";
        await UntilFreeAsync(timeout, pause, async config =>
        {
            if (config is not null && IsVoid(config))
            {
                await _api.Configs.EnsureDeletedAsync(config.ID, cancellation);
                config = null;
            }
            return await TryWriteAsync(config, _token, cancellation);
        }, cancellation);
        context.Api.Hold(this);
    }

    /// <summary>Waits as <see cref="AcquireAsync"/> does, but writes nothing.</summary>
    public Task WaitAsync(TimeSpan timeout, Func<CancellationToken, Task> pause, CancellationToken cancellation) =>
        UntilFreeAsync(timeout, pause, _ => Task.FromResult(true), cancellation);

    /// <summary>Stores <see cref="LeaseLabels.Release"/>.</summary>
    /// <inheritdoc cref="KeepAsync" path="/exception"/>
    public Task NoteReleaseAsync(string digest, CancellationToken cancellation)
    {
        (_release, _renewedAt) = (digest, null);
        return KeepAsync(cancellation);
    }

    /// <summary>Renews it if that is due. Call it before each write, and every few seconds.</summary>
    /// <exception cref="LeaseLostException">Somebody else has taken it.</exception>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        while (_renewedAt is not { } renewed || context.Clock.GetElapsedTime(renewed) >= RenewalInterval)
        {
            var config = await ReadAsync(cancellation);
            if (config is null || TokenOf(config) != _token)
            {
                var taker = config is null ? "the leader or another command" : HolderOf(config);
                throw new LeaseLostException($"the lock on {Title} expired, and {taker} took it");
            }
            var began = context.Clock.GetTimestamp();
            // A slow answer leaves less of the lease, but enough.
            if (await TryWriteAsync(config, _token, cancellation) && context.Clock.GetElapsedTime(began) < Duration / 2)
                return;
        }
    }

    /// <summary>Does nothing if somebody else holds it. If the managers do not answer, it expires by itself.</summary>
    public async Task ReleaseAsync()
    {
        context.Api.Drop(this);
        try
        {
            var config = await ReadAsync(CancellationToken.None);
            if (config is not null && TokenOf(config) == _token && await TryWriteAsync(config, token: "", CancellationToken.None))
                await _api.Configs.EnsureDeletedAsync(config.ID, CancellationToken.None);
        }
        catch (CommandException e)
        {
            context.Progress.Report($"note: could not release the lock on {Title}, "
                + $"which expires in {Duration.TotalSeconds:0} s: {e.Message}");
        }
    }

    /// <param name="take">Gets the free or expired lease, and returns false if somebody else was faster.</param>
    private async Task UntilFreeAsync(
        TimeSpan timeout, Func<CancellationToken, Task> pause, Func<Types.Config?, Task<bool>> take, CancellationToken cancellation)
    {
        var (clock, seen) = (context.Clock, context.SeenLeases);
        var (began, first) = (clock.GetTimestamp(), default((string, ulong)?));
        for (; ; await pause(cancellation))
        {
            var asked = clock.GetTimestamp();
            var config = await ReadAsync(cancellation);
            // The holder could not renew it during an outage.
            if (clock.GetElapsedTime(asked) > RenewalInterval)
                seen.Clear();
            if (config is not null && !IsVoid(config) && seen.TryAdd(VersionOf(config), clock.GetTimestamp()))
            {
                // A killed command leaves several leases. Watching them all from now lets them expire together.
                var all = await _api.Configs.ListAsync(cancellation, Filter.Label(RecordLabels.Kind, RecordLabels.Lease));
                foreach (var outdated in seen.Keys.Except(all.Select(VersionOf)))
                    seen.TryRemove(outdated, out _);
                foreach (var other in all)
                    seen.TryAdd(VersionOf(other), clock.GetTimestamp());
            }
            var isFree = config is null || IsVoid(config)
                || clock.GetElapsedTime(seen.GetOrAdd(VersionOf(config), clock.GetTimestamp())) > Duration;
            if (isFree && await take(config))
                return;
            var isRenewed = config is not null && (first ??= VersionOf(config)) != VersionOf(config);
            if (timeout == TimeSpan.Zero ? isRenewed : clock.GetElapsedTime(began) > timeout + Duration)
                throw new LeaseBusyException(
                    $"{Title} is locked: {HolderOf(config)} is still running. Nothing was changed; try again later");
            context.Progress.Waiting($"waiting for {HolderOf(config)}, which has locked {Title}");
        }
    }

    private static (string, ulong) VersionOf(Types.Config config) => (config.ID, config.Version.Index);

    private static string TokenOf(Types.Config config) => config.Spec.Labels?.GetValueOrDefault(LeaseLabels.Token) ?? "";

    private static bool IsVoid(Types.Config config) =>
        TokenOf(config).Length == 0 || config.Spec.Labels!.ContainsKey(RecordLabels.Borrower);

    private static string HolderOf(Types.Config? config) =>
        config?.Spec.Labels?.GetValueOrDefault(LeaseLabels.Holder) ?? "another command";

    private Task<Types.Config?> ReadAsync(CancellationToken cancellation) =>
        _api.ConfigRecords.FindAsync(_name, cancellation);

    /// <returns>False if somebody else wrote first.</returns>
    private async Task<bool> TryWriteAsync(Types.Config? present, string token, CancellationToken cancellation)
    {
        var began = context.Clock.GetTimestamp();
        var labels = new Dictionary<string, string>
        {
            [RecordLabels.Kind] = RecordLabels.Lease,
            [LeaseLabels.Holder] = _holder,
            [LeaseLabels.Token] = token,
            [LeaseLabels.Renewals] = (++_renewals).ToString(CultureInfo.InvariantCulture),
            [LeaseLabels.Recover] = context.IsRecovery ? "false" : "true",
        };
        if (_release.Length > 0)
            labels[LeaseLabels.Release] = _release;
        if (await RecordConfigs.TryWriteAsync(
            _api, present, _name, labels, "A running skep command holds this lock.\n"u8.ToArray(), cancellation) is not { } id)
            return false;
        (_id, _renewedAt) = (id, began);
        return true;
    }
}
