using System.Security.Cryptography;
using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Nodes;
using Skep.Machines;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;

namespace Skep.Operations.Provisioning;

/// <summary>A cluster with its provider and its machines.</summary>
public sealed class Fleet(string file, string cluster, IMachineDriver driver) : IDisposable
{
    public string Cluster => cluster;

    public IMachineDriver Driver => driver;

    /// <summary>In a dry run, a missing cluster.yaml is not created.</summary>
    public bool IsDryRun { get; init; }

    public string File => file;

    public OperationContext Context { get; init; } = new();

    /// <summary>For work on the machines over ssh.</summary>
    internal OperationContext HostContext => Context with { Ssh = Context.Ssh.ForMachines(driver.Identity) };

    internal ISsh OpenSsh() => Context.OpenSsh(HostContext.Ssh);

    /// <summary>The chosen cluster. Without a template, it is that of the machine groups in this folder's cluster.yaml.</summary>
    /// <exception cref="CommandException">No cluster is chosen, or its template is wrong.</exception>
    public static Fleet Open(OperationContext context, bool isDryRun = false)
    {
        if (ClusterHome.Here is { Active: null, DefaultFile: var plain } && System.IO.File.Exists(plain)
            && ClusterFile.Open(plain) is { Groups: [var group, ..], MachineTag: not null } spec)
            return new Fleet(plain, spec.Name,
                context.OpenProvider(group.Driver, group.Settings))
            { Context = context, IsDryRun = isDryRun };
        var cluster = ClusterHome.Here.Chosen;
        var (driver, template) = ClusterHome.Here.TemplateOf(cluster);
        return new Fleet(ClusterHome.Here.FileOf(cluster), cluster,
            context.OpenProvider(driver, template))
        { Context = context, IsDryRun = isDryRun };
    }

    /// <summary>What the cluster's file says. The file is written if there is none yet.</summary>
    public ClusterSpec Spec()
    {
        if (!System.IO.File.Exists(File))
        {
            var tag = ClusterFile.NewMachineTag(cluster, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4)));
            if (IsDryRun)
                return new ClusterSpec { Name = cluster, MachineTag = tag };
            TextFile.Write(File, ClusterFile.Set(ClusterFile.Write(new ClusterSpec { Name = cluster }), "machines", tag));
        }
        return ClusterFile.Open(File);
    }

    /// <summary>The machines that skep made for this cluster.</summary>
    public Task<IReadOnlyList<Machine>> OwnAsync(CancellationToken cancellation) => driver.ListAsync(Spec().MachineTag, cancellation);

    /// <summary>Finds machines by name. Those that skep did not make are found too, since belt's machines have no tag.</summary>
    /// <param name="patterns">Names, or many as in node[1:40].</param>
    /// <exception cref="CommandException">A machine does not exist.</exception>
    public async Task<IReadOnlyList<Machine>> FindAsync(IEnumerable<string> patterns, CancellationToken cancellation)
    {
        var names = Names(patterns);
        var machines = (await driver.ListAsync(tag: null, cancellation)).ToLookup(machine => machine.Name);
        var tag = Spec().MachineTag!;
        var missing = names.Where(name => !machines[name].Any()).ToList();
        return missing.Count == 0
            ? [.. names.Select(name => machines[name].OrderByDescending(machine => machine.Tags.Contains(tag)).First())]
            : throw new NoMachineException($"there {(missing.Count == 1 ? "is no machine" : "are no machines")} "
                + $"{Amounts.Shorten(missing)}. See: skep machine ls");
    }

    public static IReadOnlyList<string> Names(IEnumerable<string> patterns) => [.. patterns.SelectMany(HostPattern.Expand).Select(target => target.Host).Distinct()];

    /// <summary>Where ssh reaches a machine.</summary>
    /// <exception cref="CommandException">It has no address yet.</exception>
    public SshTarget TargetOf(Machine machine) => new(driver.Login.User, machine.Address ?? throw new CommandException($"{machine.Name} has no address yet. Wait for it: skep status --wait active=1"), driver.Login.Port);

    /// <summary>Asks the cluster's managers, one after the other until one answers.</summary>
    /// <param name="except">Managers that are not asked, because they are about to stop.</param>
    /// <returns>Null if no manager answers, or as long as there is none.</returns>
    public async Task<T?> AskManagersAsync<T>(Func<ManagerLink, Task<T>> ask, CancellationToken cancellation, IReadOnlySet<SshTarget>? except = null)
        where T : class
    {
        var spec = Spec();
        using var ssh = OpenSsh();
        foreach (var manager in Managers(spec, await OwnAsync(cancellation)).Where(manager => except?.Contains(manager) != true))
        {
            using var link = new ManagerLink(ssh.Connect(manager, spec.ManagerSocket), manager);
            try
            {
                return await ask(link);
            }
            catch (CommandException)
            {
                // Another manager may answer.
            }
        }
        return null;
    }

    /// <summary>What it costs to take these machines away.</summary>
    /// <returns>Null if no manager answers.</returns>
    public async Task<IReadOnlyList<NodeCost>?> CostsAsync(
        IReadOnlyList<Machine> machines, NodeAction action, NodeGuard guard, CancellationToken cancellation) => Spec().ClusterId is null
        ? []
        : await AskManagersAsync(async link =>
        {
            var targets = machines.Select(machine => (machine.Name, machine.Address is null ? null : TargetOf(machine))).ToList();
            return (await MachineCosts.ReadAsync(link.Api, guard, targets, action, cancellation)).Of(machines.Select(machine => machine.Name));
        }, cancellation);

    /// <summary>Drains a machine's node while some work restarts the machine. Without a node or a manager, it only does the work.</summary>
    public async Task MaintainAsync(Machine machine, NodeGuard guard, Func<Task> work, CancellationToken cancellation)
    {
        var host = machine.Address is null ? null : TargetOf(machine);
        async Task<Tuple<SshTarget, NodeFacts?>> FindAsync(ManagerLink link) => Tuple.Create(
            link.Host!, (await link.NodesAsync(cancellation)).FirstOrDefault(node => node.IsReady && node.Host == host?.ToString()));
        // The only manager is asked again when it is back.
        var found = host is null ? null : await AskManagersAsync(FindAsync, cancellation, except: new HashSet<SshTarget> { host })
            ?? await AskManagersAsync(FindAsync, cancellation);
        if (found is not (var manager, { } own))
        {
            await work();
            return;
        }
        using var ssh = OpenSsh();
        using var api = ssh.Connect(manager, Spec().ManagerSocket);
        await new NodeDrain(api, guard, Context.Clock, text => Context.Errors.WriteLine($"{machine.Name}: {text}"))
            .MaintainAsync(own.Id, work, cancellation);
    }

    /// <summary>Lets hosts leave a cluster that ends, as far as they can be reached.</summary>
    public async Task LetGoAsync(IReadOnlyList<SshTarget> hosts, CancellationToken cancellation)
    {
        var nodes = await AskManagersAsync(link => link.NodesAsync(cancellation), cancellation) ?? [];
        using var ssh = OpenSsh();
        foreach (var host in hosts)
        {
            try
            {
                if (nodes.FirstOrDefault(node => node.Host == host.ToString()) is { } node)
                    await ClusterMaker.LeaveAsync(ssh, host, node.Id, cancellation);
            }
            catch (CommandException e)
            {
                Context.Errors.WriteLine($"{host}: {e.Message}. On that host, run: docker swarm leave --force");
            }
        }
    }

    /// <summary>Where ssh reaches the managers, whether the file names them or has a group of them. Those that are switched off would only take time.</summary>
    internal IEnumerable<SshTarget> Managers(ClusterSpec spec, IReadOnlyList<Machine> machines)
    {
        var reached = machines.Where(machine => machine.Address is not null).ToLookup(machine => machine.State == MachineState.Off);
        var ofGroups = reached[false].Where(machine => spec.Groups.Any(group => group.Role == HostRole.Manager && group.Has(machine.Name)));
        return spec.Managers.Select(host => host.Target).Concat(ofGroups.Select(TargetOf)).Except(reached[true].Select(TargetOf));
    }

    public void Dispose() => driver.Dispose();

    public static string StateOf(Machine machine) =>
        machine.State switch { MachineState.New => "new", MachineState.Active => "active", _ => "off" };
}
