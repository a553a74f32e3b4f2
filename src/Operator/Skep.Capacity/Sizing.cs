namespace Skep.Capacity;

/// <summary>
/// What each manager must be able to do when as many have failed as may fail. It must carry the churn with half its cores, and take over the nodes of the
/// failed managers before they count as down.
/// </summary>
internal sealed class Sizing
{
    /// <summary>The rest of the cores is for bursts: a manager that is always busy answers late.</summary>
    public const double MostUsedAtRest = 0.5;

    /// <summary>Three heartbeats of 5 s. A node that has not come back by then counts as down, and its tasks are started elsewhere.</summary>
    public const double ReturnSeconds = 15;

    public Sizing(CapacityModel model, Uncertainty uncertainty, Demand demand, int managers)
    {
        Managers = managers;
        MayFail = (managers - 1) / 2;
        var alive = managers - MayFail;
        (Leader, Follower) = (model.Leader(demand, managers, managers), model.Follower(demand, managers, managers));
        var atWorst = model.Leader(demand, managers, alive);
        CoresAtRest = atWorst.Cores * uncertainty.Cpu / MostUsedAtRest;
        CoresForReturn = (atWorst.Cores + (model.ReturnCpuSeconds(demand, managers, alive) / ReturnSeconds)) * uncertainty.Cpu;
        Machine = MachineSize.For(CoresNeeded, atWorst.MemoryBytes * uncertainty.Memory, model.Disk(demand).DiskBytes * uncertainty.Log);
    }

    public int Managers { get; }

    /// <summary>How many managers may fail while the rest can still commit.</summary>
    public int MayFail { get; }

    /// <summary>The predicted load while all managers live, without uncertainty.</summary>
    public ManagerLoad Leader { get; }

    /// <summary>The same for each of the other managers. It means nothing when there are none.</summary>
    public ManagerLoad Follower { get; }

    /// <summary>The cores needed for the churn, uncertainty included.</summary>
    public double CoresAtRest { get; }

    /// <summary>The cores needed while the nodes of failed managers come over, uncertainty included.</summary>
    public double CoresForReturn { get; }

    public double CoresNeeded => Math.Max(CoresAtRest, CoresForReturn);

    public MachineSize Machine { get; }
}
