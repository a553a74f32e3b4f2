using System.Text;
using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>All that the commands of one sequence share.</summary>
internal sealed class VolumeWorld
{
    public VolumeWorld(SimulatedCluster cluster, bool isStock, VolumeMutant mutant, Violated violated)
    {
        (Cluster, Mutant) = (cluster, mutant);
        (Api, Disks, Storage) = (new(cluster, isStock), new(cluster), new(cluster));
        Referee = new(cluster, Disks, violated);
        Storage.Pruned += Referee.CheckPruned;
    }

    public SimulatedCluster Cluster { get; }

    public InMemoryApi Api { get; }

    public SimulatedDisks Disks { get; }

    public SimulatedStorage Storage { get; }

    public VolumeReferee Referee { get; }

    public VolumeMutant Mutant { get; }

    /// <summary>All that were ever started.</summary>
    public List<SimulatedHelper> Helpers { get; } = [];

    /// <summary>The copies that a container of docker run mounts.</summary>
    public List<VolumeCopy> PlainMounts { get; } = [];

    public SimulatedHost? HostWithoutHelpers { get; set; }

    /// <summary>Runs when a helper has found a host folder usable.</summary>
    public Action<SimulatedHost>? AfterFolderCheck { get; set; }

    public async Task EnableBackupsAsync()
    {
        foreach (var (name, content) in ((string, string)[])[("backup-key", "key"),
            ("backup-storage-1", "SKEP_STORAGE=rest:http://storage\n")])
        {
            var spec = new JsonObject { ["Name"] = $"{VolumeLabels.Stack}_{name}", ["Data"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(content)) };
            await Api.SendAsync(new("POST", "/secrets/create", spec.ToJsonString()));
        }
    }
}
