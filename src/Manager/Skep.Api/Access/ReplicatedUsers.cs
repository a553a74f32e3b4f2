using Skep.Leader;

namespace Skep.Api.Access;

/// <summary>The users in this manager's state, and whether a quorum confirms that state.</summary>
/// <param name="manager">Gives null while this host is no running manager.</param>
public sealed class ReplicatedUsers(Func<IManager?> manager, TimeProvider time)
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(50);

    private Parsed? _parsed;
    private volatile bool _isCutOff;

    /// <summary>Null if the state has no list. It may be outdated, except just after <see cref="ConfirmAsync"/>.</summary>
    public UserList? List
    {
        get
        {
            if (manager()?.Store.Read(state => state.Configs.ByName(UserList.ConfigName)) is not { } config)
                return null;
            if (_parsed is not { } parsed || !ReferenceEquals(parsed.Config, config))
            {
                // A newer format may restrict users in ways that this version does not see.
                var labels = config.Spec.Annotations.Labels;
                _parsed = parsed = new(config, new(Docker.RecordFormat.IsKnown(labels) ? labels : []));
            }
            return parsed.List;
        }
    }

    /// <summary>Waits until the state has all grants and revocations that any manager has acknowledged.</summary>
    /// <returns>False without a quorum. Only the first call after its loss waits for an election.</returns>
    public async Task<bool> ConfirmAsync(CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        while (manager() is { } running)
        {
            try
            {
                await running.ReadBarrierAsync(cancellation);
                _isCutOff = false;
                return true;
            }
            catch (ControlException)
            {
                if (_isCutOff |= time.GetElapsedTime(began) > ManagerService.LeaderPatience)
                    break;
                await Task.Delay(s_poll, time, cancellation);
            }
        }
        return false;
    }

    private sealed record Parsed(Wire.Config Config, UserList List);
}
