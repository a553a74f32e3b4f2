using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Api.Swarm.Conversion;

namespace Skep.Api.Swarm;

/// <summary>Makes the swarm's part of /info and /_ping.</summary>
internal sealed class SwarmInfo(SwarmAccess swarm) : ISwarmInfo
{
    private const string TwoManagers = """
        WARNING: Running Swarm in a two-manager configuration. This configuration provides
                 no fault tolerance, and poses a high risk to lose control over the cluster.
                 Refer to https://docs.docker.com/engine/swarm/admin_guide/ to configure the
                 Swarm for fault-tolerance.
        """;

    public string PingStatus => swarm.Lifecycle.Status.State switch
    {
        LocalNodeState.Active => swarm.IsWorker ? "active/worker" : "active/manager",
        var state => WordOf(state),
    };

    public bool LacksLeader => !swarm.IsWorker && swarm.Lifecycle.Status is { State: LocalNodeState.Active, LeaderId: "" };

    public bool IsManagedByEngine => swarm.Lifecycle.Status.IsManagedByEngine;

    public bool IsManagedBySkepd => swarm.Lifecycle.Status.IsManagedBySkepd;

    public Task LookAtEngineAsync(CancellationToken cancellation) => swarm.Lifecycle.LookAtEngineAsync(cancellation);

    public bool AllowsEngine(string space) => swarm.Store?.Read(state => state.Namespaces.GetValueOrDefault(space))?.Spec.Allow.Contains(Wire.Reach.Engine) == true;

    public bool AllowsHostAccess(string space) => swarm.Store?.Read(state => state.Namespaces.GetValueOrDefault(space))?.Spec.Allow.Count > 0;

    public void NoteRefusal(History.Asker asker, string endpoint, string? term) =>
        swarm.Requests.KeepRefusal(asker, () => Requests.RefusedCall.Describe(swarm, asker.Permit.Namespace, endpoint, term));

    public ValueTask<JsonObject> GetInfoAsync(string space, CancellationToken cancellationToken)
    {
        var status = swarm.Lifecycle.Status;
        var info = new Types.Info
        {
            NodeID = status.NodeId,
            NodeAddr = status.NodeAddr,
            LocalNodeState = WordOf(status.State),
            Error = status.State == LocalNodeState.Locked ? SwarmAccess.Locked : status.Error,
        };
        if (swarm.Store is not null)
            AddCluster(info, space);
        return ValueTask.FromResult((JsonObject)JsonSerializer.SerializeToNode(info, GoJson.TypeOf<Types.Info>())!);
    }

    private void AddCluster(Types.Info info, string space)
    {
        var (cluster, nodes, managers) = swarm.Read(space, state => (state.Cluster, state.Nodes.Count, state.Managers.Values.Where(manager => manager.IsMember).ToList()));
        info.ControlAvailable = true;
        info.Cluster = cluster?.ToInfo();
        info.Nodes = nodes;
        info.Managers = managers.Count;
        info.RemoteManagers = [.. managers.OrderBy(m => m.RaftId).Select(m => new Types.Peer { NodeID = m.HostNodeId, Addr = m.Addr })];
        if (managers.Count == 2)
            info.Warnings = [TwoManagers];
    }

    private static string WordOf(LocalNodeState state) => state switch
    {
        LocalNodeState.Inactive => "inactive",
        LocalNodeState.Pending => "pending",
        LocalNodeState.Active => "active",
        LocalNodeState.Locked => "locked",
        _ => "error",
    };
}
