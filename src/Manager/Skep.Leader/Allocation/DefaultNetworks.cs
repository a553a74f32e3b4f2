namespace Skep.Leader.Allocation;

/// <summary>Creates the networks of a new cluster: ingress, and the names host and bridge for networks that every node has by itself.</summary>
internal static class DefaultNetworks
{
    // The specs are SwarmKit's. Empty fields are chosen when the network is allocated.
    public static void CreateIngress(Turn turn, string owner)
    {
        if (NetworkKinds.IngressOf(turn.State, owner) is not null)
            return;
        Put(turn, new Wire.NetworkSpec
        {
            Ingress = true,
            Annotations = new Wire.Annotations { Name = Wire.FullName.Of("ingress", owner) },
            DriverConfig = new Wire.Driver(),
            Ipam = new Wire.IPAMOptions { Driver = new Wire.Driver() },
        });
    }

    public static void CreatePredefined(Turn turn)
    {
        foreach (var name in new[] { "bridge", "host" })
        {
            if (turn.State.Networks.Values.Any(n => NetworkKinds.IsPredefined(n) && n.Spec.Annotations.Name == name))
                continue;
            Put(turn, new Wire.NetworkSpec
            {
                Annotations = new Wire.Annotations { Name = name, Labels = { [NetworkKinds.PredefinedLabel] = "true" } },
                DriverConfig = new Wire.Driver { Name = name },
            });
        }
    }

    private static void Put(Turn turn, Wire.NetworkSpec spec) =>
        turn.Emit(new Mutation { PutNetwork = new PutNetwork { Network = new Wire.Network { Id = turn.Ids.NextId(), Spec = spec } } });
}
