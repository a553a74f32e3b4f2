using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Affinity;

/// <summary>Finds the services whose tasks are moved without being asked when a required rule no longer holds.</summary>
public static class AffinityRepair
{
    public static bool HasRequiredRules(Service service) => AffinityRule.Of(service.Spec.Annotations.Labels).Any(rule => rule.IsRequired);

    /// <summary>The ids of the services at both ends of such rules.</summary>
    public static IReadOnlySet<string> ServicesOf(ClusterState state)
    {
        var owners = state.Services.Values.Where(HasRequiredRules).ToList();
        if (owners.Count == 0)
            return new HashSet<string>();
        var index = AffinityIndex.Of(state);
        return owners.SelectMany(owner => index.LinksOf(state, owner)).Where(link => link.Rule.IsRequired)
            .SelectMany(link => new[] { link.Owner.Id, (link.BindsTarget ? link.Target! : link.Owner).Id }).ToHashSet();
    }
}
