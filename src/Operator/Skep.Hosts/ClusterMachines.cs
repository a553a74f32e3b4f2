using System.Collections.Concurrent;
using Skep.Hosts.Nodes;
using Skep.Machines;
using Skep.Planning.Nodes;
using Skep.Stacks;
using Skep.Stacks.Nodes;

namespace Skep.Hosts;

/// <summary>
/// The machines behind the groups in cluster.yaml. All that skep makes for a cluster have one tag, and only these are ever destroyed. What exists is asked of the provider each
/// time, so a run that was cut off leaves no machine that the next one does not find.
/// </summary>
public sealed class ClusterMachines : IDisposable
{
    /// <summary>Machines that have not come up when nothing has happened for so long, or for as long as the others took, are given up.</summary>
    private static readonly TimeSpan LeastPatience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan FirstPatience = TimeSpan.FromMinutes(5);

    private readonly string _tag;
    private readonly bool _usesPrivateNetwork;
    private readonly List<(MachineGroup Group, IMachineDriver Driver)> _groups;
    private readonly TimeProvider _clock;
    private readonly long _began;
    private readonly HashSet<string> _ordered = [];
    private readonly ConcurrentDictionary<string, string> _refused = new();
    private Task _order = Task.CompletedTask;
    private List<(MachineGroup Group, Machine Machine)> _machines = [];
    private List<(MachineGroup Group, Machine Machine)> _strays = [];
    private HashSet<string> _surplus = [];
    private TimeSpan? _lastNews;
    private bool _isSeen;

    /// <exception cref="CommandException">A group's driver or its settings are wrong.</exception>
    public ClusterMachines(ClusterSpec spec, TimeProvider clock, Func<string, MachineTemplate, IMachineDriver> open)
    {
        (_clock, _began) = (clock, clock.GetTimestamp());
        _tag = spec.MachineTag ?? throw new InvalidOperationException("Machines without a tag could not be told from others.");
        _usesPrivateNetwork = spec.UsesPrivateNetwork == true;
        _groups = [.. spec.Groups.Select(group => (group, open(group.Driver, group.Settings)))];
    }

    /// <summary>Whether the machines of a new cluster are at one provider and in one region, where they can share a private network.</summary>
    public static bool MayShareNetwork(ClusterSpec spec) => spec is { ClusterId: null, Hosts: [], UsesPrivateNetwork: null }
        && spec.Groups.DistinctBy(group => (group.Driver, group.Settings.Settings.GetValueOrDefault("region"))).Count() == 1;

    /// <summary>The same for machines that were created by name, when the first of them joins.</summary>
    public static bool MayShareNetwork(ClusterSpec spec, IReadOnlyList<Machine> machines) =>
        spec is { ClusterId: null, Hosts: [], UsesPrivateNetwork: null }
        && machines.DistinctBy(machine => machine.Region).Count() == 1
        && machines.Where(machine => machine.Address is not null).All(machine => machine.PrivateAddress is not null);

    /// <summary>Only a warning, because some providers' private networks span regions.</summary>
    /// <returns>Null unless machines of several regions are to use their private addresses.</returns>
    public static string? RegionWarning(ClusterSpec spec, IReadOnlyList<Machine> machines) =>
        spec?.UsesPrivateNetwork == true && machines.Select(machine => machine.Region).Distinct().ToList() is [_, _, ..] regions
            ? $"this cluster uses private addresses, so the private networks of {string.Join(" and ", regions)} must be connected. "
                + "Otherwise, create a cluster with 'private-network: false' in its cluster.yaml"
            : null;

    /// <summary>The machines that are wanted and do not exist.</summary>
    public IEnumerable<(MachineGroup Group, string Name)> Missing => _groups.SelectMany(pair => pair.Group.MissingBeside(Names).Select(name => (pair.Group, name)));

    /// <summary>The machines that are to be destroyed, as <see cref="ChooseSurplusAsync"/> has decided.</summary>
    public IEnumerable<Machine> Surplus => _machines.Select(pair => pair.Machine).Where(machine => _surplus.Contains(machine.Name));

    /// <summary>Whether a group has more machines than its count and its max.</summary>
    public bool AreTooMany => _groups.Exists(pair => pair.Group.SurplusOf(Names, _ => 0).Any());

    /// <summary>The names of all machines that exist.</summary>
    public IEnumerable<string> Names => _machines.Select(pair => pair.Machine.Name);

    /// <summary>The file with the private key for the machines; null for ssh's own choice.</summary>
    public string? Identity => _groups.Select(pair => pair.Driver.Identity).FirstOrDefault(identity => identity is not null);

    /// <summary>Whether no further machines will come up.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The wanted machines that did not come up, with the reasons.</summary>
    public IReadOnlyDictionary<string, string> Lost => Away.ToDictionary(name => name, name =>
        _refused.GetValueOrDefault(name) ?? _machines.FirstOrDefault(pair => pair.Machine.Name == name).Machine switch
        {
            null => "the machine does not exist. Create it with: skep apply",
            { State: MachineState.Off } => $"the machine is stopped. Start it with: skep machine start {name}",
            _ => $"the machine was created but did not start. Recreate it with: skep machine rm {name} && skep apply",
        });

    /// <summary>Whether machines may still come up, of this run or of one that was cut off a moment ago.</summary>
    private bool IsAwaited
    {
        get
        {
            var booting = _machines.Where(pair => IsNew(pair.Machine)).Select(pair => pair.Machine.Name).Concat(_ordered).ToHashSet();
            return Away.Any(name => booting.Contains(name) && !_refused.ContainsKey(name));
        }
    }

    /// <summary>The wanted machines that are not up.</summary>
    private IEnumerable<string> Away => _groups
        .SelectMany(pair => Names.Where(pair.Group.Has).Except(_surplus).Except(pair.Group.ExtrasOf(Names.Except(_surplus))))
        .Concat(Missing.Select(machine => machine.Name))
        .Except(Active.Select(pair => pair.Machine.Name));

    private IEnumerable<(MachineGroup Group, Machine Machine)> Active => _machines.Where(pair => pair.Machine is { State: MachineState.Active, Address: not null } && !_surplus.Contains(pair.Machine.Name));

    /// <summary>Asks the providers what exists.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        if (_order.IsFaulted)
            await _order;
        var isOrdered = _order.IsCompleted;
        var before = Active.Count();
        var machines = new List<(MachineGroup Group, Machine Machine)>();
        foreach (var (group, driver) in _groups)
            machines.AddRange((await driver.ListAsync(_tag, cancellation)).Select(machine => (group, machine)));
        _machines = machines.FindAll(pair => pair.Group.Has(pair.Machine.Name));
        _strays = [.. machines.ExceptBy(Names, pair => pair.Machine.Name)];
        // What was there before this run says nothing about how long machines take.
        if (_isSeen && Active.Count() > before)
            _lastNews = _clock.GetElapsedTime(_began);
        _isSeen = true;
        var patience = _lastNews is { } last ? last + (last > LeastPatience ? last : LeastPatience) : FirstPatience;
        IsComplete = isOrdered && (!IsAwaited || _clock.GetElapsedTime(_began) > patience);
    }

    /// <summary>Decides which machines go from groups that are too large: the empty ones first.</summary>
    /// <param name="api">Null if there is no cluster.</param>
    /// <returns>What destroying them costs.</returns>
    public async Task<IReadOnlyList<NodeCost>> ChooseSurplusAsync(DockerApi? api, NodeGuard guard, CancellationToken cancellation)
    {
        var groups = _groups.Select(pair => pair.Group).Where(group => group.SurplusOf(Names, _ => 0).Any()).ToList();
        var costs = api is null ? null : await AssessAsync(api, guard, Names.Where(name => groups.Exists(group => group.Has(name))), cancellation);
        _surplus = [.. groups.SelectMany(group => group.SurplusOf(Names, name => costs?.RankOf(name) ?? 0))];
        return costs?.Of(_surplus) ?? [];
    }

    /// <summary>What it would cost to destroy these machines.</summary>
    public Task<MachineCosts> AssessAsync(DockerApi api, NodeGuard guard, IEnumerable<string> names, CancellationToken cancellation)
    {
        var targets = _machines.Where(pair => pair.Machine is { State: MachineState.Active, Address: not null })
            .ToLookup(pair => pair.Machine.Name, pair => TargetOf(pair.Group, pair.Machine));
        return MachineCosts.ReadAsync(api, guard, [.. names.Select(name => (name, targets[name].FirstOrDefault()))], NodeAction.Destroy, cancellation);
    }

    /// <summary>The machines that have the cluster's tag, and belong to none of its groups and hosts.</summary>
    public IEnumerable<(Machine Machine, IMachineDriver Driver)> StraysBeside(IEnumerable<HostSpec> hosts)
    {
        var listed = hosts.Select(host => host.Target.Host).ToHashSet();
        return _strays.Where(pair => !listed.Contains(pair.Machine.Address ?? "")).Select(pair => (pair.Machine, DriverOf(pair.Group)));
    }

    /// <summary>The machines that stay, and have another size than their group says.</summary>
    public IEnumerable<(Machine Machine, IMachineDriver Driver, string Size)> OfOtherSize =>
        from pair in _machines
        let size = pair.Group.Settings.Settings.GetValueOrDefault("size")
        where size is { Length: > 0 } && pair.Machine.Size.Length > 0 && pair.Machine.Size != size && !_surplus.Contains(pair.Machine.Name)
        select (pair.Machine, DriverOf(pair.Group), size);

    /// <summary>What the missing machines will cost, for people to read.</summary>
    public async Task<IReadOnlyList<string>> PricesAsync(CancellationToken cancellation)
    {
        var lines = new List<string>();
        foreach (var missing in Missing.GroupBy(pair => pair.Group))
        {
            var (size, price) = await PriceAsync(missing.Key, cancellation);
            lines.Add(
                $"{Amounts.Say((missing.Count(), "machine"))} at "
                + $"{missing.Key.Driver}{(size.Length > 0 ? $", size {size}" : "")}{(price is null ? "" : $", {price} per machine and hour")}: "
                + $"{missing.First().Name}{(missing.Count() > 1 ? $" to {missing.Last().Name}" : "")}");
        }
        return lines;
    }

    /// <summary>What one machine costs an hour, by the name of its group.</summary>
    /// <exception cref="CommandException">That is not known of one group.</exception>
    public async Task<Dictionary<string, decimal>> CostsAsync(CancellationToken cancellation)
    {
        var costs = new Dictionary<string, decimal>();
        foreach (var (group, _) in _groups)
            costs[group.Name] = group.Cost ?? CostIn((await PriceAsync(group, cancellation)).Price) ?? throw new CommandException(
                $"max-cost needs the price of {group.Name}, but its provider does not report one. Set it in the group, "
                + "for example cost: 0.05");
        return costs;
    }

    /// <summary>Orders machines beyond the count of their group.</summary>
    /// <exception cref="CommandException">The provider refuses some.</exception>
    public async Task OrderAsync(MachineGroup group, IReadOnlyList<string> names, CancellationToken cancellation)
    {
        if (await _groups.First(pair => pair.Group.Name == group.Name).Driver.CreateAsync(new MachineOrder(names, _tag), cancellation) is { Count: > 0 } refused)
            throw new CommandException(
                $"the provider refused to create {string.Join(", ", refused.Keys)}: {refused.Values.First()}");
    }

    /// <summary>Begins to order the missing machines. It goes on while the first ones join already; <see cref="LookAsync"/> tells if it fails.</summary>
    public void Order(CancellationToken cancellation)
    {
        var missing = Missing.GroupBy(pair => pair.Group, pair => pair.Name).ToList();
        _ordered.UnionWith(missing.SelectMany(names => names));
        IsComplete = !IsAwaited;
        _order = Task.WhenAll(missing.Select(async names =>
        {
            foreach (var (name, reason) in await _groups.First(pair => pair.Group == names.Key).Driver.CreateAsync(new MachineOrder([.. names], _tag), cancellation))
                _refused[name] = reason;
        }));
    }

    /// <summary>Where ssh reaches those of these machines that have an address.</summary>
    public IReadOnlyDictionary<string, SshTarget> TargetsOf(IReadOnlySet<string> names) => _machines
        .Where(pair => pair.Machine.Address is not null && names.Contains(pair.Machine.Name)).DistinctBy(pair => pair.Machine.Name)
        .ToDictionary(pair => pair.Machine.Name, pair => TargetOf(pair.Group, pair.Machine));

    /// <summary>The machines that are up, as hosts of the cluster.</summary>
    public IReadOnlyList<HostSpec> Hosts => [.. Active.DistinctBy(pair => pair.Machine.Name).Select(pair =>
        new HostSpec(TargetOf(pair.Group, pair.Machine), pair.Group.Role)
        {
            Address = _usesPrivateNetwork ? pair.Machine.PrivateAddress : null,
            Machine = pair.Machine.Name,
            IsNew = _ordered.Contains(pair.Machine.Name) || IsNew(pair.Machine),
            Availability = pair.Group.Availability,
            Labels = pair.Group.Labels,
            HasHostAccess = pair.Group.HasHostAccess,
        })];

    /// <summary>Destroys the machines that are wanted no more and that have left the cluster.</summary>
    /// <returns>The names of the destroyed machines.</returns>
    public async Task<IReadOnlyList<string>> DestroySurplusAsync(IReadOnlyList<NodeFacts> nodes, ISsh ssh,
        CancellationToken cancellation)
    {
        var members = nodes.Select(node => node.Machine).ToHashSet();
        return await DestroyAsync(_machines.FindAll(pair =>
            _surplus.Contains(pair.Machine.Name) && !members.Contains(pair.Machine.Name)), ssh, cancellation);
    }

    public Task DestroyAsync(string name, ISsh ssh, CancellationToken cancellation) =>
        DestroyAsync(_machines.FindAll(pair => pair.Machine.Name == name), ssh, cancellation);

    internal static decimal? CostIn(string? price) => decimal.TryParse(price?.Trim('$', '€', '£', ' '), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var cost) ? cost : null;

    private async Task<(string Size, string? Price)> PriceAsync(MachineGroup group, CancellationToken cancellation)
    {
        var size = group.Settings.Settings.GetValueOrDefault("size") ?? MachineDrivers.SettingsOf(group.Driver).FirstOrDefault(setting => setting.Key == "size")?.Default ?? "";
        return (size, size.Length > 0 ? await _groups.First(pair => pair.Group == group).Driver.PriceAsync(size, cancellation) : null);
    }

    private async Task<IReadOnlyList<string>> DestroyAsync(
        List<(MachineGroup Group, Machine Machine)> surplus, ISsh ssh, CancellationToken cancellation)
    {
        await Concurrently.ForEachAsync(surplus, 8, (pair, stop) =>
            DriverOf(pair.Group).DestroyAsync(pair.Machine, stop), cancellation);
        await ssh.ForgetAsync(
            surplus.Where(pair => pair.Machine.Address is not null).Select(pair => TargetOf(pair.Group, pair.Machine)), cancellation);
        return [.. surplus.Select(pair => pair.Machine.Name)];
    }

    private IMachineDriver DriverOf(MachineGroup group) => _groups.First(pair => pair.Group == group).Driver;

    private bool IsNew(Machine machine) => machine.State != MachineState.Off && _clock.GetUtcNow() - machine.Created < FirstPatience;

    private SshTarget TargetOf(MachineGroup group, Machine machine)
    {
        var (user, port) = _groups.First(pair => pair.Group == group).Driver.Login;
        return new SshTarget(user, machine.Address!, port);
    }

    public void Dispose()
    {
        foreach (var (_, driver) in _groups)
            driver.Dispose();
    }
}
