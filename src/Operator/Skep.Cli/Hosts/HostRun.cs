using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Skep.Cli.Automation;
using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Addons;
using Skep.Hosts.Nodes;
using Skep.Planning.Nodes;
using Skep.Stacks;
using Skep.Stacks.Nodes;

namespace Skep.Cli.Hosts;

/// <summary>One run of skep up or skep apply, with its output on the terminal.</summary>
/// <param name="spec">What the file says.</param>
internal sealed class HostRun(ParseResult arguments, HostOptions options, ClusterSpec spec, string file)
{
    /// <summary>In clusters of more hosts, only what is done on managers is told one by one. Whatever fails is named at the end.</summary>
    private const int FewHosts = 50;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly TextWriter _output = CommonOptions.TextOutput(arguments.GetValue(options.Json));

    /// <summary>The file with the private key, for hosts whose provider names one.</summary>
    public string? Identity { get; init; }

    /// <summary>Whether the hosts are machines that a provider made, which ssh does not know yet.</summary>
    public bool HasNewHosts { get; init; }

    /// <summary>
    /// What this run changes in the file. It is written when the cluster exists and its hosts can be what the file says then: a first try that fails leaves nothing behind that
    /// would stand in the way of the next one. It gets the present text, null if there is none, and the hosts that have answered.
    /// </summary>
    public Func<string?, IReadOnlySet<SshTarget>, string> Edit { get; init; } = (text, _) => text!;

    /// <summary>The command that tries again what failed on these hosts.</summary>
    public Func<IEnumerable<SshTarget>, string> Retry { get; init; } = _ => "skep apply";

    /// <summary>Machines of groups that leave the cluster now, though the file still wants them.</summary>
    public IReadOnlySet<string> Leaving { get; init; } = new HashSet<string>();

    /// <summary>The cluster's managers after the run, first one that answers; empty if there is no cluster.</summary>
    public IReadOnlyList<SshTarget> Reachable { get; private set; } = [];

    /// <summary>Whether the user has agreed already to what is let go.</summary>
    public bool IsAgreed { get; init; }

    /// <summary>Whether the docker command goes on to lead where it does.</summary>
    public bool KeepsContext { get; init; }

    /// <summary>Decides what is done to the add-ons once all hosts are right; null for nothing.</summary>
    public Func<AddonFacts, IReadOnlyList<AddonStep>>? PlanAddons { get; init; }

    /// <summary>Whether an older skepd is an error, and not a question that --yes answers.</summary>
    public bool RefusesDowngrade { get; init; }

    /// <summary>Whether the run is a part of another command, which prints the result.</summary>
    public bool IsPart { get; init; }

    /// <summary>Whether a manager was upgraded or restarted.</summary>
    public bool HasChangedManagers { get; private set; }

    /// <summary>Prints what would change.</summary>
    public async Task PlanAsync(Func<ClusterSpec, IEnumerable<HostSpec>>? scope, CancellationToken cancellation)
    {
        ClusterPlan.CheckManagers(spec);
        using var machines = await MachinesAsync(isDryRun: true, cancellation);
        using var ssh = Connect(machines);
        var guard = options.Data.GuardOf(arguments, ssh);
        // As in a real run, machines, rebalancing and namespaces change only without a scope.
        var groups = scope is null ? machines : null;
        var destroyed = await ChooseSurplusAsync(groups, ssh, guard, cancellation);
        var wanted = With(machines);
        var lines = (groups?.Missing ?? []).Select(machine => (Host: machine.Name, Text: "create the machine"))
            .Concat((groups?.Surplus ?? []).Select(machine => (Host: machine.Name, Text: "drain and remove its node, and destroy the machine")))
            .ToList();
        using var maker = new ClusterMaker(wanted, ssh, Packages(), guard, Tell)
        {
            MissingMachines = MissingOf(groups),
            LeavingMachines = LeavingOf(machines, wanted),
        };
        // Before the first machine exists there is nothing to look at.
        if (wanted.Hosts.Count > 0 || spec.Groups.Count == 0)
            lines.InsertRange(0, (await maker.PlanAsync(scope?.Invoke(wanted).Select(host => host.Target).ToHashSet(), cancellation))
                .Where(change => change.Text.Length > 0 && !(change is HostChange.Remove { Node.Machine: { } machine } && wanted.Surplus.Contains(machine))).Select(change => (change.Host.Target.ToString(), change.Text)));
        if (scope is null)
            lines.AddRange((await SetSwitchesAsync(wanted, ssh, isDryRun: true, cancellation)).Select(change => (spec.Name, change)));
        if (scope is null)
            lines.InsertRange(0, (await maker.PlanNamespacesAsync(cancellation)).Select(change => (spec.Name, change)));
        if (PlanAddons is not null)
            lines.AddRange(PlanAddons(await ReadAddonsAsync(wanted, ssh, cancellation)).Select(step => (spec.Name, step.Text)));
        _output.WriteLine(lines.Count == 0 ? "Nothing would change." : $"{lines.Count} change{(lines.Count == 1 ? "" : "s")} would be made:");
        foreach (var (host, text) in lines)
            _output.WriteLine($"  {host.PadRight(Width)}  {text}");
        var differences = await ReportDifferencesAsync(scope is null, machines, maker.Nodes, cancellation);
        List<NodeCost> costs = [.. destroyed.UnionBy(maker.Costs, cost => cost.Action == NodeAction.Remove ? (cost.Node.ID, NodeAction.Destroy) : (cost.Node.ID, cost.Action))];
        DataOption.Report(guard, costs, isDryRun: true, _output);
        if (arguments.GetValue(options.Json))
        {
            Console.WriteLine(new JsonObject
            {
                ["changes"] = new JsonArray([.. lines.Select(line => (JsonNode)new JsonObject { ["host"] = line.Host, ["change"] = line.Text })]),
                ["failures"] = Failures(maker),
                ["data"] = DataOption.ToJson(guard, costs),
                ["differences"] = differences,
            }.ToJsonString());
        }
        var missing = machines?.Missing.Select(machine => machine.Name).ToHashSet() ?? [];
        var failures = FailuresOf(maker, groups?.Lost.Where(machine => !missing.Contains(machine.Key)));
        ThrowForFailures(maker, failures, scope is null ? "skep apply --dry-run" + options.Given(arguments) : "run the same command");
        Confirmation.ReportDryRun();
    }

    /// <param name="scope">Chooses the hosts that may be changed. Null stands for all, and lets machines be made and destroyed too.</param>
    public async Task MakeAsync(Func<ClusterSpec, IEnumerable<HostSpec>>? scope, CancellationToken cancellation)
    {
        if (arguments.GetValue(options.DryRun))
        {
            await PlanAsync(scope, cancellation);
            return;
        }
        ClusterPlan.CheckManagers(spec);
        using var machines = await MachinesAsync(isDryRun: false, cancellation);
        using var ssh = Connect(machines);
        var guard = options.Data.GuardOf(arguments, ssh);
        var groups = scope is null ? machines : null;
        DataOption.Report(guard, await ChooseSurplusAsync(groups, ssh, guard, cancellation), isDryRun: false, _output);
        var missing = MissingOf(groups);
        if (groups is not null)
        {
            await AgreeAsync(groups, cancellation);
            groups.Order(cancellation);
        }
        var wanted = With(machines);
        using var maker = new ClusterMaker(wanted, ssh, Packages(), guard, Tell, groups)
        {
            MissingMachines = missing,
            LeavingMachines = LeavingOf(machines, wanted),
            Agree = (losses, costs) => AgreeTo(losses, guard, costs),
            Settled = Keep,
        };
        var nodes = await maker.MakeAsync(scope?.Invoke(wanted).Select(host => host.Target).ToHashSet(), cancellation);
        foreach (var name in scope is null && machines is not null ? await machines.DestroySurplusAsync(nodes, cancellation) : [])
            Tell(null, $"{name}: machine destroyed");
        Reachable = await maker.ShowManagersAsync(nodes, cancellation);
        if (scope is null && Reachable.Count > 0)
            (await SetSwitchesAsync(spec with { ClusterId = maker.ClusterId, Hosts = [new(Reachable[0], HostRole.Manager)] }, ssh, isDryRun: false, cancellation)).ForEach(change => Tell(null, change));
        var managers = nodes.Count(node => node.Role == HostRole.Manager);
        var failures = FailuresOf(maker, scope is null ? machines?.Lost : null);
        var differences = await ReportDifferencesAsync(scope is null, machines, nodes, cancellation);
        if (!IsPart)
        {
            _output.WriteLine($"\nThe cluster has {Amounts.Say((managers, "manager"))} and {Amounts.Say((nodes.Count - managers, "worker"))}. "
                + Outcome(maker, failures.Count));
        }
        // On a manager, docker reaches the cluster already. A context that went there by ssh would call itself without end.
        var setsContext = Reachable.Count > 0 && !KeepsContext && !Reachable.Any(maker.IsThisAccount);
        if (setsContext && await DockerContext.UseAsync(spec.Name, Reachable, options.Ssh.IdentityOf(arguments) ?? Identity, cancellation) is { } news)
            _output.WriteLine(news);
        // A cluster of skep's machine commands needs the other files of its folder too.
        if (setsContext)
            DockerEndpoint.Named(spec.Name)?.Remember(Machines.ClusterHome.Here.Owns(file) ? null : file, arguments.GetValue(options.Packages));
        HasChangedManagers = maker.Times.ContainsKey(Phase.Manager);
        if (failures.Count > 0 && PlanAddons is not null)
            _output.WriteLine("note: the add-ons stay as they are until no host fails. To upgrade them without it: skep upgrade addons");
        var addons = failures.Count == 0 ? await ChangeAddonsAsync(ssh, cancellation) : [];
        if (arguments.GetValue(options.Json) && !IsPart)
            Console.WriteLine(new JsonObject { ["cluster"] = maker.ClusterId, ["managers"] = managers, ["workers"] = nodes.Count - managers, ["seconds"] = Math.Round(_clock.Elapsed.TotalSeconds, 1), ["failures"] = new JsonObject(failures.Select(failure => KeyValuePair.Create(failure.Key, (JsonNode?)failure.Value))), ["differences"] = differences, ["addons"] = addons }.ToJsonString());
        ThrowForFailures(maker, failures, IsPart ? "run the same command again" : Retry(maker.Failures.Keys) + options.Given(arguments));
    }

    private static async Task<AddonFacts> ReadAddonsAsync(ClusterSpec cluster, Ssh ssh, CancellationToken cancellation)
    {
        if (cluster.ClusterId is null)
            return AddonFacts.None;
        using var link = await ManagerLink.AnyAsync(cluster, ssh, cancellation);
        return await AddonFacts.ReadAsync(link.Api, cancellation);
    }

    /// <returns>The changes in words.</returns>
    private async Task<JsonArray> ChangeAddonsAsync(Ssh ssh, CancellationToken cancellation)
    {
        if (PlanAddons is null || Reachable is not [var manager, ..])
            return [];
        await using var tunnel = new ManagerTunnel(ssh, manager, spec.ManagerSocket);
        using var api = DockerApi.Connect(ssh, manager, spec.ManagerSocket);
        var steps = PlanAddons(await AddonFacts.ReadAsync(api, cancellation));
        var folder = Path.GetDirectoryName(Path.GetFullPath(file))!;
        await new AddonRun(tunnel.Address, _output) { Folder = folder, IsAgreed = arguments.GetValue(options.Yes) }.RunAsync(steps, cancellation);
        return [.. steps.Select(step => (JsonNode)step.Text)];
    }

    /// <returns>What destroying the surplus machines costs.</returns>
    private async Task<IReadOnlyList<NodeCost>> ChooseSurplusAsync(ClusterMachines? machines, Ssh ssh, NodeGuard guard, CancellationToken cancellation)
    {
        if (machines is not { AreTooMany: true })
            return [];
        using var link = spec.ClusterId is null ? null : await ManagerLink.AnyAsync(spec with { Hosts = [.. spec.Hosts, .. machines.Hosts] }, ssh, cancellation);
        return await machines.ChooseSurplusAsync(link?.Api, guard, cancellation);
    }

    private static IReadOnlyDictionary<string, SshTarget> LeavingOf(ClusterMachines? machines, ClusterSpec wanted) =>
        machines?.TargetsOf(wanted.Surplus) ?? new Dictionary<string, SshTarget>();

    private static List<HostSpec> MissingOf(ClusterMachines? machines) =>
    [
        .. (machines?.Missing ?? []).Select(machine => new HostSpec(SshTarget.Parse(machine.Name), machine.Group.Role)
        {
            Machine = machine.Name,
            Availability = machine.Group.Availability,
            Labels = machine.Group.Labels,
        }),
    ];

    /// <param name="isWhole">Whether the run concerns the whole cluster.</param>
    private async Task<JsonArray> ReportDifferencesAsync(bool isWhole, ClusterMachines? machines, IReadOnlyList<NodeFacts> nodes, CancellationToken cancellation)
    {
        var differences = isWhole ? await GroupDifferences.FindAsync(spec, machines, nodes, cancellation) : [];
        foreach (var difference in differences)
            _output.WriteLine($"note: {difference}");
        return [.. differences.Select(difference => (JsonNode)difference)];
    }

    private string Outcome(ClusterMaker maker, int failures)
    {
        if (failures > 0)
            return $"{Amounts.Say((failures, "host"))} failed.";
        if (maker.Times.Count == 0)
            return "No host needed a change.";
        var phases = maker.Times
            .GroupBy(time => NameOf(time.Key), time => time.Value.TotalSeconds)
            .Where(times => times.Sum() >= 0.1)
            .Select(times => string.Create(CultureInfo.InvariantCulture, $"{times.Key} {times.Sum():0.0} s"));
        var details = string.Join(", ", phases) is { Length: > 0 } list ? $" ({list})" : "";
        return string.Create(CultureInfo.InvariantCulture, $"Done in {_clock.Elapsed.TotalSeconds:0.0} s{details}.");
    }

    /// <summary>Sets what the file says of the cluster's labels.</summary>
    /// <returns>The changes in words.</returns>
    private static async Task<List<string>> SetSwitchesAsync(ClusterSpec cluster, Ssh ssh, bool isDryRun, CancellationToken cancellation)
    {
        (string Label, bool? IsOn, string What)[] switches =
        [
            (Wire.AutomationLabels.Rebalance, cluster.Rebalances, "automatic rebalancing"),
            (Docker.DockerLabels.NetworkEncrypted, cluster.EncryptsOverlays, "encryption of new overlay networks"),
        ];
        if (cluster.ClusterId is null || Array.TrueForAll(switches, one => one.IsOn is null))
            return [];
        using var link = await ManagerLink.AnyAsync(cluster, ssh, cancellation);
        var swarm = await link.Api.Swarm.GetAsync(cancellation);
        var changes = switches.Where(one => one.IsOn is { } isOn && SkepManagers.IsSet(swarm, one.Label) != isOn).ToList();
        foreach (var (label, isOn, _) in isDryRun ? [] : changes)
            await SkepManagers.SetAsync(link.Api, label, isOn == true, cancellation);
        return [.. changes.Select(one => $"turn {one.What} {(one.IsOn == true ? "on" : "off")}")];
    }

    private void Keep(string clusterId, IReadOnlySet<SshTarget> answered)
    {
        var present = File.Exists(file) ? TextFile.Read(file) : null;
        var text = Edit(present, answered);
        if (spec.ClusterId != clusterId)
            text = ClusterFile.Set(text, "cluster", clusterId);
        if (text != present)
            TextFile.Write(file, text);
    }

    private void AgreeTo(IReadOnlyList<HostChange> losses, NodeGuard guard, IReadOnlyList<NodeCost> costs)
    {
        if (RefusesDowngrade && losses.OfType<HostChange.UpgradeSkepd>().FirstOrDefault() is { } newer)
        {
            throw new CommandException($"{newer.Host.Target} runs skepd {newer.From}, and this skep is {newer.To}. Nothing was changed. "
                + $"Upgrade skep on this machine, or add {AddonPlan.DowngradeOption}");
        }
        if (IsAgreed)
            return;
        _output.WriteLine("These changes are destructive:");
        foreach (var loss in losses)
            _output.WriteLine($"  {loss.Host.Target.ToString().PadRight(Width)}  {loss.Text}");
        DataOption.Report(guard, costs, isDryRun: false, _output);
        options.Confirm(arguments);
    }

    private int Width => Math.Min(32, spec.Hosts.Select(host => host.Target.ToString().Length).DefaultIfEmpty(20).Max());

    /// <summary>Says what it costs, and asks whether to go on.</summary>
    private async Task AgreeAsync(ClusterMachines machines, CancellationToken cancellation)
    {
        var surplus = machines.Surplus.Select(machine => machine.Name).ToList();
        var lines = await machines.PricesAsync(cancellation);
        if (lines.Count > 0)
            _output.WriteLine("This creates:\n  " + string.Join("\n  ", lines));
        if (surplus.Count > 0)
            _output.WriteLine(
                $"This destroys {Amounts.Say((surplus.Count, "machine"))} and all their data: "
                + $"{string.Join(", ", surplus.Take(20))}{(surplus.Count > 20 ? ", …" : "")}");
        if (lines.Count + surplus.Count > 0)
            options.Confirm(arguments);
    }

    /// <summary>The machines of the groups in the file; null if there are none.</summary>
    private async Task<ClusterMachines?> MachinesAsync(bool isDryRun, CancellationToken cancellation)
    {
        if (spec.Groups.Count == 0)
            return null;
        if (spec.MachineTag is null)
        {
            spec = spec with { MachineTag = ClusterFile.NewMachineTag(spec.Name, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4))) };
            // The file has the tag before there is a machine, so that none can be forgotten.
            var text = ClusterFile.Set(TextFile.Read(file), "machines", spec.MachineTag);
            if (ClusterMachines.MayShareNetwork(spec))
                (spec, text) = (spec with { UsesPrivateNetwork = true }, ClusterFile.Set(text, "private-network", "true"));
            if (!isDryRun)
                TextFile.Write(file, text);
        }
        return await GroupMachines.FindAsync(spec, file, cancellation);
    }

    private ClusterSpec With(ClusterMachines? machines) => spec with
    {
        SystemImage = SystemImage.Find(arguments.GetValue(options.Packages)),
        Hosts = [.. spec.Hosts, .. machines?.Hosts.Where(host => !Leaving.Contains(host.Machine!)) ?? []],
        Surplus = Leaving.Concat(machines?.Surplus.Select(machine => machine.Name) ?? []).ToHashSet(),
    };

    private Ssh Connect(ClusterMachines? machines) => options.Ssh.Connect(arguments, Identity ?? machines?.Identity, acceptsNewHosts: machines is not null || HasNewHosts);

    private PackageFolder? Packages() => PackageFolder.Find(arguments.GetValue(options.Packages));

    private void Tell(SshTarget? host, string text)
    {
        if (host is not null && spec.Size > FewHosts && spec.Managers.All(manager => manager.Target != host))
            return;
        lock (_output)
            _output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{_clock.Elapsed.TotalSeconds,6:0.0}  {(host?.ToString() ?? "").PadRight(Width)}  {text}"));
    }

    private static Dictionary<string, string> FailuresOf(ClusterMaker maker, IEnumerable<KeyValuePair<string, string>>? lost) =>
        maker.Failures.Select(failure => KeyValuePair.Create(failure.Key.ToString(), failure.Value)).Concat(lost ?? []).ToDictionary();

    private static JsonObject Failures(ClusterMaker maker) => new(maker.Failures.Select(failure => KeyValuePair.Create(failure.Key.ToString(), (JsonNode?)failure.Value)));

    private void ThrowForFailures(ClusterMaker maker, Dictionary<string, string> failures, string retry)
    {
        if (failures.Count == 0)
            return;
        _output.WriteLine();
        foreach (var (host, reason) in failures)
            _output.WriteLine($"{host}: {reason}");
        throw new CommandException(
            $"{failures.Count} of {spec.Size} hosts failed; see the errors above. "
            + $"{(maker.IsStopped ? "No further host was drained or restarted. " : "")}To retry: {retry}");
    }

    private static string NameOf(Phase phase) => phase switch
    {
        Phase.Engine => "engines",
        Phase.WireGuard or Phase.Peers => "WireGuard",
        Phase.Firewall => "firewall",
        Phase.Skepd or Phase.Certificates or Phase.Settings => "skepd",
        Phase.SystemImage => "system image",
        Phase.Init => "the cluster",
        Phase.JoinManager => "managers",
        Phase.JoinWorker => "workers",
        Phase.Node => "labels",
        Phase.Promotion or Phase.Demotion => "roles",
        Phase.Manager or Phase.Worker => "upgrades and restarts",
        _ => "removals",
    };
}
