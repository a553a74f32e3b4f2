using System.Globalization;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Deployments.Volumes;
using Skep.Simulation.Engine;
using Skep.Stacks.Engine;
using Skep.Volumes;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;

namespace Skep.Simulation.Deployments.Data;

/// <summary>Types commands, approves their plans, and never passes a flag that overrides a refusal.</summary>
internal sealed class DataUser(VolumeWorld world, Shop shop, DataReferee referee, Violated violated, FaultCount counts)
{
    public required ShopFile File { get; set; }

    /// <summary>Runs a command that is safe, and so must succeed.</summary>
    public async Task RunAsync(string command)
    {
        if (await TryAsync(command) is { Outcome: not Outcome.Succeeded } failed)
            violated(Invariant.NoFlag, $"skep {command}: {failed.Error}");
    }

    /// <param name="killedAfter">The step after which the command is killed; 0 for none.</param>
    /// <param name="isCtrlC">Whether it can clean up then.</param>
    public async Task<VolumeProcess> TryAsync(string command, int killedAfter = 0, bool isCtrlC = false)
    {
        Container? unstopped = null;
        void Read(string line)
        {
            referee.Read(command, line);
            if (line.StartsWith("starting release", StringComparison.Ordinal))
                unstopped = shop.Running("web");
        }
        var process = new VolumeProcess(world, command)
        {
            FaultAfter = killedAfter,
            Fault = isCtrlC ? running => running.Interrupt() : running => running.Kill(),
            OnLine = Read,
        };
        await process.RunAsync((context, cancellation) => ExecuteAsync(command, context, cancellation));
        referee.CheckSnapshots();
        var words = command.Split(' ');
        if (process.Outcome == Outcome.Succeeded && words is ["deploy"] or ["rollback", ..])
            referee.CheckSchema(shop, unstopped);
        var name = string.Join(' ', words.Take(2).Where(word => word != "--to"));
        counts.Add($"{name}: {process.Outcome}".ToLowerInvariant());
        return process;
    }

    private Task ExecuteAsync(string command, VolumeContext context, CancellationToken cancellation)
    {
        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
        var engine = new DeployEngine(context.Deploy);
        var options = new DeployOptions { Timeout = context.Timeout, Volumes = new VolumeAccess(context) };
        async Task RollBackWithDataAsync(int release)
        {
            await new PauseRecovery(context).RunAsync(volumes: null, cancellation);
            await new DataRollback(context, ShopFile.Name, options).RunAsync(release, choice: null, cancellation);
        }
        return command.Split(' ') switch
        {
            ["deploy"] => engine.DeployAsync(File.ToDeployment(), options, cancellation),
            ["deploy", "reports"] => engine.DeployAsync(ShopFile.Reports, options, cancellation),
            ["rollback", "--with-data", "--to", var to] => RollBackWithDataAsync(Number(to)),
            ["rollback", "--to", var to] => engine.RollBackAsync(ShopFile.Name, Number(to), options, cancellation),
            _ => VolumeCommands.RunAsync(command, context, cancellation),
        };
    }
}
