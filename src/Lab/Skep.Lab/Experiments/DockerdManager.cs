namespace Skep.Lab.Experiments;

/// <summary>A stock manager: a dockerd with a containerd of its own, apart from everything else on this machine.</summary>
internal sealed class DockerdManager(LabAddress address, string folder, int number, string program) : LabManager(address, folder, number)
{
    private static readonly TimeSpan ContainerdLimit = TimeSpan.FromSeconds(20);
    private LabProcess? _containerd;

    private string ContainerdSocket => Path.Combine(Folder, "containerd.sock");

    public override void MustRun()
    {
        _containerd?.MustRun();
        base.MustRun();
    }

    public override void Dispose()
    {
        base.Dispose();
        _containerd?.Dispose();
    }

    protected override LabProcess Launch()
    {
        if (_containerd is null)
            StartContainerd();
        File.Delete(Path.Combine(Folder, "dockerd.pid"));
        // No container runs on it, so it needs neither a bridge nor iptables. The mounts that it makes go away with it.
        return LabProcess.Start(Name, Network, Path.Combine(Folder, "dockerd.log"), [.. Limit, .. PrivateMounts, program,
            "-H", "unix://" + Socket, "--containerd", ContainerdSocket, "--data-root", Path.Combine(Folder, "data"), "--exec-root", Path.Combine(Folder, "exec"),
            "--pidfile", Path.Combine(Folder, "dockerd.pid"), "--bridge", "none", "--iptables=false"]);
    }

    /// <summary>dockerd allocates its log's files in advance, so their sizes say nothing. Everything that it writes to the disk counts instead, snapshots included.</summary>
    protected override Task<(double Log, double Snapshots)?> WrittenAsync(LabProcess process, CancellationToken cancellation) =>
        Task.FromResult<(double, double)?>((process.BytesToDisk, 0));

    private static string[] PrivateMounts => ["unshare", "--mount", "--propagation", "private", "--"];

    private void StartContainerd()
    {
        var config = Path.Combine(Folder, "containerd.toml");
        File.WriteAllText(config, $"""
            version = 2
            root = "{Folder}/containerd"
            state = "{Folder}/containerd-state"
            disabled_plugins = ["io.containerd.grpc.v1.cri"]
            [grpc]
              address = "{ContainerdSocket}"
            """);
        _containerd = LabProcess.Start($"containerd of {Name}", Network, Path.Combine(Folder, "containerd.log"), [.. PrivateMounts, "containerd", "--config", config]);
        if (!SpinWait.SpinUntil(() => File.Exists(ContainerdSocket) || _containerd.HasEnded, ContainerdLimit))
            throw new CommandException($"containerd of {Name} does not start; see {Folder}/containerd.log (with --keep)");
        _containerd.MustRun();
    }
}
