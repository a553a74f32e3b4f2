using Skep.Hosts.Wrapper;

namespace Skep.Hosts.Doctor;

/// <summary>Checks the runtime wrapper of the hosts that have it, or should.</summary>
internal static class WrapperChecks
{
    private const string Apply = "skep apply";
    private const string NoGrants = "so services with devices or privileges cannot start there";

    public static IEnumerable<Finding> Find(Examination seen)
    {
        var nodes = (seen.Cluster?.Nodes ?? []).ToDictionary(node => node.Id);
        var ofHosts = seen.Hosts.Select(host => OfWrapper(host) ?? OfLabels(host, nodes.GetValueOrDefault(host.Facts.Engine.NodeId)));
        var ofManagers =
            from host in seen.Hosts.Any(host => host.Facts.Wrapper?.IsEnabled == true) ? seen.Hosts : []
            where host.Facts.Skepd.IsManager && WrapperPlan.IsUnguarded(host.Facts.SkepVersion)
            select new Finding(Severity.Problem, host.Name,
                $"skepd {host.Facts.SkepVersion} lets every user become root on the hosts with host access", "skep upgrade");
        return ofManagers.Concat(ofHosts.OfType<Finding>());
    }

    private static Finding? OfWrapper(SeenHost host)
    {
        Finding Problem(string text, string remedy = Apply) => new(Severity.Problem, host.Name, text, remedy);
        return (host.Facts.Wrapper?.State ?? WrapperState.Disabled) switch
        {
            WrapperState.Disabled => host.Spec.HasHostAccess ? Problem($"the runtime wrapper is not installed, {NoGrants}") : null,
            WrapperState.InvalidSettings =>
                Problem("/etc/docker/daemon.json is not valid JSON, so Docker Engine cannot start", "correct that file"),
            WrapperState.MissingScript =>
                Problem($"the runtime wrapper is missing from {WrapperSettings.Folder}, so no container can start there"),
            WrapperState.MissingEntry => Problem(
                "/etc/docker/daemon.json has lost the runtime wrapper, so the containers that were created through it cannot start again",
                $"{Apply}, and then start those that have stopped. If another tool writes that file, add the wrapper's entries there"),
            _ when !host.Spec.HasHostAccess => new(Severity.Advice, host.Name,
                $"it has the runtime wrapper, but not {WrapperPlan.Line} in cluster.yaml",
                $"add that line, or remove the wrapper: {Apply}"),
            WrapperState.NotDefault => Problem($"the runtime wrapper is not the engine's default runtime, {NoGrants}"),
            WrapperState.BrokenProgram => Problem($"{WrapperSettings.Folder}/skep is missing or does not run, {NoGrants}"),
            WrapperState.OutdatedScript => Problem("the runtime wrapper was edited, or does not match daemon.json or this skep"),
            _ when host.Facts.Wrapper!.AreGpusUnknown => Problem("nvidia-smi fails, so new tasks may get no GPU",
                "run nvidia-smi there to see why. After an upgrade of the driver, reboot the host"),
            _ => null,
        };
    }

    private static Finding? OfLabels(SeenHost host, NodeFacts? node)
    {
        if (node is null)
            return null;
        var changes = WrapperPlan.LabelsOf(host.Spec, host.Facts, node)
            .Where(label => node.Labels.GetValueOrDefault(label.Key) != label.Value).ToDictionary();
        return changes.Count == 0 ? null : new(Severity.Advice, host.Name, "the node's labels do not match the host's devices",
            $"{Apply}, which will {string.Join(", and ", WrapperPlan.Describe(changes, node).DefaultIfEmpty("label the node"))}");
    }
}
