using Skep.Client;
using Skep.Docker;
using Skep.Hosts;
using Skep.Hosts.Addons;
using Skep.Hosts.Recovery;
using Skep.Operations.Addons;
using Skep.Operations.Clusters;
using Skep.Operations.Data;
using Skep.Planning.Recovery;
using Skep.Planning.Specs;
using Skep.Stacks;
using Skep.Volumes.ClusterBackups;
using Skep.Volumes.Scheduling;

namespace Skep.Operations.Recovery;

/// <summary>
/// Brings a lost cluster back on fresh hosts. Every step looks at what is done already. The only stored progress is a file on
/// the first manager, which names the backup and exists until the end.
/// </summary>
public sealed class RecoverOperation
{
    private readonly OperationContext _context;
    private readonly RecoverRequest _request;
    private readonly long _began;
    private ClusterBackupInfo? _backup;
    private IReadOnlyList<VolumeResult>? _volumes;

    private RecoverOperation(OperationContext context, RecoverRequest request) =>
        (_context, _request, _began) = (context with { Output = TextWriter.Synchronized(context.Output) }, request,
            context.Clock.GetTimestamp());

    private HostRequest Options => _request.Options;

    private bool IsDrill => _request.IsDrill;

    private TimeSpan Elapsed => _context.Clock.GetElapsedTime(_began);

    public static async Task<RecoverResult> RunAsync(OperationContext context, RecoverRequest request, CancellationToken cancellation)
    {
        var operation = new RecoverOperation(context, request);
        var failures = await operation.RecoverAsync(cancellation);
        return new(operation._backup, operation._volumes, failures, operation.Elapsed);
    }

    /// <returns>Why some services do not run.</returns>
    private async Task<IReadOnlyList<string>> RecoverAsync(CancellationToken cancellation)
    {
        var targets = _request.Hosts.Distinct().ToList();
        var present = File.Exists(Options.File) ? ClusterFile.Open(Options.File) : null;
        var isPrepared = RecoveryFile.HasHosts(present, targets);
        if (IsDrill && present is not null && !isPrepared)
            throw new CommandException(
                $"a recovery test (--drill) must not replace {Options.File}. Run it in another folder");
        var added = isPrepared ? present!.Hosts : UpOperation.Roles(null, targets, _request.Managers);
        ClusterPlan.CheckManagers(new() { Name = "", Hosts = added });
        using var ssh = _context.OpenSsh(_context.Ssh);
        var hosts = new RecoveryHosts(added, ssh, _context.Clock, SystemImage.Find(Options.Packages), _context.Report);
        await hosts.InspectAsync(cancellation);
        if (await FindBackupAsync(hosts, present, cancellation) is not { } backup)
            return [];

        var (summary, name) = (backup.Summary, _request.Name ?? (IsDrill ? "drill" : "swarm"));
        var text = _request.Network.SetIn(
            RecoveryFile.TextFor(present is null ? null : ClusterFile.Read(Options.File), present, name, added, summary));
        var spec = ClusterFile.Parse(text, Options.File, Environment.GetEnvironmentVariable);
        var succession = Succession.Of(summary.Nodes,
            [.. spec.Hosts.Select(host =>
                new NewHost($"{host.Target}", hosts.Facts[host.Target].Hostname, host.Role == HostRole.Manager))]);
        foreach (var line in RecoveryText.Plan(
            backup, spec, succession, IsDrill, hasFile: present is not null, _context.Clock.GetUtcNow()))
            _context.Report(line);
        if (!_context.Proceed(Options.IsDryRun))
            return [];
        var needsKey = summary.IsLocked && (hosts.Unfinished is null || hosts.Facts[hosts.First.Target].Skepd.State == "locked");
        var unlockKey = needsKey ? _context.AskUnlockKeyText() : "";
        using var advice = cancellation.Register(() =>
            _context.Errors.WriteLine("To finish the recovery, run the same command again."));
        WriteFile(text, keepsFormer: present is not null && !isPrepared);

        if (hosts.Unfinished is null)
        {
            await InstallAsync(spec, ssh, cancellation);
            await hosts.RestoreAsync(spec, _request.Source with { Snapshot = backup.Snapshot }, unlockKey, IsDrill, cancellation);
        }
        await using var tunnel = ssh.Forward(hosts.First.Target, spec.ManagerSocket);
        using var api = ssh.Connect(hosts.First.Target, spec.ManagerSocket);
        await hosts.StartAsync(api, unlockKey, cancellation);
        var labels = (await api.Swarm.GetAsync(cancellation)).Spec.Labels;
        if (labels?.GetValueOrDefault(VolumeLabels.Recovery) == VolumeLabels.Drill != IsDrill)
            throw new CommandException($"this recovery was begun {(IsDrill ? "without" : "with")} --drill. "
                + "Continue it the same way, or start over after: skep uninstall --delete-data");
        (await RestoredCredentials.ReadAsync(api, cancellation)).Report(_context);
        var successors = await ReplaceNodesAsync(api, ssh, spec, succession, cancellation);
        var failures = await RestoreServicesAsync(api, tunnel.Address, spec, summary, successors, cancellation);
        if (failures.Count > 0)
            return failures;
        await hosts.FinishAsync(cancellation);
        foreach (var line in RecoveryText.End(spec, Elapsed, IsDrill))
            _context.Report(line);
        return [];
    }

    /// <returns>Null if there is nothing more to do.</returns>
    /// <exception cref="CommandException">The backup cannot be recovered on these hosts.</exception>
    private async Task<ClusterBackupInfo?> FindBackupAsync(RecoveryHosts hosts, ClusterSpec? present, CancellationToken cancellation)
    {
        var backup = hosts.Unfinished;
        if (backup is not null && _request.Source.Snapshot is { } other
            && !backup.Snapshot.StartsWith(other, StringComparison.OrdinalIgnoreCase))
            throw new CommandException($"these hosts have the state of snapshot {backup.Snapshot[..8]} already. "
                + "To begin again: skep uninstall --delete-data");
        var member = backup is null ? hosts.FindMember() : null;
        CommandException NotFresh() =>
            new($"{member} is in a swarm, and a recovery needs fresh hosts. If it is a survivor of the lost cluster, see "
            + "'Restore' in docs/guides/operations.md, which keeps its data");
        if (member is not null && !hosts.CanRead)
            throw NotFresh();
        if (backup is null && Options.IsDryRun && !hosts.CanRead)
        {
            _context.Report($"A real run installs Docker Engine and the system image on {hosts.First.Target} to read the "
                + "backup. It then shows its plan, and asks for confirmation.");
            return null;
        }
        backup ??= await hosts.ReadAsync(_request.Source, present?.EngineVersion, cancellation);
        var summary = backup.Summary;
        _backup = backup;
        if (member is not null)
        {
            if (hosts.Facts[hosts.First.Target].Skepd.ClusterId != summary.ClusterId
                || hosts.Facts.Values.Any(facts => !facts.Engine.IsActive))
                throw NotFresh();
            _context.Report("These hosts already run the cluster in the backup. Nothing was changed.");
            return null;
        }
        if (Versions.IsOlder(SystemImage.Version, than: summary.SkepVersion))
            throw new CommandException($"the cluster ran Skep {summary.SkepVersion}, and this skep is {SystemImage.Version}. "
                + $"Install skep {summary.SkepVersion} or newer on this machine");
        using var known = _context.OpenSsh(_context.Ssh with { AcceptsNewHosts = false });
        if (!IsDrill && hosts.Unfinished is null && await hosts.FindSurvivorAsync(summary, known, cancellation) is { } survivor)
        {
            throw new CommandException($"{survivor} is still a node of the cluster in the backup, and may have newer "
                + "data than the backups. To test the backups, add --drill. "
                + "To replace the old cluster, power off its hosts first");
        }
        return backup;
    }

    private void WriteFile(string text, bool keepsFormer)
    {
        if (keepsFormer)
        {
            var copy = FormattableString.Invariant($"{Options.File}.until-{_context.Clock.GetUtcNow():yyyyMMdd-HHmmss}");
            File.Copy(Options.File, copy);
            _context.Report($"{Options.File} lists the new hosts now. The former file is {copy}.");
        }
        TextFile.Write(Options.File, text);
    }

    private async Task InstallAsync(ClusterSpec spec, ISsh ssh, CancellationToken cancellation)
    {
        var packages = Options.Packages;
        using var maker = new ClusterMaker(
            spec with { OnlyInstalls = true, ClusterId = null, SystemImage = SystemImage.Find(packages) }, ssh,
            _context.Clock, PackageFolder.Find(packages), DataGuards.Create(ssh), (host, text) =>
                _context.Report(host is null ? text : $"{host}: {text}"));
        await maker.MakeAsync(scope: null, cancellation);
        if (maker.Failures.Count > 0)
            throw new CommandException($"{Amounts.Say((maker.Failures.Count, "host"))} failed; see the errors above. "
                + "Repair or leave out each failed host, and run the command again");
    }

    /// <returns>The IDs of the new nodes, by those of the lost ones.</returns>
    private async Task<Dictionary<string, string>> ReplaceNodesAsync(
        DockerApi api, ISsh ssh, ClusterSpec spec, IReadOnlyList<(SavedNode Node, NewHost Host)> succession,
            CancellationToken cancellation)
    {
        var lost = new LostNodes(api, ssh, succession, _context.Report);
        await lost.RetireAsync(cancellation);
        // The lost workers still count, so the default would drain managers that are to get data.
        var spare = succession.GroupBy(pair => pair.Host.Key).Where(nodes => nodes.All(pair => pair.Node.IsDrained))
            .Select(nodes => nodes.Key).ToHashSet();
        var hasWorkers = spec.Hosts.Count >= 2 * spec.Managers.Count();
        var joining = spec.Hosts.Select(host =>
            hasWorkers && spare.Contains($"{host.Target}") ? host : host with { Availability = host.Availability ?? "active" });
        var apply = new ApplyRequest(Options, spec with { Hosts = [.. joining] })
        {
            Scope = all => all.Hosts.Select(host => host.Target),
            IsNested = true,
        };
        (await ApplyOperation.RunAsync(_context, apply, cancellation)).ThrowIfFailed();
        return await lost.ReplaceAsync(cancellation);
    }

    private async Task<List<string>> RestoreServicesAsync(
        DockerApi api, string host, ClusterSpec spec, ClusterSummary summary, Dictionary<string, string> successors,
            CancellationToken cancellation)
    {
        var context = _context.Confirmed() with { Host = host };
        var facts = await AddonFacts.ReadAsync(api, cancellation);
        var upgrades = AddonPlan.Upgrade(spec.Addons, facts, SystemImage.Version, tag: null, allowsDowngrade: false);
        AddonStep[] steps = [new(Addon.Registry, "start the built-in registry"),
            .. upgrades.Where(step => step.Addon != Addon.Registry)];
        await AddonSteps.RunAsync(context, steps, configured: [], cancellation);

        // The credentials or the address may be new.
        await new SchedulerService(api).PutStorageAsync(_request.Storage, cancellation);
        // Their hosts are lost, so they return from their backups as plain volumes. The next deployment replicates them again.
        foreach (var record in (await new Stacks.Records.VolumeRecordStore(api).ReadAllAsync(cancellation)).Values)
        {
            if (record.IsReplicated)
                await api.Replicas.RemoveAsync(record.Volume, force: true, cancellation);
        }
        var session = new VolumeSession(context, api, new() { Timeout = _request.Timeout });
        var lost = new LostVolumes(session.Context, Options.AbandonedVolumes, (plan, result) =>
            VolumeRestores.Record(session, plan, result));
        var failures = await lost.RunAsync(successors, cancellation);
        _volumes = session.Results;
        if (!IsDrill)
        {
            await ClusterSettings.SetAsync(api, Wire.AutomationLabels.Paused, summary.IsPaused, cancellation);
            await api.Swarm.UpdateAsync(cluster => cluster.Labels?.Remove(VolumeLabels.Recovery), cancellation);
            await AddonSteps.RunAsync(context, [new(Addon.Backups, "start the backup scheduler")], configured: [], cancellation);
        }
        var records = await new Stacks.Records.VolumeRecordStore(api).ReadAllAsync(cancellation);
        bool IsWaiting(Types.Service service) => failures.Count > 0 && (successors.ContainsKey(service.Spec.PinnedNode() ?? "")
            || service.Spec.RecordedVolumes()
            .Any(volume => successors.ContainsKey(records.GetValueOrDefault(volume)?.NodeId ?? "")));
        var missing = await new RecoveredServices(api, _context.Clock, session.Context.Show)
            .WaitAsync(IsWaiting, _request.Timeout, cancellation);
        return [.. failures, .. missing];
    }
}
