using Google.Protobuf;
using Skep.Leader.Namespaces;

namespace Skep.Leader.Control;

/// <summary>Handles the writes of SwarmKit's control API. Each kind of object has its own file.</summary>
internal static class ControlApi
{
    public static IMessage Handle(Turn turn, IMessage request) => request switch
    {
        Wire.CreateNetworkRequest create => NetworkControl.Create(turn, create),
        Wire.RemoveNetworkRequest remove => NetworkControl.Remove(turn, remove),
        Wire.CreateServiceRequest create => ServiceControl.Create(turn, create),
        Wire.UpdateServiceRequest update => ServiceControl.Update(turn, update),
        Wire.RemoveServiceRequest remove => ServiceControl.Remove(turn, remove),
        Wire.RebalanceServicesRequest rebalance => Rebalancing.RebalanceInputs.Ask(turn, rebalance),
        Wire.UpdateNodeRequest update => NodeControl.Update(turn, update),
        Wire.RemoveNodeRequest remove => NodeControl.Remove(turn, remove),
        Wire.RemoveTaskRequest remove => TaskControl.Remove(turn, remove),
        Wire.CreateSecretRequest create => SecretControl.Create(turn, create),
        Wire.UpdateSecretRequest update => SecretControl.Update(turn, update),
        Wire.RemoveSecretRequest remove => SecretControl.Remove(turn, remove),
        Wire.CreateConfigRequest create => ConfigControl.Create(turn, create),
        Wire.UpdateConfigRequest update => ConfigControl.Update(turn, update),
        Wire.RemoveConfigRequest remove => ConfigControl.Remove(turn, remove),
        Wire.UpdateClusterRequest update => ClusterControl.Update(turn, update),
        Wire.PutNamespaceRequest put => NamespaceControl.Put(turn, put),
        Wire.RemoveNamespaceRequest remove => NamespaceControl.Remove(turn, remove),
        Wire.CreateTokenRequest create => TokenControl.Create(turn, create),
        Wire.RevokeTokenRequest revoke => TokenControl.Revoke(turn, revoke),
        Wire.ApproveNodeRequest approve => TokenControl.Approve(turn, approve),
        Wire.ReplicateVolumeRequest replicate => Replicas.ReplicaControl.Replicate(turn, replicate),
        Wire.UnreplicateVolumeRequest unreplicate => Replicas.ReplicaControl.Unreplicate(turn, unreplicate),
        Wire.MoveReplicaRequest move => Replicas.ReplicaControl.Move(turn, move),
        Wire.ReplicaReport report => Replicas.ReplicaReports.Answer(turn, report),
        _ => throw new ControlException(ControlError.Unimplemented, $"{request.Descriptor.Name} is not implemented"),
    };
}
