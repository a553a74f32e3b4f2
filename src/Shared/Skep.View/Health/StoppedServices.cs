using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Finds the services of releases and add-ons that want no task, or are gone. No failure ever shows for those.</summary>
internal static class StoppedServices
{
    public static IEnumerable<Condition> Judge(HealthFacts facts)
    {
        var explained = facts.Explained();
        foreach (var service in facts.Services.Where(service => service is { Wanted: 0, IsJob: false } && !explained.Contains(service.Id)))
        {
            if (facts.Now - service.UpdatedAt < ProxyConditions.Grace || IsIdleOnPurpose(service) || OwnerOf(service, facts) is not { } owner)
                continue;
            var (cause, text, remedy) = service.Mode == "replicated"
                ? (Cause.ScaledToZero, "is scaled to 0", Remedy.Of(Run.Scale(service.Name, 1)))
                : (Cause.NoMatchingNode, "runs on no node, because no active one meets its constraints",
                    Remedy.Of($"compare {Run.AsViewer($"docker service inspect --pretty {service.Name}")} with the nodes' labels"));
            var keep = Remedy.If(service.Application.Length > 0,
                $"If it should stay off, remove it from the Compose file, and deploy");
            yield return Condition.Of(service.Application.Length > 0 ? "release" : "add-on", service.Name, service.Application,
                [new(cause, Severity.Warning, Subject.Of(service), $"{service.Name} {text}, though {owner} needs it.",
                    remedy.Then(keep), service.UpdatedAt)],
                doubt: null, "", facts.Now);
        }
    }

    /// <summary>Tasks keep running without the built-in registry, but no other node can pull their images.</summary>
    public static IEnumerable<Condition> OfRegistry(HealthFacts facts)
    {
        if (facts.Namespace.Length > 0 || facts.Named(BuiltInRegistry.Service) is not null
            || facts.Causes.Any(causes => causes.Any(RegistryProblems.IsPull)))
            yield break;
        var users = facts.Services.Where(service => service.Application.Length > 0 && service.Image.StartsWith($"{BuiltInRegistry.Address}/", StringComparison.Ordinal))
            .Select(service => service.Name).ToList();
        if (users.Count == 0)
            yield break;
        var text = $"The built-in registry is not running, so no other node can pull the images of {ServiceProblems.Names(users)}.";
        var subject = Subject.Cluster with { Name = "registry" };
        var problem = new Problem(Cause.RegistryStopped, Severity.Warning, subject, text, Run.AsAdmin("skep image up"));
        yield return Condition.Of("add-on", BuiltInRegistry.Stack, "", [problem], doubt: null, "", facts.Now);
    }

    private static bool IsIdleOnPurpose(ServiceRow service) => service.Labels.GetValueOrDefault("skep.scale.min") == "0"
        || service.Labels.Keys.Any(label => label is VolumeLabels.Pause or VolumeLabels.Restoring or "skep.completed");

    /// <returns>Null if nothing asks for its tasks.</returns>
    private static string? OwnerOf(ServiceRow service, HealthFacts facts)
    {
        if (service.Application.Length == 0)
            return service is { Mode: "replicated", Stack: BuiltInRegistry.Stack or "skep-monitor" } ? "its add-on" : null;
        // A global service without an active node, or whose nodes are down, is a problem of the nodes.
        if (service.Mode != "replicated" && !facts.Nodes.All(node => node.TakesTasks()))
            return null;
        return !facts.Releases.IsLocked(service.Application) && facts.Releases.Current(service.Application) is { } release
            && release.Labels.Services.Except(release.Labels.Idle).Contains(HealthFacts.Split(service.Name).Name)
            ? $"release {release.Number}" : null;
    }
}
