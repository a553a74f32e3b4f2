using System.Formats.Tar;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Hosts;
using Skep.Planning.Recovery;
using Skep.Simulation.Deployments.Cluster;
using Skep.Stacks;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>Does on a server what the real scripts do.</summary>
internal sealed class ServerShell(Datacenter datacenter, Server server, LifecycleMutant mutant)
{
    public const string DefaultEngine = "26.1.5";

    private static readonly string s_certificate = NewCertificate();

    private SimulatedCluster Cluster => datacenter.Cluster;

    /// <summary>What the backup storage has; null for nothing.</summary>
    public ClusterBackupInfo? Backup { get; init; }

    /// <returns>The script's output.</returns>
    public async Task<string> RunAsync(string script, IReadOnlyList<string> arguments, Stream? input)
    {
        if (mutant is RotationMutant.RestartsEngines && HostScripts.Identify(script) == HostScript.CreateMeshKey)
            await RestartEngineAsync();
        if (server.Keys.Run(HostScripts.Identify(script), arguments, input, datacenter, mutant) is { } output)
            return output;
        switch (HostScripts.Identify(script))
        {
            case HostScript.InspectFacts:
                return Facts() + server.Keys.Facts;
            case null when script.StartsWith("cat /etc/docker/daemon.json", StringComparison.Ordinal):
                return "";
            case HostScript.FindData:
                return string.Concat(server.Data.Where(_ => !Cluster.DeniesVolumes).Select(copy => $"volume {copy.Name} -\n"));
            case HostScript.InspectInstallation:
                return Facts() + (server.IsMember ? $"certificates={s_certificate}\n" : "")
                    + string.Concat(server.Host.Volumes.Keys.Select(volume => $"volume={volume}\n"));
            case HostScript.ReadRecoveryMark:
                return mutant is LifecycleMutant.HidesRecoveryMark ? "" : server.RecoveryMark ?? "";
            case HostScript.ReadBackup:
                var summary = JsonSerializer.Serialize(Backup!, RecoveryJson.Default.ClusterBackupInfo);
                server.RecoveryMark = arguments[3] == "fetch" ? summary : server.RecoveryMark;
                return summary;
            default:
                await ChangeAsync(script, arguments, input);
                return "";
        }
    }

    private async Task ChangeAsync(string script, IReadOnlyList<string> arguments, Stream? input)
    {
        switch (HostScripts.Identify(script))
        {
            case HostScript.InstallEngine when arguments is [var version, "", _]:
                await InstallEngineAsync(version.Length > 0 ? $"{version}.0" : DefaultEngine);
                break;
            case HostScript.ServeEngine:
                using (var archive = new MemoryStream())
                {
                    input!.CopyTo(archive);
                    await RestartEngineAsync();
                    archive.Position = 0;
                    server.Keys.CertifyEngine(archive);
                }
                break;
            case HostScript.InstallSkepd:
                await InstallSkepdAsync(VersionIn(input!));
                break;
            case null when script == HostScripts.InstallSystemImage:
                server.SystemImages.Add(SystemImageArchive.Read(((FileStream)input!).Name).Tag);
                break;
            case HostScript.Leave when server.Host.NodeId == arguments[0] && mutant is not LifecycleMutant.IgnoresLeave:
                await datacenter.LeaveAsync(server);
                break;
            case HostScript.StartEngine:
                while (server.IsEngineRestarting)
                    await Cluster.Loop.Delay(TimeSpan.FromSeconds(1));
                break;
            case HostScript.RestoreCluster when !server.HasSkepdState:
                await RestoreAsync(arguments[2]);
                break;
            case HostScript.FinishRecovery:
                server.RecoveryMark = null;
                break;
            case HostScript.StopManager:
                (server.IsSkepdDown, server.HasSkepdState) = (true, false);
                break;
            case HostScript.RemoveSkep:
                if (server.IsMember)
                    await datacenter.LeaveAsync(server);
                (server.Skepd, server.IsSkepdDown, server.RecoveryMark) = (null, false, null);
                server.SystemImages.Clear();
                break;
            case HostScript.DeleteData:
                datacenter.CheckLoss(server, server.Data.Where(copy => arguments.Contains(copy.Name)));
                foreach (var volume in arguments)
                    server.Host.Volumes.Remove(volume);
                break;
            case HostScript.InstallEngine or HostScript.Leave or HostScript.ShowManagers or HostScript.RestoreCluster
                or HostScript.HoldVolumes:
                break;
            default:
                throw new InvalidOperationException($"This script is not simulated: {script}");
        }
    }

    private string Facts()
    {
        var (state, id) = (server.IsMember ? "active" : "inactive", server.Host.NodeId);
        var isManager = server.HasSkepdState && datacenter.IsVoter(id);
        var cluster = isManager && datacenter.HasQuorum && !server.IsCatchingUp ? Datacenter.ClusterId : "";
        var skepd = server.HasSkepdState ? $"active {id} {(isManager ? "true" : "false")} {cluster}" : "inactive  false";
        return $"""
            system=Simulated Linux
            hostname={server.Name}
            architecture=x86_64
            packages=deb
            engine={(server.IsEngineRestarting ? "stopped" : server.Engine)}
            member={(server.Engine is null || server.IsEngineRestarting ? "" : $"{state} {id} false")}
            skepd={server.Skepd}
            manager={(server.AnswersAsSkepd ? skepd : "")}
            system-images={string.Join(' ', server.SystemImages.DefaultIfEmpty("none"))}
            addresses={server.Address}

            """;
    }

    private async Task InstallEngineAsync(string version)
    {
        await Cluster.Loop.Delay(Cluster.Between(1, 20));
        if (server.Engine != version)
            await RestartEngineAsync();
        server.Engine = version;
    }

    private async Task RestartEngineAsync()
    {
        if (!server.IsMember || server.IsEngineRestarting)
            return;
        datacenter.Disrupt(server, "restarts its engine", isForGood: false, () => server.IsEngineRestarting = true);
        Cluster.Loop.Start(server.Host.PowerOffAsync);
        await Cluster.Loop.Delay(Cluster.Between(1, 20));
        server.IsEngineRestarting = false;
        if (server.IsMember)
            await server.Host.BootAsync();
    }

    private async Task InstallSkepdAsync(string version)
    {
        datacenter.Disrupt(server, "restarts skepd", isForGood: false, () => server.IsSkepdDown = true);
        server.Skepd = version;
        Cluster.Loop.Start(ReportReachabilityLateAsync);
        await Cluster.Loop.Delay(Cluster.Between(0.5, 4));
        (server.IsSkepdDown, server.IsCatchingUp) = (false, server.HasSkepdState);
        Cluster.Loop.After(Cluster.Between(0, 6), () => server.IsCatchingUp = false);
    }

    /// <summary>The leader notices a restart after three seconds, and needs time to commit each change.</summary>
    private async Task ReportReachabilityLateAsync()
    {
        server.LastReachability = true;
        await Cluster.Loop.Delay(TimeSpan.FromSeconds(3));
        var isBack = datacenter.IsReachable(server.Host.NodeId);
        await Cluster.Loop.Delay(Cluster.Between(0, 2));
        server.LastReachability = isBack;
        await Cluster.Loop.Delay(Cluster.Between(0, 2));
        server.LastReachability = null;
    }

    private async Task RestoreAsync(string kind)
    {
        var swarm = JsonNode.Parse((await datacenter.Api.SendAsync(new("GET", "/swarm"))).Body)!;
        var labels = swarm["Spec"]!["Labels"] ??= new JsonObject();
        (labels[Wire.AutomationLabels.Paused], labels[Docker.VolumeLabels.Recovery]) = ("true", kind);
        await datacenter.Api.SendAsync(
            new("POST", $"/swarm/update?version={swarm["Version"]!["Index"]}", swarm["Spec"]!.ToJsonString()));
        await datacenter.InitAsync(server);
    }

    private static string VersionIn(Stream packages)
    {
        using var tar = new TarReader(packages, leaveOpen: true);
        while (true)
        {
            if (tar.GetNextEntry()!.Name.Split('_') is ["skepd", var version, _])
                return version;
        }
    }

    private static string NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest($"O={Datacenter.ClusterId}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
        return Convert.ToBase64String(Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()));
    }
}
