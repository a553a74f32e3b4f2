using Skep.Leader.Certificates;
using Skep.Leader.Nodes;

namespace Skep.Leader.Control;

/// <summary>docker swarm update, and the rotation of join tokens.</summary>
internal static class ClusterControl
{
    public static Wire.UpdateClusterResponse Update(Turn turn, Wire.UpdateClusterRequest request)
    {
        if (request.ClusterId.Length == 0 || request.ClusterVersion is null || request.Spec is null)
            throw new ControlException(ControlError.InvalidArgument, "invalid argument");
        var spec = ClusterSpecs.Complete(request.Spec.Clone());
        ClusterSpecs.Validate(spec);
        var present = turn.State.Cluster;
        if (present is null || present.Id != request.ClusterId)
            throw new ControlException(ControlError.NotFound, $"cluster {request.ClusterId} not found");
        Refusals.ThrowIfOutOfSequence(request.ClusterVersion, present.Meta);
        // A prepared root is one for that version only.
        var root = RootUpdate.Of(present, spec.CaConfig, present.Meta.Version.Index == request.ClusterVersion.Index ? request.RootCa : null);
        var rotation = request.Rotation ?? new Wire.KeyRotation();

        var cluster = present.Clone();
        cluster.Spec = spec;
        cluster.RootCa = root.Clone();
        // The key is kept only in the root.
        spec.CaConfig.SigningCaCert = Google.Protobuf.ByteString.Empty;
        spec.CaConfig.SigningCaKey = Google.Protobuf.ByteString.Empty;
        if (rotation.WorkerJoinToken)
            cluster.RootCa.JoinTokens.Worker = ClusterRoot.NewJoinToken(turn, cluster.RootCa.CaCert);
        if (rotation.ManagerJoinToken)
            cluster.RootCa.JoinTokens.Manager = ClusterRoot.NewJoinToken(turn, cluster.RootCa.CaCert);
        UnlockKeys.Update(turn, cluster, rotation.ManagerUnlockKey);
        LockedOut.ForgetExpired(turn, cluster);
        turn.Emit(new Mutation { PutCluster = new PutCluster { Cluster = cluster }, Saved = true });
        return new Wire.UpdateClusterResponse { Cluster = ClusterRedaction.Redact(cluster) };
    }
}
