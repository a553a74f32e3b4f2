using Skep.Leader;

namespace Skep.Simulation.Managers;

/// <summary>What operators do with managers: join, replace one whose disk is lost, promote and demote. Tried until it is done.</summary>
internal sealed class Operator(World world)
{
    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(500);

    private ulong _nextRaftId = 100;

    public async Task JoinAsync(ManagerHost host, ulong raftId)
    {
        await UntilDoneAsync(manager => manager.SubmitAsync(new AddManager(new State.Manager { Id = host.ManagerId, RaftId = raftId, Addr = host.Address, Joining = true })));
        host.Join(raftId);
        while (!Votes(host))
        {
            host.Start();
            await world.Loop.Delay(Retry / 10);
        }
        await ShowAsync(host);
    }

    /// <summary>Has every host be a manager: one that was demoted is promoted, one whose disk is lost replaced.</summary>
    public async Task HaveAllVoteAsync()
    {
        // A new leader may still commit a demotion that its predecessor left unanswered.
        await UntilDoneAsync(manager => manager.ReadBarrierAsync());
        // A request to leave that timed out may still take effect, after its host was looked at.
        while (world.Managers.FirstOrDefault(host => !Votes(host)) is { } host)
        {
            while (!Votes(host))
            {
                if (host.IsLost || IsStranded(host))
                    await ReplaceAsync(host, _nextRaftId++);
                else
                    await SetRoleAsync(host, Wire.NodeRole.Manager);
                await world.Loop.Delay(Retry);
            }
        }
    }

    private async Task ReplaceAsync(ManagerHost host, ulong newRaftId)
    {
        world.Faults.Add("managers replaced");
        await UntilDoneAsync(manager => manager.SubmitAsync(new RemoveManager(host.ManagerId)));
        await UntilDoneAsync(manager => manager.CallAsync<Wire.RemoveNodeResponse>(new Wire.RemoveNodeRequest { NodeId = host.ManagerId, Force = true }));
        host.Replace($"{host.Name}.{newRaftId}");
        await JoinAsync(host, newRaftId);
    }

    /// <summary>docker node ls shows the host of a manager, also where there is no engine.</summary>
    public Task ShowAsync(ManagerHost host) => UntilDoneAsync(manager => manager.SubmitAsync(new HostWithoutEngine(host.ManagerId, host.Name, host.Address.Split(':')[0])));

    /// <summary>docker node promote, or demote. The cluster takes it in or refuses; the host follows by itself.</summary>
    public async Task SetRoleAsync(ManagerHost host, Wire.NodeRole role)
    {
        if (world.Leader?.Process is not { } leader || leader.Store.Read(state => state.Nodes.GetValueOrDefault(host.ManagerId)) is not { } node)
            return;
        var spec = node.Spec.Clone();
        spec.DesiredRole = role;
        try
        {
            await leader.Service.CallAsync<Wire.UpdateNodeResponse>(new Wire.UpdateNodeRequest { NodeId = node.Id, NodeVersion = node.Meta.Version, Spec = spec });
        }
        catch (ControlException e)
        {
            world.Trace.Note($"{host.Name} does not become a {role}: {e.Message}");
        }
    }

    /// <summary>Demotes and promotes, with a pause after each.</summary>
    public async Task ChangeMindAsync(ManagerHost host, TimeSpan pause)
    {
        foreach (var role in (Wire.NodeRole[])[Wire.NodeRole.Worker, Wire.NodeRole.Manager])
        {
            await SetRoleAsync(host, role);
            await world.Loop.Delay(pause);
        }
    }

    /// <summary>A standby without an engine cannot hear of its promotion once all managers that it knows are gone.</summary>
    private bool IsStranded(ManagerHost host) => host.Skepd?.Life.Notes?.Present is { Standby: true } file
        && !world.Witness.State.Managers.Values.Any(manager => manager.IsVoter && file.Peers.Any(peer => peer.Addr == manager.Addr));

    private bool Votes(ManagerHost host) => host.Process is { } process && process.Membership.IsVoter(process.RaftId)
        && world.Witness.State.Managers.GetValueOrDefault(host.ManagerId) is { IsVoter: true } manager && manager.RaftId == process.RaftId;

    private async Task UntilDoneAsync(Func<IManager, Task> change)
    {
        while (true)
        {
            try
            {
                if (world.Leader?.Process is { } leader)
                {
                    await change(leader.Service);
                    return;
                }
            }
            catch (ControlException e) when (e.Error == ControlError.NotFound)
            {
                // Done before, and the answer was lost.
                return;
            }
            catch (ControlException e)
            {
                world.Trace.Note($"a change of the managers is tried again: {e.Message}");
            }
            await world.Loop.Delay(Retry);
        }
    }
}
