using System.Collections.Concurrent;
using System.Text.Json;
using Skep.Planning.Recovery;
using Skep.Stacks;
using Skep.Work;

namespace Skep.Hosts.Recovery;

/// <summary>Where a backup of a cluster is.</summary>
/// <param name="Settings">What restic needs to open it, with its password.</param>
/// <param name="Folder">The storage, if it is a folder of the hosts; else empty.</param>
/// <param name="Snapshot">Null for the newest.</param>
public sealed record BackupSource(string Settings, string Folder, string? Snapshot);

/// <summary>The part of a recovery that runs on the new hosts over ssh, until their first manager runs the saved cluster.</summary>
public sealed class RecoveryHosts(IReadOnlyList<HostSpec> hosts, ISsh ssh, TimeProvider clock, SystemImage image,
    Action<string> report)
{
    private const int MaxProbedHosts = 20;
    private const string DefaultDataDirectory = "/var/lib/skep";

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(15);

    private IReadOnlyDictionary<SshTarget, HostFacts> _facts = new Dictionary<SshTarget, HostFacts>();

    public IReadOnlyDictionary<SshTarget, HostFacts> Facts => _facts;

    /// <summary>The host that gets the backup, or has got it in an earlier run.</summary>
    public HostSpec First { get; private set; } = hosts.First(host => host.Role == HostRole.Manager);

    /// <summary>The backup of an earlier run that has restored the state, and has not finished; null if there is none.</summary>
    public ClusterBackupInfo? Unfinished { get; private set; }

    /// <summary>Whether the backup can be read without installing anything.</summary>
    public bool CanRead => _facts[First.Target] is { EngineVersion: not (null or "stopped") } facts && facts.SystemImages?.Contains(Archive.Tag) == true;

    private SystemImageArchive Archive => image.For(_facts[First.Target].Architecture)
        ?? throw new CommandException(SystemImage.Missing(_facts[First.Target].Architecture));

    /// <exception cref="CommandException">A host does not answer.</exception>
    public async Task InspectAsync(CancellationToken cancellation)
    {
        var failures = new ConcurrentBag<string>();
        var targets = hosts.Select(host => host.Target);
        _facts = await HostFacts.ReadAllAsync(ssh, clock, targets, (host, reason) => failures.Add($"{host}: {reason}"), cancellation);
        if (!failures.IsEmpty)
            throw new CommandException($"cannot reach {Amounts.Say((failures.Count, "host"))}") { Details = [.. failures.Order(StringComparer.Ordinal)] };
        foreach (var host in hosts.Where(host => IsMember(_facts[host.Target].Skepd)))
        {
            if (await ssh.RunAsync(host.Target, HostScript.ReadRecoveryMark, cancellation: cancellation) is { Length: > 0 } mark)
                (First, Unfinished) = (host, Parse(mark));
        }
    }

    /// <summary>The first host that is in a swarm; null if all are fresh.</summary>
    public SshTarget? FindMember() => hosts.Select(host => host.Target).FirstOrDefault(host => IsMember(_facts[host].Engine) || IsMember(_facts[host].Skepd));

    /// <summary>Installs the engine and the system image on the first host, if it lacks them, and reads the backup's summary there.</summary>
    public async Task<ClusterBackupInfo> ReadAsync(BackupSource source, string? engineVersion, CancellationToken cancellation)
    {
        var facts = _facts[First.Target];
        HostChange?[] changes =
        [
            facts.EngineVersion switch { null => new HostChange.InstallEngine(First, engineVersion), "stopped" => new HostChange.StartEngine(First), _ => null },
            facts.SystemImages?.Contains(Archive.Tag) == true ? null : new HostChange.InstallSystemImage(First, Archive),
        ];
        foreach (var change in changes.OfType<HostChange>())
            await DuringAsync($"{change.Text}, to read the backup",
                new HostWork(new() { Name = "" }, ssh, clock, null).DoAsync(change, facts, null, [], cancellation));
        return await ReadAsync(source, "", "read the backup", cancellation);
    }

    /// <summary>A host of the saved cluster that is still one of its nodes; null if none of them answers as that.</summary>
    /// <param name="known">Trusts only known host keys, because providers give old addresses to strangers.</param>
    public async Task<SshTarget?> FindSurvivorAsync(ClusterSummary summary, ISsh known, CancellationToken cancellation)
    {
        var former = summary.Nodes.OrderBy(node => !node.IsManager).Select(node => node.Labels.GetValueOrDefault(DockerLabels.Host)).OfType<string>()
            .Select(SshTarget.Parse).Where(host => !_facts.ContainsKey(host)).Take(MaxProbedHosts).ToList();
        if (former.Count > 0)
            report("checking that the former hosts are gone");
        var answers = await HostFacts.ReadAllAsync(known, clock, former, failed: null, cancellation);
        return answers.FirstOrDefault(host => host.Value.Skepd.ClusterId == summary.ClusterId || summary.Nodes.Any(node => node.Id == host.Value.Engine.NodeId)).Key;
    }

    /// <summary>Unpacks the images into the registry's volume, and then gives skepd the state.</summary>
    /// <param name="unlockKey">Empty if the cluster has none.</param>
    public async Task RestoreAsync(ClusterSpec spec, BackupSource source, string unlockKey, bool isDrill, CancellationToken cancellation)
    {
        await ReadAsync(source, "fetch", "download the state and the images", cancellation);
        var facts = await HostFacts.ReadAsync(ssh, First.Target, cancellation);
        var address = HostWork.AdvertisedBy(spec, spec.Hosts.First(host => host.Target == First.Target), facts);
        await DuringAsync("restore the cluster's state", ssh.SendAsync(First.Target, HostScript.RestoreCluster,
            [$"{address}:{HostWork.ClusterPort}", spec.Settings?.GetValueOrDefault("data-dir") ?? DefaultDataDirectory,
                isDrill ? VolumeLabels.Drill : "unfinished"], $"{unlockKey}\n", cancellation));
    }

    /// <summary>Waits until the first manager leads, and its engine has joined.</summary>
    public Task StartAsync(DockerApi api, string unlockKey, CancellationToken cancellation) =>
        HostLoop.UntilAsync(clock, $"the restored manager does not start. See: ssh {First.Target} journalctl -u skepd", async () =>
        {
            var swarm = (await api.InfoAsync(cancellation)).Swarm;
            if (swarm.LocalNodeState == "locked")
                await api.Swarm.UnlockAsync(unlockKey, cancellation);
            return SwarmPart.From(swarm) is { IsActive: true, IsManager: true, NodeId: [_, ..] id }
                && await api.Nodes.FindAsync(id, cancellation) is { Status.State: NodeState.Ready };
        }, cancellation);

    public Task FinishAsync(CancellationToken cancellation) =>
        ssh.RunAsync(First.Target, HostScript.FinishRecovery, cancellation: cancellation);

    private static bool IsMember(SwarmPart part) => part.State is not ("" or "inactive");

    private static ClusterBackupInfo Parse(string json) => JsonSerializer.Deserialize(json, RecoveryJson.Default.ClusterBackupInfo)!;

    private async Task<ClusterBackupInfo> ReadAsync(BackupSource source, string mode, string activity, CancellationToken cancellation)
    {
        string[] arguments = [Archive.Name, source.Folder, source.Snapshot ?? "", mode];
        var reading = ssh.SendAsync(First.Target, HostScript.ReadBackup, arguments, source.Settings, cancellation);
        await DuringAsync(activity, reading);
        return Parse(await reading);
    }

    private async Task DuringAsync(string activity, Task work)
    {
        do
            report($"{First.Target}: {activity} …");
        while (!await work.EndsWithinAsync(ProgressInterval, clock));
        try
        {
            await work;
        }
        catch (SshException e) when (e.Reason.StartsWith("skep: ", StringComparison.Ordinal))
        {
            throw new CommandException($"cannot {activity}: {e.Reason["skep: ".Length..]}");
        }
    }
}
