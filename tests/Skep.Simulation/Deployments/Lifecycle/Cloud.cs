using Skep.Machines;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>The provider of the machines of the one group.</summary>
internal sealed class Cloud(Datacenter datacenter)
{
    private readonly List<Machine> _machines = [];

    public IReadOnlyList<Machine> Machines => _machines;

    public void Create(string name)
    {
        if (_machines.Exists(machine => machine.Name == name))
            return;
        var (cluster, server) = (datacenter.Cluster, ServerOf(name));
        var machine = new Machine(cluster.NewId(), name, MachineState.New, null) { Created = cluster.Clock.Wall };
        _machines.Add(machine);
        // A machine that takes 20 s longer than all others is given up, by design.
        cluster.Loop.After(cluster.Between(2, 15), () =>
        {
            if (_machines.IndexOf(machine) is not (>= 0 and var index))
                return;
            _machines[index] = machine with { State = MachineState.Active, Address = server.Address };
            server.IsOn = true;
        });
    }

    public void Destroy(Machine machine)
    {
        if (_machines.RemoveAll(other => other.Id == machine.Id) == 0)
            return;
        var server = ServerOf(machine.Name);
        datacenter.CheckLoss(server, server.Data);
        datacenter.Disrupt(server, "is destroyed", isForGood: true, server.Wipe);
    }

    /// <summary>In a disaster.</summary>
    public void LoseAll() => _machines.Clear();

    private Server ServerOf(string name) => datacenter.Servers.Single(server => server.Name == name);
}
