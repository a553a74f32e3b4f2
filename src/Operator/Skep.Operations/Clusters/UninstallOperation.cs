using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Uninstalling;

namespace Skep.Operations.Clusters;

/// <summary>Removes the cluster and Skep from all hosts of a cluster file.</summary>
public static class UninstallOperation
{
    /// <returns>The plan that was carried out, or in a dry run would be.</returns>
    public static async Task<UninstallPlan> RunAsync(
        OperationContext context, HostRequest options, bool deletesData, CancellationToken cancellation)
    {
        var spec = ClusterFile.Open(options.File);
        using var ssh = context.OpenSsh(context.Ssh);
        var output = TextWriter.Synchronized(context.Output);
        var uninstaller = new Uninstaller(spec, ssh, context.Clock, (host, text) => output.WriteLine($"{host}: {text}"));
        var plan = await uninstaller.PlanAsync(deletesData, cancellation);
        Report(spec, plan, output);
        if (!context.Proceed(options.IsDryRun))
            return plan;
        await uninstaller.RunAsync(plan, cancellation);
        if (context.DockerContexts is { } contexts && contexts.PointsAt(spec.Name, spec.Hosts.Select(host => host.Target)))
            await contexts.RemoveAsync(spec.Name, cancellation);
        TextFile.Write(options.File, ClusterFile.Unset(ClusterFile.Read(options.File), "cluster"));
        context.Report(deletesData
            ? "Skep and its data are removed."
            : $"Skep is removed. To delete the data too: skep uninstall --delete-data -f {Path.GetFullPath(options.File)}");
        return plan;
    }

    private static void Report(ClusterSpec spec, UninstallPlan plan, TextWriter output)
    {
        output.WriteLine($"This removes the cluster {spec.Name} from {Amounts.Say((plan.Hosts.Count, "host"))}:");
        foreach (var lines in plan.Lines().GroupBy(line => line.Host, line => line.Text))
            output.WriteLine($"  {lines.Key}\n    {string.Join("\n    ", lines)}");
        output.WriteLine("The Docker Engine stays, with its settings, other containers and images. "
            + "So do bind mounts, and backups outside the cluster.");
        if (plan.Strangers.Count > 0)
        {
            output.WriteLine($"warning: cluster.yaml lacks these nodes: {Amounts.Shorten([.. plan.Strangers])}. "
                + "Their containers run on until you run there: docker swarm leave --force");
        }
    }
}
