namespace Skep.Capacity;

/// <summary>The quantity that a <see cref="CostCheck"/> compares.</summary>
internal enum CheckedQuantity
{
    /// <summary>The CPU time in ms for each node that joins.</summary>
    JoinMs,

    /// <summary>The CPU time in ms for each task's life, on a manager that is alone.</summary>
    StartMs,

    /// <summary>The cores that the leader uses at rest.</summary>
    Cores,

    /// <summary>The leader's memory.</summary>
    MemoryBytes,

    /// <summary>The bytes of log for each task until it runs.</summary>
    StartLogBytes,
}

/// <summary>A measurement that was used for no constant. It shows how far off predictions are.</summary>
/// <param name="Measured">The measured value, in the unit of <paramref name="Quantity"/>.</param>
internal sealed record CostCheck(string What, CheckedQuantity Quantity, double Measured, string From, int Managers = 1, int Nodes = 1, int Tasks = 0)
{
    /// <summary>The factor between the measured and the predicted value, in whichever direction; at least 1.</summary>
    public double OffBy(CapacityModel model)
    {
        var ratio = Measured / Predicted(model);
        return Math.Max(ratio, 1 / ratio);
    }

    public double Predicted(CapacityModel model)
    {
        var costs = model.Costs;
        var leader = model.Leader(new Demand(Nodes, Tasks, 0), Managers, Managers);
        return Quantity switch
        {
            CheckedQuantity.JoinMs => costs.JoinMs,
            CheckedQuantity.StartMs => costs.StartLeaderMs + costs.StartReplicaMs + costs.StartSessionMs,
            CheckedQuantity.Cores => leader.Cores,
            CheckedQuantity.MemoryBytes => leader.MemoryBytes,
            CheckedQuantity.StartLogBytes => costs.StartLogBytes,
            _ => throw new InvalidOperationException($"no prediction for {Quantity}"),
        };
    }
}
