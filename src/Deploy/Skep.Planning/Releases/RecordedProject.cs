using Skep.Planning.Specs;

namespace Skep.Planning.Releases;

/// <summary>What a release records: the project, with the names and versions that untouched services keep.</summary>
internal static class RecordedProject
{
    public static Deployment Of(Deployment deployment, List<ServiceStep> steps, ClusterFacts cluster)
    {
        var services = deployment.Services
            .Select(service => ServiceOf(steps.Find(step => step.Name == service.Name)!, cluster))
            .ToList();
        var used = services.SelectMany(service => service.Spec.ConfigNames().Concat(service.Spec.SecretNames())).ToHashSet();
        IEnumerable<WantedFile> Former(IEnumerable<WantedFile> files) => files
            .Where(file => file.FormerName is { } name && used.Contains(name) && cluster.FormerFiles.ContainsKey(file.Name))
            .Select(file => file with { Name = file.FormerName! });
        return deployment with
        {
            Services = services,
            Configs = [.. deployment.Configs, .. Former(deployment.Configs)],
            Secrets = [.. deployment.Secrets, .. Former(deployment.Secrets)],
        };
    }

    private static WantedService ServiceOf(ServiceStep step, ClusterFacts cluster)
    {
        var spec = ServiceSpecs.Copy(step.Wanted.Spec);
        // An unchanged service keeps its version label. See Adoption.IsNeeded.
        if (step is { IsChange: false, Present: { } present, Changes.Count: 0 })
        {
            spec.Labels!.Remove(Labels.Version);
            if (present.Spec.Labels?.GetValueOrDefault(Labels.Version) is { } version)
                spec.Labels[Labels.Version] = version;
        }

        // Tasks that stay keep the files of docker stack deploy, and nothing is created under the project's names.
        string NameOf(string wanted, IEnumerable<string> mounted) =>
            cluster.FormerFiles.GetValueOrDefault(wanted) is { } former && mounted.Contains(former) ? former : wanted;
        foreach (var config in spec.TaskTemplate.ContainerSpec?.Configs ?? [])
            config.ConfigName = NameOf(config.ConfigName, step.Spec.ConfigNames());
        foreach (var secret in spec.TaskTemplate.ContainerSpec?.Secrets ?? [])
            secret.SecretName = NameOf(secret.SecretName, step.Spec.SecretNames());
        var hasBinds = step.Wanted.Data.Except(spec.TaskTemplate.LocalVolumes()).Any();
        return step.Wanted with { Spec = spec, BindNode = hasBinds ? step.Node?.Id : null };
    }
}
