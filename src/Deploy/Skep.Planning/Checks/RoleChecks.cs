namespace Skep.Planning.Checks;

/// <summary>Finds the writes of a plan that the user's role or namespace does not allow.</summary>
public static class RoleChecks
{
    /// <summary>The question for the managers, whose answer is <see cref="ClusterFacts.Admission"/>.</summary>
    public static AdmissionRequest RequestOf(DeployPlan plan) => new()
    {
        Services = [.. plan.Services.Where(step => step.IsChange).Select(step => step.Spec)],
        Removed = [.. plan.Removed.Select(service => service.Spec.Name)],
        RemovedFirst = plan.Services.Where(step => step.RemovesFirst.Count > 0)
            .ToDictionary(step => step.Name, List<string>? (step) =>
                [.. step.RemovesFirst.Select(service => service.Spec.Name)]),
        Release = plan.Restores?.ConfigName ?? "",
        Networks = [.. plan.Networks],
        Secrets = [.. plan.Secrets.Select(file => new SecretSpec { Name = file.Name, Labels = new(file.Labels) })],
        Configs =
        [
            .. plan.Configs.Select(file => new ConfigSpec { Name = file.Name, Labels = new(file.Labels) }),
            .. plan.Volumes.Where(volume => volume.ChangesRecord).Select(volume => RecordOf(volume.Name)),
        ],
    };

    /// <summary>Stands for any write of a volume's record.</summary>
    public static ConfigSpec RecordOf(string volume)
    {
        var record = new VolumeRecord(volume, Id: "", NodeId: "", Hostname: "");
        return new() { Name = record.ConfigName, Labels = record.ToLabels() };
    }

    internal static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster)
    {
        foreach (var manager in cluster.Permit.Role < Docker.Access.Role.Operator ? plan.Managers : [])
        {
            yield return new("services", $"a service needs the manager {manager.Hostname}, which is drained. "
                + $"An admin can run: docker node update --availability active {manager.Hostname}", IsRefusal: true);
        }
        if (cluster.Admission is not { } admission)
            yield break;
        string PlaceOf(string service) =>
            plan.Services.FirstOrDefault(step => step.Name == service) is { } found
                ? $"services.{found.Wanted.Key}"
                : service;
        foreach (var (name, why) in admission.Warnings)
            yield return new(PlaceOf(name), why, IsRefusal: false);
        var refusals = admission.Refusals.Select(refusal => (Place: PlaceOf(refusal.Key), Text: refusal.Value))
            .Concat(admission.ObjectRefusals.Select(refusal => (Place: refusal.Key, Text: refusal.Value))).ToList();
        foreach (var (index, (place, text)) in refusals.Index())
        {
            var isLast = index == refusals.Count - 1;
            yield return new(place, isLast && admission.NeedsAdmin ? $"{text}. {AdminCommand(plan, cluster)}" : text,
                IsRefusal: true);
        }
    }

    internal static string AdminCommand(DeployPlan plan, ClusterFacts cluster)
    {
        var command = plan.Restores is { } release
            ? $"skep rollback {plan.Project} --to {release.Number}"
            : $"skep deploy -p {plan.Project}";
        var files = plan.Restores is null ? " with the same files and options," : "";
        return $"As an admin,{files} run: {cluster.Permit.AsAdmin(command)}";
    }
}
