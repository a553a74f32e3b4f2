using Skep.Planning.Checks;
using Skep.Planning.Specs;
using Skep.Routes;

namespace Skep.Planning.Routing;

/// <summary>A route that a project serves both before and after a deployment, perhaps with another service or port.</summary>
/// <param name="IsRelabelled">Whether the route labels of its service change, which needs no new task.</param>
public sealed record KeptRoute(Route Before, Route After, bool IsRelabelled)
{
    public static IReadOnlyList<KeptRoute> Of(DeployPlan plan, ClusterFacts cluster)
    {
        var running = cluster.Services
            .Where(service => LabelsOf(service.Spec).Count > 0 && cluster.Tasks[service.ID].Any(task => task.IsRunning()))
            .ToDictionary(service => service.Spec.Name, service => service.Spec);
        if (running.Count == 0 || !plan.HasChanges || !cluster.Others.Any(service => EdgeNames.IsEdges(service.Spec.Name)))
            return [];
        // A deployment of some services can break the routes of the others.
        var present = cluster.Services.Select(service => service.Spec).ToList();
        var planned = plan.FinalSpecs.UnionBy(present.Except(plan.Removed.Select(service => service.Spec)), spec => spec.Name)
            .ToDictionary(spec => spec.Name);
        var others = cluster.Others.Select(service => service.Spec).ToList();
        return
        [
            .. from before in RouteChecks.TableOf(present, others).Routes
               where running.ContainsKey(before.Service)
               join after in RouteChecks.TableOf([.. planned.Values], others).Routes
                   on FailingRoute.MatchOf(before) equals FailingRoute.MatchOf(after)
               let spec = planned.GetValueOrDefault(after.Service)
               where spec is not null && spec.Replicas() != 0
               select new KeptRoute(before, after, !LabelsOf(spec).SetEquals(LabelsOf(running.GetValueOrDefault(spec.Name)))),
        ];
    }

    private static HashSet<KeyValuePair<string, string>> LabelsOf(ServiceSpec? spec) =>
        [.. (spec?.Labels ?? []).Where(label => RouteLabels.Matter(label.Key))];
}
