using System.Text.RegularExpressions;
using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;
using Skep.View;
using Skep.View.Health;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>Finds the commands in what Skep tells a user.</summary>
internal static partial class Advice
{
    /// <summary>Those that can be typed as they are.</summary>
    /// <param name="isLost">Says whether a volume has lost its data, for advice that depends on that.</param>
    public static IReadOnlyList<string> In(string text, Func<string, bool> isLost) =>
        [.. Command().Matches(IfLost().Replace(text, match => isLost(match.Groups[1].Value) ? match.Value : ""))
            .Select(match => match.Groups[1].Value).Where(line => !line.Contains("NODE", StringComparison.Ordinal))];

    /// <summary>What skep why says about the data of the application's services.</summary>
    public static string Why(SimulatedCluster cluster)
    {
        var services = cluster.ServicesOf(Application.Project).Select(service => new DataService(
            service.Id, service.Spec.Annotations.Name, service.Spec.Annotations.Labels,
            [.. service.Spec.Task.Container.Mounts.Select(mount => mount.Source)], service.Spec.Task.Placement?.Constraints)).ToList();
        var nodes = cluster.State.Nodes.Values.OrderBy(node => node.Id, StringComparer.Ordinal).Select(node => new NodeRow(
            node.Id, node.Description?.Hostname ?? "", Enum.Parse<NodeState>($"{node.Status.State}"), "active", ManagerRole.None, "", "",
            new Dictionary<string, string>(), 0, 0, 0, 0, 0, "")).ToList();
        var backups = BackupState.ByVolume(cluster.State.Secrets.Values.Select(secret => secret.Spec.Annotations.Labels));
        var problems = new DataProblems(services, backups, nodes, hasScheduler: true, cluster.Clock.Wall);
        return string.Join('\n', services.Select(service => problems.LostNode(service.Id)).OfType<Problem>()
            .Concat(problems.Volumes.SelectMany(volume => volume.Faults))
            .Select(problem => $"{problem.Text} {problem.Remedy.Text}"));
    }

    [GeneratedRegex(@"If its data was lost, restore first: skep volume restore (\w+)")]
    private static partial Regex IfLost();

    [GeneratedRegex(@"skep (node recover \w+|volume (?:move|use) \w+ \w+(?: --replace)?"
        + @"|volume (?:backup|restore|confirm) \w+(?: --force|(?: --snapshot kept-[\w-]+)? --to \w+)?)")]
    private static partial Regex Command();
}
