using System.Globalization;
using Skep.Planning.Specs;
using Skep.Planning.Starting;

namespace Skep.Compose;

/// <summary>
/// Chooses among the translations of one service. Neither a new version of Skep nor a colleague's checkout alone
/// restarts a task, so the form that runs is kept while it still says the same.
/// </summary>
internal static class ServiceForms
{
    public static (ServiceContext Context, WantedService Service) Choose(ProjectContext project, string key, bool isAwaited)
    {
        (ServiceContext, WantedService) Translate(ServiceContext context) => (context, ServiceTranslation.Of(context, isAwaited));
        var (current, service) = Translate(new(project, key));
        if (current.Running is not { } running || RunsTheSame(running, service.Spec))
            return (current, service);
        ServiceContext[] others = OwnerOf(running) == current.Owner ? [] : [new(project, key) { Owner = OwnerOf(running) }];
        foreach (var (other, candidate) in others.Append(new(project, key) { IsLegacy = true }).Select(Translate))
        {
            if (RunsTheSame(running, candidate.Spec) && !other.Findings.All.Any(finding => finding.IsRefusal))
                return (other, candidate);
        }
        return (current, service);
    }

    public static string Format(CheckoutOwner owner) =>
        FormattableString.Invariant($"{owner.Uid}:{owner.Gid}{(owner.IsGroupWritable ? ":g+w" : "")}");

    private static CheckoutOwner OwnerOf(ServiceSpec running) =>
        running.Labels?.GetValueOrDefault(Labels.FilesOwner)?.Split(':') is [var user, var group, .. var rest]
        && uint.TryParse(user, CultureInfo.InvariantCulture, out var uid) && uint.TryParse(group, CultureInfo.InvariantCulture, out var gid)
            ? new(uid, gid, rest.Length > 0)
            : default;

    private static bool RunsTheSame(ServiceSpec running, ServiceSpec wanted)
    {
        // docker stack deploy does not name configs and secrets by their content. The planner compares those.
        var hasOtherNames = running.ConfigNames().Concat(running.SecretNames()).Any(name => !ContentName.IsOne(name));
        return SpecDiff.Of(Comparable(running, hasOtherNames), Comparable(wanted, hasOtherNames), new()).Count == 0;
    }

    /// <summary>Without what the planner adds or removes: digests, search domains, and what an old API drops.</summary>
    private static ServiceSpec Comparable(ServiceSpec spec, bool hidesNames)
    {
        var container = ServiceSpecs.Copy(StartPeriods.Declared(spec.TaskTemplate.ContainerSpec ?? new()));
        (container.Image, container.Privileges, container.OomScoreAdj) = (ServiceSpecs.WithoutDigest(container.Image), null, 0);
        container.DNSConfig = null;
        container.Healthcheck?.StartInterval = 0;
        foreach (var mount in container.Mounts ?? [])
            mount.TmpfsOptions?.Options = null;
        if (hidesNames)
        {
            container.Configs?.ForEach(config => config.ConfigName = "");
            container.Secrets?.ForEach(secret => secret.SecretName = "");
        }
        return new()
        {
            Mode = spec.IsJob() ? new() { ReplicatedJob = new() } : new(),
            TaskTemplate = new() { ContainerSpec = container, RestartPolicy = spec.TaskTemplate.RestartPolicy },
        };
    }
}
