using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>
/// Tells a one-shot service without a restart policy from a server. Engines also report exit code 0 for a server that
/// was stopped, so only an exit while a deployment watches counts. The service is then scaled to 0 until it changes.
/// </summary>
public static class OneShots
{
    /// <summary>A server that begins to exit after an update is broken, and not done.</summary>
    public static bool MayBeOne(ServiceStep step) =>
        step is { RestartsTasks: true, Wanted.RestartsAlways: false, Spec.Mode.Replicated.Replicas: > 0 }
        && step.Spec.EndpointSpec?.Ports is null or []
        && step.Spec.TaskTemplate.RestartPolicy?.Condition == "any" && !Labels.HasAutomaticReplicas(step.Spec.Labels)
        && (step.Present is null || IsCompleted(step.Present.Spec));

    public static bool IsCompleted(this ServiceSpec spec) => spec?.Labels?.ContainsKey(Labels.Completed) == true && spec.Replicas() == 0;

    public static ServiceSpec Completed(ServiceSpec spec)
    {
        var copy = ServiceSpecs.Copy(spec);
        ((copy.Labels ??= [])[Labels.Completed], copy.Mode.Replicated) = ("true", new() { Replicas = 0 });
        return copy;
    }
}
