using Skep.Leader.Automation;
using Skep.Leader.Rebalancing;
using Skep.Leader.Scaling;
using Skep.Leader.Schedules;
using Skep.State;
using Skep.Wire;
using Entry = Skep.Docker.Types.ExchangedAutomation;

namespace Skep.Stock;

/// <summary>What Skep's managers do by themselves in a cluster, and stock managers do not.</summary>
public static class ActiveAutomation
{
    /// <summary>Lists what an adoption starts and a return ends: the services by name, and then the repositories.</summary>
    public static IEnumerable<Entry> Of(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var services = state.Services.Values.OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal).ToList();
        var hasCronjob = services.Exists(service => IsSwarmCronjob(service.Spec));
        var repositories = state.Secrets.Values
            .Select(secret => FollowedRepository.Of(secret.Spec.Annotations)).OfType<FollowedRepository>()
            .OrderBy(repository => repository.Name, StringComparer.Ordinal)
            .Select(repository => new Entry
            {
                Kind = Entry.GitOps,
                Name = repository.Name,
                Detail = repository[FollowedRepository.AddressLabel],
                Paused = repository.IsPaused,
            });
        return [.. services.SelectMany(service => Of(state, service, hasCronjob)).Concat(repositories)
            .Select(entry => entry with { Paused = entry.Paused || state.Cluster.IsPaused() })];
    }

    private static IEnumerable<Entry> Of(ClusterState state, Service service, bool hasCronjob)
    {
        var (spec, name) = (service.Spec, service.Spec.Annotations.Name);
        // While swarm-cronjob runs, it keeps starting the services that have its labels.
        if ((!hasCronjob || spec.Annotations.HasOwnSchedule()) && IfValid(Schedule.Of, spec) is { } schedule)
            yield return new() { Kind = Entry.Schedule, Name = name, Detail = schedule.Times.Text };
        if (IfValid(ScalePolicy.Of, spec) is { } policy)
            yield return new() { Kind = Entry.Autoscaling, Name = name, Detail = $"{policy.Least} to {policy.Most} replicas" };
        if (spec.Replicated is not null && Movability.IsAutomatic(state, service))
            yield return new() { Kind = Entry.Rebalancing, Name = name };
        if (Leader.Priorities.ServicePriority.Of(spec.Annotations) is not 0 and var priority)
            yield return new() { Kind = Entry.Priority, Name = name, Detail = FormattableString.Invariant($"{priority}") };
    }

    private static bool IsSwarmCronjob(ServiceSpec spec) =>
        spec is { Task.Container.Image: var image, Replicated: null or { Replicas: > 0 } }
        && image.Contains("swarm-cronjob", StringComparison.Ordinal)
        && !spec.Annotations.IsConfined() && !spec.Annotations.HasSchedule();

    /// <summary>Stock managers accept any label, and skepd does not act on invalid ones.</summary>
    private static T? IfValid<T>(Func<ServiceSpec, T?> read, ServiceSpec spec)
        where T : class
    {
        try
        {
            return read(spec);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
