using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;
using Skep.Stacks.Projects;
using Skep.Volumes;
using Skep.Volumes.ClusterBackups;
using Skep.Volumes.Restoring;
using Skep.Volumes.Scheduling;
using Skep.Volumes.Storage;

namespace Skep.Simulation.Deployments.Folders;

/// <summary>Types commands, and approves their plans.</summary>
internal sealed class FolderUser(VolumeWorld world, FolderReferee referee, Violated violated, FaultCount counts)
{
    public required FolderFile File { get; set; }

    /// <summary>The last one that was typed.</summary>
    public string Command { get; private set; } = "";

    /// <summary>Runs a command that is safe, and so must succeed.</summary>
    public async Task RunAsync(string command)
    {
        if (await TryAsync(command) is { Outcome: not Outcome.Succeeded } failed)
            violated(Invariant.NoFlag, $"skep {command}: {failed.Error}");
    }

    /// <param name="killedAfter">The step after which the command is killed; 0 for none.</param>
    public async Task<VolumeProcess> TryAsync(string command, int killedAfter = 0)
    {
        Command = command;
        var process = new VolumeProcess(world, command)
        {
            FaultAfter = killedAfter,
            Fault = running => running.Kill(),
            OnLine = line => referee.Read(line, File.SavedAs),
        };
        if (command == "volume schedule")
            world.Cluster.Loop.After(TimeSpan.FromMinutes(5), process.Interrupt);
        await process.RunAsync((context, cancellation) => ExecuteAsync(command, context, cancellation));
        await world.Cluster.Loop.Delay(TimeSpan.FromSeconds(3));
        referee.CheckDisks();
        counts.Add($"{string.Join(' ', command.Split(' ').Take(2))}: {process.Outcome}".ToLowerInvariant());
        return process;
    }

    /// <summary>docker service create or update, for a service that runs on one host.</summary>
    /// <param name="listed">The folder that its x-backup lists; null for no x-backup.</param>
    /// <param name="mounted">The folder that it mounts; null for none.</param>
    public Task<ApiResponse> WriteServiceAsync(string name, SimulatedHost host, string? listed, string? mounted, Permit? permit = null)
    {
        var labels = new JsonObject { [DockerLabels.Stack] = name.Split('_')[0] };
        if (listed is not null)
            (labels[VolumeLabels.Policy], labels[SavedFolder.Label]) = ("daily", listed);
        var mount = mounted is null ? "" : $$"""{ "Type": "bind", "Source": "{{mounted}}", "Target": "/data" }""";
        var spec = $$"""
            {
              "Name": "{{name}}", "Labels": {{labels.ToJsonString()}}, "Mode": { "Replicated": { "Replicas": 1 } },
              "TaskTemplate": {
                "Placement": { "Constraints": ["node.hostname=={{host.Name}}"] },
                "ContainerSpec": { "Image": "{{Registry.Server}}:1", "Mounts": [{{mount}}] }
              }
            }
            """;
        world.Cluster.Trace.Note($"{permit ?? Permit.All}: docker service {name} on {host.Name} lists {listed} and mounts {mounted}");
        var target = world.Cluster.FindService(name) is { } present
            ? $"/services/{present.Id}/update?version={present.Meta.Version.Index}"
            : "/services/create";
        return world.Mutant.SendAsync(new("POST", target, spec) { Permit = permit ?? Permit.All }, world.Api.SendAsync);
    }

    public async Task RemoveServiceAsync(string name)
    {
        await world.Api.SendAsync(new("DELETE", $"/services/{name}"));
        await world.Cluster.Loop.Delay(TimeSpan.FromSeconds(15));
    }

    private async Task ExecuteAsync(string command, VolumeContext context, CancellationToken cancellation)
    {
        var options = new DeployOptions { Timeout = context.Timeout, Volumes = new VolumeAccess(context) };
        switch (command.Split(' '))
        {
            case ["deploy"]:
                await new DeployEngine(context.Deploy).DeployAsync(File.ToDeployment(), options, cancellation);
                break;
            case ["rollback", "--with-data", "--to", var to]:
                await new DataRollback(context, FolderFile.Name, options)
                    .RunAsync(int.Parse(to, CultureInfo.InvariantCulture), choice: null, cancellation);
                break;
            case ["down", .. var flags]:
                var removal = new ProjectRemoval(context.Deploy, FolderFile.Name, engines: null!, context.Timeout);
                await removal.RunAsync(await removal.PlanAsync(removesVolumes: flags is ["--volumes"], cancellation), cancellation);
                break;
            case ["volume", "schedule"]:
                await new BackupScheduler(context, await ClusterStorage.ReadAsync(context, cancellation)).RunAsync(cancellation);
                break;
            case ["cluster", "recover", var lost, var successor]:
                var volumes = new LostVolumes(context, new HashSet<string>(), (_, _) => { });
                if (await volumes.RunAsync(new Dictionary<string, string> { [lost] = successor }, cancellation) is [var fault, ..])
                    throw new CommandException(fault);
                break;
            default:
                await VolumeCommands.RunAsync(command, context, cancellation);
                break;
        }
    }
}
