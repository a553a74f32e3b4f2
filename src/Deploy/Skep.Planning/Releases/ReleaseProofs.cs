using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Docker.Access;
using Skep.Docker.Json;
using Skep.Planning.Specs;

namespace Skep.Planning.Releases;

/// <summary>
/// A deployer or an operator can put anything into a release, and an admin's rollback would deploy it with an admin's
/// permissions. This finds the parts of such a release that an admin's release has too.
/// </summary>
public static class ReleaseProofs
{
    /// <summary>Gives all other configs the mark of the release's writer, so that they get no host access.</summary>
    internal static Deployment MarkConfigs(Deployment deployment, Release release, ClusterFacts cluster)
    {
        if (release.Writer.Length == 0 || cluster.Permit.Namespace.Length > 0)
            return deployment;
        var proven = OfAdmins(cluster.Releases).SelectMany(content => content.Configs).ToLookup(config => config.Name);
        var writer = release.Writer == ContentWriter.Operator ? release.Writer : Permit.Deployer;
        WantedFile Marked(WantedFile config) => proven[config.Name].Any(same => same.Content.AsSpan().SequenceEqual(config.Content))
            ? config
            : config with { Labels = new Dictionary<string, string>(config.Labels) { [ContentWriter.Label] = writer } };
        return deployment with { Configs = [.. deployment.Configs.Select(Marked)] };
    }

    /// <summary>See <see cref="AdmissionRequest.Proven"/>.</summary>
    public static List<string> ServicesOf(DeployPlan plan, ReleaseHistory history)
    {
        if (plan.Restores is not { Writer.Length: > 0, Content: { } content })
            return [];
        var marked = plan.Configs.Where(config => config.Labels.ContainsKey(ContentWriter.Label)).Select(config => config.Name).ToHashSet();
        var proven = OfAdmins(history).SelectMany(admins => admins.Services).ToLookup(service => service.Name);
        return
        [
            .. from services in content.Services.GroupBy(service => service.Name)
               where services.All(service => !service.Spec.ConfigNames().Any(marked.Contains)
                   && proven[service.Name].Any(same => JsonNode.DeepEquals(WhatRuns(same.Spec), WhatRuns(service.Spec))))
               select services.Key,
        ];
    }

    private static IEnumerable<Deployment> OfAdmins(ReleaseHistory history) =>
        history.All.Where(release => release.Writer.Length == 0).Select(release => release.Content).OfType<Deployment>();

    /// <summary>Leaves out what those roles may change in a service with host access.</summary>
    /// <remarks>It must leave out no more than the managers' Claims.RunsTheSame allows, which compares their own form of a spec.</remarks>
    private static JsonNode? WhatRuns(ServiceSpec spec)
    {
        var copy = ServiceSpecs.Copy(spec);
        (copy.Mode, copy.UpdateConfig, copy.RollbackConfig) = (new(), null, null);
        (copy.TaskTemplate.Resources, copy.TaskTemplate.RestartPolicy, copy.TaskTemplate.ForceUpdate) = (null, null, 0);
        copy.Labels?.Remove(DockerLabels.Deployed);
        copy.Labels?.Remove(DockerLabels.DeployVersion);
        return JsonSerializer.SerializeToNode(copy, GoJson.TypeOf<ServiceSpec>());
    }
}
