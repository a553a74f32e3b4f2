using Google.Protobuf;
using Skep.History;

namespace Skep.Api.Swarm.Requests;

/// <summary>Adds every request for a change to the history: who sent it, from where, what it was and how it ended. Reads are not in it, and neither is what the engine answers.</summary>
/// <param name="history">Null to keep none.</param>
internal sealed class RequestHistory(ClusterHistory? history, TimeProvider time)
{
    private const int MaxWords = 500;

    private readonly long[] _lastRefusals = new long[Enum.GetValues<Role>().Length];

    /// <summary>Does what a client asks for.</summary>
    public async Task<T> KeepAsync<T>(ApiContext context, Subject subject, Func<Task<T>> change)
    {
        if (history is null)
            return await change().ConfigureAwait(false);
        var (by, from) = context.Asker;
        var entry = new HistoryEntry { At = time.GetUtcNow(), Kind = subject.Kind, Name = subject.Name, What = subject.What, Service = subject.Kind == "service" ? subject.Name : null, By = by, From = from };
        try
        {
            var answer = await change().ConfigureAwait(false);
            if (subject is not { IsLease: true, What: "update" })
                history.Add(entry with { Why = "done" });
            return answer;
        }
        catch (Exception e) when (!(subject.IsLease && IsConflict(e)))
        {
            // The leader's own error lacks the gRPC prefix that the API adds.
            var words = (e.GetBaseException() is Leader.ControlException refusal ? refusal.Message : e.Message).ReplaceLineEndings(" ");
            history.Add(entry with { Why = $"refused: {(words.Length > MaxWords ? words[..MaxWords] : words)}" });
            throw;
        }
    }

    /// <summary>Adds a request that an engine carries out.</summary>
    public void Keep(Asker asker, Subject subject) => history?.Add(new()
    {
        At = time.GetUtcNow(),
        Kind = subject.Kind,
        Name = subject.Name,
        What = subject.What,
        Service = subject.Name,
        By = asker.By,
        From = asker.From,
        Why = "allowed",
    });

    /// <summary>A command that waits for a lease meets these refusals again and again.</summary>
    private static bool IsConflict(Exception e) =>
        e.GetBaseException() is Leader.ControlException { Error: Leader.ControlError.AlreadyExists or Leader.ControlError.OutOfSequence };

    /// <summary>Adds a request that was refused before it was read. One a second is kept of each role, so that nobody pushes the past out of the history.</summary>
    /// <param name="describe">Called only for a request that is kept.</param>
    public void KeepRefusal(Asker asker, Func<string> describe)
    {
        var now = time.GetUtcNow();
        if (Interlocked.Exchange(ref _lastRefusals[(int)asker.Permit.Role], now.ToUnixTimeSeconds()) != now.ToUnixTimeSeconds())
            history?.Add(new HistoryEntry { At = now, Kind = HistoryQuery.Requests, Name = describe(), What = "send", By = asker.By, From = asker.From, Why = $"refused: not for {asker.Permit}" });
    }

    /// <param name="store">The state before the request, which has the names of what is removed.</param>
    public static Subject SubjectOf(IMessage request, StateStore? store)
    {
        return request switch
        {
            Wire.CreateServiceRequest create => new("service", NameIn(create.Spec?.Annotations), "create"),
            Wire.UpdateServiceRequest { Rollback: Wire.UpdateServiceRequest.Types.Rollback.Previous } update => new("service", NameIn(update.Spec?.Annotations), "roll back"),
            Wire.UpdateServiceRequest update => new("service", NameIn(update.Spec?.Annotations), "update"),
            Wire.RemoveServiceRequest remove => new("service", NameOf(state => state.Services.GetValueOrDefault(remove.ServiceId)?.Spec?.Annotations), "remove"),
            Wire.RebalanceServicesRequest => new("swarm", "", "rebalance"),
            Wire.CreateNetworkRequest create => new("network", NameIn(create.Spec?.Annotations), "create"),
            Wire.RemoveNetworkRequest remove => new("network", NameOf(state => state.Networks.GetValueOrDefault(remove.NetworkId)?.Spec?.Annotations), "remove"),
            Wire.CreateSecretRequest create => new("secret", NameIn(create.Spec?.Annotations), "create"),
            Wire.UpdateSecretRequest update => new("secret", NameIn(update.Spec?.Annotations), "update"),
            Wire.RemoveSecretRequest remove => new("secret", NameOf(state => state.Secrets.GetValueOrDefault(remove.SecretId)?.Spec?.Annotations), "remove"),
            Wire.CreateConfigRequest create =>
                new("config", NameIn(create.Spec?.Annotations), "create", Leases.IsLease(create.Spec)),
            Wire.UpdateConfigRequest update when UserChangeIn(update) is { } change => change,
            Wire.UpdateConfigRequest update => new("config", NameIn(update.Spec?.Annotations), "update",
                Leases.IsRenewal(store?.Read(state => state.Configs.GetValueOrDefault(update.ConfigId)?.Spec), update.Spec)),
            Wire.RemoveConfigRequest remove => new("config", NameOf(state => state.Configs.GetValueOrDefault(remove.ConfigId)?.Spec?.Annotations), "remove"),
            Wire.PutNamespaceRequest put => new("namespace", put.Name, put.Version is null ? "create" : "update"),
            Wire.RemoveNamespaceRequest remove => new("namespace", remove.Name, "remove"),
            Wire.CreateTokenRequest create => new("join token", NameIn(new() { Name = create.Name }), "create"),
            Wire.RevokeTokenRequest revoke => new("join token", NameIn(new() { Name = revoke.Name }), "revoke"),
            Wire.ReplicateVolumeRequest replicate => new("volume", NameIn(new() { Name = replicate.Name }), "replicate"),
            Wire.UnreplicateVolumeRequest end => new("volume", NameIn(new() { Name = end.Name }),
                end.Discard ? "remove" : "end the replication of"),
            Wire.MoveReplicaRequest move => new("volume", NameIn(new() { Name = move.Name }),
                move.StandbyId.Length > 0 ? "replace the standby of" : move.Force ? "choose a copy of" : "move"),
            Wire.ApproveNodeRequest approve => new("node", HostnameOf(approve.NodeId), "approve"),
            Wire.UpdateNodeRequest update => new("node", HostnameOf(update.NodeId), "update"),
            Wire.RemoveNodeRequest remove => new("node", HostnameOf(remove.NodeId), "remove"),
            Wire.UpdateClusterRequest { Rotation: { } rotation } when rotation.WorkerJoinToken || rotation.ManagerJoinToken => new("swarm", "", "rotate the join token of"),
            Wire.UpdateClusterRequest { Rotation.ManagerUnlockKey: true } => new("swarm", "", "rotate the unlock key of"),
            _ => new("swarm", "", "update"),
        };

        Subject? UserChangeIn(Wire.UpdateConfigRequest update)
        {
            var present = store?.Read(state => state.Configs.GetValueOrDefault(update.ConfigId))?.Spec;
            if (present is not { Annotations.Name: UserList.ConfigName })
                return null;
            if (update.Spec is { Data.IsEmpty: false } wanted && wanted.Data != present.Data)
                return new("swarm", "", "rotate the API's CA of");
            var (old, now) = (new UserList(present.Annotations.Labels), new UserList(update.Spec?.Annotations?.Labels));
            if (now.Credentials.Except(old.Credentials).FirstOrDefault().Key is { } granted)
                return new("user", NameIn(new() { Name = granted }), $"grant {now.Find(granted)?.Permit} to");
            return old.Credentials.Keys.Except(now.Credentials.Keys).FirstOrDefault() is { } revoked ? new("user", revoked, "revoke") : null;
        }

        static string NameIn(Wire.Annotations? annotations) => annotations?.Name is not { } name ? "" : name.Length > MaxWords ? name[^MaxWords..] : name;
        string NameOf(Func<ClusterState, Wire.Annotations?> find) => NameIn(store?.Read(find));
        string HostnameOf(string nodeId) => store?.Read(state => state.Nodes.GetValueOrDefault(nodeId))?.Description?.Hostname ?? nodeId;
    }

    /// <param name="Kind">See <see cref="HistoryEntry.Kind"/>.</param>
    /// <param name="What">What the client asks for: create, update, remove.</param>
    /// <param name="IsLease">Whether the request takes or renews a lease.</param>
    public readonly record struct Subject(string Kind, string Name, string What, bool IsLease = false);
}
