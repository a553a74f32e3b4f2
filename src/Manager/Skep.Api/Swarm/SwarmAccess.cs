using Google.Protobuf;
using Skep.Api.Swarm.Access;
using Skep.History;
using Skep.Leader;
using Skep.Leader.Allocation;
using Skep.Leader.Recovery;
using Skep.State.Namespaces;

namespace Skep.Api.Swarm;

/// <summary>Gives access to the manager and its state. If there is none, the errors are stock's.</summary>
/// <param name="history">Gets every request for a change, with its result; null to keep none.</param>
internal sealed class SwarmAccess(ISwarmLifecycle lifecycle, TimeProvider time, ClusterHistory? history = null)
{
    public const string NotInSwarm = "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect this node to swarm and try again.";
    public const string Locked = "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to unlock it.";
    public const string Preparing = "This node is not a swarm manager. Manager is being prepared or has trouble connecting to the cluster.";

    public const string Worker = "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. "
        + "Please run this command on a manager node or promote the current node to a manager.";

    /// <summary>How long a request may wait for its commit, as in stock.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan LeaderPoll = TimeSpan.FromMilliseconds(50);

    private NamespaceStates? _namespaces;

    public RequestHistory Requests { get; } = new(history, time);

    public ISwarmLifecycle Lifecycle => lifecycle;

    /// <summary>Whether the engine beside this daemon is in a swarm, while the daemon itself is no manager.</summary>
    public bool IsWorker => lifecycle.Manager is null && lifecycle.Status is { State: LocalNodeState.Active, ManagerId.Length: 0 };

    /// <summary>The committed state; null while this daemon serves no cluster.</summary>
    public StateStore? Store => lifecycle.Manager?.Store;

    /// <exception cref="ApiException">503: this daemon is not a manager, or its manager is not ready.</exception>
    public IManager Manager => lifecycle.Manager ?? throw new ApiException(503, lifecycle.Status.State switch
    {
        LocalNodeState.Inactive => NotInSwarm,
        LocalNodeState.Locked => Locked,
        LocalNodeState.Active when IsWorker => Worker,
        LocalNodeState.Error when lifecycle.Status.Error is [_, ..] error => $"This node is not a swarm manager: {error}",
        _ => Preparing,
    });

    /// <summary>Reads the state for whoever sent a request, under the store's lock. Return only references, and convert them afterwards.</summary>
    /// <param name="context">If its asker is limited to a namespace or a project, the state has nothing else.</param>
    public T Read<T>(ApiContext context, Func<ClusterState, T> read) => context.Asker.Permit.Project is [_, ..] project
        ? read(Read(context.Namespace, new ProjectScope(project, space: "").Narrow))
        : Read(context.Namespace, read);

    /// <exception cref="ApiException">403: there is no such namespace.</exception>
    public T Read<T>(string space, Func<ClusterState, T> read)
    {
        var store = Manager.Store;
        if (space.Length == 0)
            return store.Read(read);
        if (_namespaces is not { } states || states.Store != store)
            _namespaces = states = new(store, NetworkKinds.IsPredefined);
        return read(states.Of(space) ?? throw NoNamespace(space));
    }

    /// <summary>Waits until this manager has everything that was committed before the call, even during an election. Returns at once when there is no cluster.</summary>
    /// <exception cref="ApiException">503: there was no leader for some seconds. The message is stock's.</exception>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        while (lifecycle.Manager is { } manager)
        {
            try
            {
                await manager.ReadBarrierAsync(cancellation).ConfigureAwait(false);
                return;
            }
            catch (ControlException refusal)
            {
                if (time.GetElapsedTime(began) > ManagerService.LeaderPatience)
                    throw ControlRefusal.ToApi(refusal);
                await Task.Delay(LeaderPoll, time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Sends a request to the manager, and waits for the commit.</summary>
    /// <param name="warnings">Gets what was changed in the request because of the sender's role.</param>
    /// <exception cref="ApiException">The request was refused. Code and message are stock's.</exception>
    public async Task<TResponse> CallAsync<TResponse>(IMessage request, ApiContext context, List<string>? warnings = null)
        where TResponse : IMessage<TResponse>
    {
        var space = context.Namespace;
        var refusal = context.Asker.Permit == Permit.All ? null : Manager.Store.Read(state =>
        {
            if (space.Length > 0 && !state.Namespaces.ContainsKey(space))
                throw NoNamespace(space);
            var guard = new WriteGuard(state, context.Asker);
            (warnings ?? []).AddRange(guard.Prepare(request));
            return guard.RefusalOf(request);
        });
        if (request is Wire.RemoveConfigRequest remove)
            refusal ??= Manager.Store.Read(state => OwnData.InUse(state, remove));
        if (request is Wire.CreateServiceRequest or Wire.UpdateServiceRequest)
            refusal ??= Manager.Store.Read(state => ProxyNames.RefusalOf(state, request));
        Stamp(request, context.Asker);
        var call = new ControlCall(request) { Leases = context.Leases, Permit = context.Asker.Permit };
        try
        {
            return await Requests.KeepAsync(context, RequestHistory.SubjectOf(request, Store), async () => refusal is null
                ? (TResponse)await SubmitAsync(call, context.Aborted).ConfigureAwait(false)
                : throw refusal).ConfigureAwait(false);
        }
        catch (ApiException e) when (space.Length > 0)
        {
            throw new ApiException(e.StatusCode, InnerNames.Narrow(e.Message, space), e);
        }
    }

    /// <summary>Changes this host's membership.</summary>
    /// <param name="what">The command: init, join, leave or unlock.</param>
    /// <exception cref="ApiException">The request was refused.</exception>
    public Task<T> ChangeHostAsync<T>(string what, Func<Task<T>> change, ApiContext context) => Requests.KeepAsync(context, new("swarm", "", what), () => LifecycleRefusal.MapAsync(change));

    public Task ChangeHostAsync(string what, Func<Task> change, ApiContext context) => ChangeHostAsync(what, async () =>
    {
        await change().ConfigureAwait(false);
        return true;
    }, context);

    private static ApiException NoNamespace(string space) => new(403,
        $"there is no namespace {space}. An admin can create it: skep namespace create {space}");

    /// <summary>Replaces whatever stamp a lease was sent with.</summary>
    private void Stamp(IMessage request, Asker asker)
    {
        var (id, lease) = request switch
        {
            Wire.CreateConfigRequest create => ("", create.Spec?.Annotations),
            Wire.UpdateConfigRequest update => (update.ConfigId, update.Spec?.Annotations),
            _ => ("", null),
        };
        if (lease?.Labels.GetValueOrDefault(RecordLabels.Kind) != RecordLabels.Lease)
            return;
        lease.Labels.Remove(LeaseLabels.Stamp);
        if (asker.Credential is { } credential)
            lease.Labels[LeaseLabels.Stamp] =
                Manager.Store.Read(state => new LeaseStamp(asker.Permit, credential).ToLabel(state, lease, id));
    }

    /// <summary>Sends an input to the leader, and waits for its answer.</summary>
    /// <exception cref="ApiException">The request was refused. Code and message are stock's.</exception>
    public async Task<TReply> SubmitAsync<TReply>(Input<TReply> input, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            return await Manager.SubmitAsync(input, both.Token).ConfigureAwait(false);
        }
        catch (ControlException refusal)
        {
            throw ControlRefusal.ToApi(refusal);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new ApiException(500, "rpc error: code = DeadlineExceeded desc = context deadline exceeded");
        }
    }
}
