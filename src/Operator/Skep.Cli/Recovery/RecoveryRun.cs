using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Skep.Cli.Automation;
using Skep.Cli.Hosts;
using Skep.Cli.Volumes;
using Skep.Client;
using Skep.Docker;
using Skep.Hosts;
using Skep.Hosts.Addons;
using Skep.Hosts.Recovery;
using Skep.Planning.Recovery;
using Skep.Planning.Specs;
using Skep.Stacks;
using Skep.Volumes;
using Skep.Volumes.ClusterBackups;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Cli.Recovery;

/// <summary>
/// One run of skep cluster recover. Every step looks at what is done already. The only stored progress is a file on the
/// first manager, which names the backup and exists until the end.
/// </summary>
internal sealed class RecoveryRun(ParseResult arguments, RecoverCommand command, BackupStorage storage, BackupSource source)
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly HostOptions _options = command.Options;
    private readonly TextWriter _output = TextWriter.Synchronized(CommonOptions.TextOutput(arguments.GetValue(command.Options.Json)));
    private readonly string _file = arguments.GetValue(command.Options.File)!;
    private readonly bool _isDrill = arguments.GetValue(command.Drill);
    private readonly JsonObject _result = [];

    private TimeSpan Timeout => TimeSpan.FromSeconds(arguments.GetValue(command.Timeout));

    public async Task RunAsync(CancellationToken cancellation)
    {
        var faults = await RecoverAsync(cancellation);
        (_result["seconds"], _result["failures"]) = (Math.Round(_clock.Elapsed.TotalSeconds, 1), new JsonArray([.. faults.Select(fault => (JsonNode)fault)]));
        if (arguments.GetValue(_options.Json))
            Console.WriteLine(_result.ToJsonString());
        if (faults.Count > 0)
            throw new CommandException("the cluster runs, but not all of its services do. Remove the causes, and run the same command again") { Details = faults };
    }

    /// <returns>Why some services do not run.</returns>
    private async Task<IReadOnlyList<string>> RecoverAsync(CancellationToken cancellation)
    {
        var targets = arguments.GetRequiredValue(command.Hosts).SelectMany(HostPattern.Expand).Distinct().ToList();
        var present = File.Exists(_file) ? ClusterFile.Open(_file) : null;
        var isPrepared = RecoveryFile.HasHosts(present, targets);
        if (_isDrill && present is not null && !isPrepared)
            throw new CommandException($"a drill must not replace {_file}. Run it in another folder");
        var added = isPrepared ? present!.Hosts : UpCommand.Roles(null, targets, arguments.GetValue(command.Managers));
        ClusterPlan.CheckManagers(new() { Name = "", Hosts = added });
        using var ssh = _options.Ssh.Connect(arguments);
        var hosts = new RecoveryHosts(added, ssh, SystemImage.Find(arguments.GetValue(_options.Packages)), _output.WriteLine);
        await hosts.InspectAsync(cancellation);
        if (await FindBackupAsync(hosts, present, cancellation) is not { } backup)
            return [];

        var (summary, name) = (backup.Summary, arguments.GetValue(command.Name) ?? (_isDrill ? "drill" : "swarm"));
        var text = command.Network.Given(arguments).Aggregate(
            RecoveryFile.TextFor(present is null ? null : ClusterFile.Read(_file), present, name, added, summary), NetworkOptions.Set);
        var spec = ClusterFile.Parse(text, _file, Environment.GetEnvironmentVariable);
        var succession = Succession.Of(summary.Nodes,
            [.. spec.Hosts.Select(host => new NewHost($"{host.Target}", hosts.Facts[host.Target].Hostname, host.Role == HostRole.Manager))]);
        foreach (var line in RecoveryText.Plan(backup, spec, succession, _isDrill, hasFile: present is not null))
            _output.WriteLine(line);
        if (arguments.GetValue(_options.DryRun))
        {
            Confirmation.ReportDryRun();
            return [];
        }
        _options.Confirm(arguments);
        var needsKey = summary.IsLocked && (hosts.Unfinished is null || hosts.Facts[hosts.First.Target].Skepd.State == "locked");
        var unlockKey = needsKey ? Wire.UnlockKey.Format(UnlockKeyInput.Ask().Span) : "";
        using var advice = cancellation.Register(() => Console.Error.WriteLine("To finish the recovery, run the same command again."));
        WriteFile(text, keepsFormer: present is not null && !isPrepared);

        if (hosts.Unfinished is null)
        {
            await InstallAsync(spec, ssh, cancellation);
            await hosts.RestoreAsync(spec, source with { Snapshot = backup.Snapshot }, unlockKey, _isDrill, cancellation);
        }
        await using var tunnel = new ManagerTunnel(ssh, hosts.First.Target, spec.ManagerSocket);
        using var api = DockerApi.Connect(ssh, hosts.First.Target, spec.ManagerSocket);
        await hosts.StartAsync(api, unlockKey, cancellation);
        var labels = (await api.Swarm.GetAsync(cancellation)).Spec.Labels;
        if (labels?.GetValueOrDefault(VolumeLabels.Recovery) == VolumeLabels.Drill != _isDrill)
            throw new CommandException($"this recovery was begun {(_isDrill ? "without" : "with")} --drill. Continue it so, or begin again after: skep uninstall --delete-data");
        var successors = await ReplaceNodesAsync(api, ssh, spec, succession, cancellation);
        var faults = await RestoreServicesAsync(api, tunnel.Address, spec, summary, successors, cancellation);
        if (faults.Count > 0)
            return faults;
        await hosts.FinishAsync(cancellation);
        foreach (var line in RecoveryText.End(spec, _clock.Elapsed, _isDrill))
            _output.WriteLine(line);
        return [];
    }

    /// <returns>Null if there is nothing more to do.</returns>
    /// <exception cref="CommandException">The backup cannot be recovered on these hosts.</exception>
    private async Task<ClusterBackupInfo?> FindBackupAsync(RecoveryHosts hosts, ClusterSpec? present, CancellationToken cancellation)
    {
        var backup = hosts.Unfinished;
        if (backup is not null && source.Snapshot is { } other && !backup.Snapshot.StartsWith(other, StringComparison.OrdinalIgnoreCase))
            throw new CommandException($"these hosts have the state of snapshot {backup.Snapshot[..8]} already. To begin again: skep uninstall --delete-data");
        var member = backup is null ? hosts.FindMember() : null;
        CommandException NotFresh() => new($"{member} is in a swarm, and a recovery needs fresh hosts. If it is a survivor of the lost cluster, see "
            + "'Restore' in docs/guides/operations.md, which keeps its data");
        if (member is not null && !hosts.CanRead)
            throw NotFresh();
        if (backup is null && arguments.GetValue(_options.DryRun) && !hosts.CanRead)
        {
            _output.WriteLine($"A real run installs Docker Engine and the system image on {hosts.First.Target} to read the backup. It then shows its plan, and asks.");
            Confirmation.ReportDryRun();
            return null;
        }
        backup ??= await hosts.ReadAsync(source, present?.EngineVersion, cancellation);
        var summary = backup.Summary;
        (_result["cluster"], _result["snapshot"], _result["saved"]) = (summary.ClusterId, backup.Snapshot, backup.Time);
        if (member is not null)
        {
            if (hosts.Facts[hosts.First.Target].Skepd.ClusterId != summary.ClusterId || hosts.Facts.Values.Any(facts => !facts.Engine.IsActive))
                throw NotFresh();
            _output.WriteLine("These hosts run that cluster already. Nothing was changed.");
            return null;
        }
        if (Versions.IsOlder(SystemImage.Version, than: summary.SkepVersion))
            throw new CommandException($"the cluster ran Skep {summary.SkepVersion}, and this skep is {SystemImage.Version}. Use that version or a newer one");
        using var known = new Ssh(_options.Ssh.IdentityOf(arguments));
        if (!_isDrill && hosts.Unfinished is null && await hosts.FindSurvivorAsync(summary, known, cancellation) is { } survivor)
        {
            throw new CommandException($"{survivor} is still a node of that cluster, and may have newer data than the backups. "
                + "To test the backups, add --drill. To give the cluster up, power off its hosts first");
        }
        return backup;
    }

    private void WriteFile(string text, bool keepsFormer)
    {
        if (keepsFormer)
        {
            var copy = FormattableString.Invariant($"{_file}.until-{DateTime.UtcNow:yyyyMMdd-HHmmss}");
            File.Copy(_file, copy);
            _output.WriteLine($"{_file} lists the new hosts now. The former file is {copy}.");
        }
        TextFile.Write(_file, text);
    }

    private async Task InstallAsync(ClusterSpec spec, Ssh ssh, CancellationToken cancellation)
    {
        var packages = arguments.GetValue(_options.Packages);
        using var maker = new ClusterMaker(spec with { OnlyInstalls = true, ClusterId = null, SystemImage = SystemImage.Find(packages) }, ssh,
            PackageFolder.Find(packages), DataOption.Guard(ssh), (host, text) => _output.WriteLine(host is null ? text : $"{host}: {text}"));
        await maker.MakeAsync(scope: null, cancellation);
        if (maker.Failures.Count > 0)
            throw new CommandException($"{Amounts.Say((maker.Failures.Count, "host"))} failed; see the errors above. Repair or leave out each, and run the command again");
    }

    /// <returns>The IDs of the new nodes, by those of the lost ones.</returns>
    private async Task<Dictionary<string, string>> ReplaceNodesAsync(
        DockerApi api, Ssh ssh, ClusterSpec spec, IReadOnlyList<(SavedNode Node, NewHost Host)> succession, CancellationToken cancellation)
    {
        var lost = new LostNodes(api, ssh, succession, _output.WriteLine);
        await lost.RetireAsync(cancellation);
        // The lost workers still count, so the default would drain managers that are to get data.
        var spare = succession.GroupBy(pair => pair.Host.Key).Where(nodes => nodes.All(pair => pair.Node.IsDrained)).Select(nodes => nodes.Key).ToHashSet();
        var hasWorkers = spec.Hosts.Count >= 2 * spec.Managers.Count();
        var joining = spec.Hosts.Select(host => hasWorkers && spare.Contains($"{host.Target}") ? host : host with { Availability = host.Availability ?? "active" });
        await new HostRun(arguments, _options, spec with { Hosts = [.. joining] }, _file) { IsPart = true }
            .MakeAsync(all => all.Hosts, cancellation);
        return await lost.ReplaceAsync(cancellation);
    }

    private async Task<List<string>> RestoreServicesAsync(
        DockerApi api, string host, ClusterSpec spec, ClusterSummary summary, Dictionary<string, string> successors, CancellationToken cancellation)
    {
        var addons = new AddonRun(host, _output) { IsAgreed = true };
        var facts = await AddonFacts.ReadAsync(api, cancellation);
        var upgrades = AddonPlan.Upgrade(spec.Addons, facts, SystemImage.Version, tag: null, allowsDowngrade: false);
        await addons.RunAsync([new(Addon.Registry, Addon.Registry.Up, "start the built-in registry"), .. upgrades.Where(step => step.Addon != Addon.Registry)], cancellation);

        // The credentials or the address may be new.
        await new SchedulerService(api).PutStorageAsync(storage, cancellation);
        var work = new VolumeWork(api, host, Timeout, _output) { Socket = VolumeProgram.UsualSocket };
        var abandoned = _options.Data.GuardOf(arguments, ssh: null).Abandoned;
        var faults = (await new LostVolumes(work.Context, abandoned, (plan, result) => RestoreCommands.Report(work, plan, result))
            .RunAsync(successors, cancellation)).ToList();
        _result["volumes"] = work.Results;
        if (!_isDrill)
        {
            await SkepManagers.SetAsync(api, Wire.AutomationLabels.Paused, summary.IsPaused, cancellation);
            await api.Swarm.UpdateAsync(cluster => cluster.Labels?.Remove(VolumeLabels.Recovery), cancellation);
            await addons.RunAsync([new(Addon.Backups, Addon.Backups.Up, "start the backup scheduler")], cancellation);
        }
        var records = await new Stacks.Records.VolumeRecordStore(api).ReadAllAsync(cancellation);
        bool IsWaiting(Types.Service service) => faults.Count > 0 && (successors.ContainsKey(service.Spec.PinnedNode() ?? "")
            || service.Spec.TaskTemplate.LocalVolumes().Any(volume => successors.ContainsKey(records.GetValueOrDefault(volume)?.NodeId ?? "")));
        var missing = await new RecoveredServices(api, work.Context.Show).WaitAsync(IsWaiting, Timeout, cancellation);
        return [.. faults, .. missing];
    }
}
