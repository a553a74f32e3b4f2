using Skep.Docker;

namespace Skep.Client;

/// <summary>Nodes that skep has drained, and not somebody else. See <see cref="DockerLabels.Drained"/>.</summary>
public static class DrainedNodes
{
    /// <summary>Whether it is a manager that would take tasks, had skep not drained it.</summary>
    public static bool IsSpare(Types.Node node) => SpareManagers.IsSpare(node);

    /// <summary>Gives a node its former availability, unless its maintenance has begun since the caller looked.</summary>
    public static Task UseAgainAsync(DockerApi api, string nodeId, CancellationToken cancellation) => api.Nodes.UpdateAsync(nodeId, spec =>
    {
        if (spec.Labels is { } labels && !labels.ContainsKey(SpareManagers.MaintenanceLabel)
            && labels.Remove(DockerLabels.Drained, out var former))
            spec.Availability = former;
    }, cancellation);

    /// <summary>Lets the managers that a constraint names take tasks.</summary>
    /// <param name="who">What is to run there.</param>
    /// <exception cref="CommandException">Somebody has drained or paused them all.</exception>
    public static async Task NeedAsync(DockerApi api, string constraint, string who, Action<string> say, CancellationToken cancellation)
    {
        var managers = (await api.Nodes.ListAsync(cancellation, Filter.Managers))
            .Where(node => Constraint.Match(Constraint.Of([constraint]), NodeTraits.Of(node)))
            .OrderBy(node => node.Description.Hostname, StringComparer.Ordinal).ToList();
        if (managers is [{ Description.Hostname: var first }, ..] && !managers.Exists(node => IsSpare(node) || node.Spec.Availability == "active"))
        {
            if (managers.Find(node => node.Spec.Labels?.ContainsKey(SpareManagers.MaintenanceLabel) == true) is { } busy)
                throw new CommandException(
                    $"{who} must run on a manager, but {busy.Description.Hostname} is drained for maintenance. Wait until "
                    + "that ends, or run 'skep apply' if it was interrupted");
            throw new CommandException(
                $"{who} must run on a manager, but no manager is active. Run: docker node update --availability active "
                + $"{first}. If cluster.yaml sets another availability for it, remove that line");
        }
        foreach (var node in managers.Where(IsSpare))
        {
            say($"{node.Description.Hostname} is active again, because {who} must run on a manager");
            await UseAgainAsync(api, node.ID, cancellation);
        }
    }
}
