using Skep.Planning.Specs;

namespace Skep.Planning.Releases;

/// <summary>
/// A deployment of some services. Its release records the others as the last one did, so that a rollback to it restores
/// the whole project as it was then.
/// </summary>
public static class PartialRelease
{
    /// <summary>The part of a project that these services and their dependencies need.</summary>
    public static Deployment Select(Deployment project, IEnumerable<string> keys)
    {
        var needed = InStartOrder(project.Services, keys).Select(service => service.Key).ToHashSet();
        var services = project.Services.Where(service => needed.Contains(service.Key)).ToList();
        var others = project.Services.Where(service => !needed.Contains(service.Key)).Select(service => service.Key).ToList();
        bool IsAbout(Finding finding, string key) => $"{finding.Place}.".StartsWith($"services.{key}.", StringComparison.Ordinal);
        var used = ObjectsOf(services);
        return project with
        {
            IsPartial = true,
            Services = services,
            Networks = [.. project.Networks.Where(network => used.Contains(network.Name))],
            Configs = [.. project.Configs.Where(config => used.Contains(config.Name))],
            Secrets = [.. project.Secrets.Where(secret => used.Contains(secret.Name))],
            External = [.. project.External.Where(thing => used.Contains(thing.Name))],
            HasAddresses = project.HasAddresses && services.Exists(service => Routes.RouteLabels.IsRouted(service.Spec.Labels)),
            Findings =
            [
                .. project.Findings.Where(finding =>
                    needed.Any(key => IsAbout(finding, key)) || !others.Exists(key => IsAbout(finding, key))),
            ],
        };
    }

    /// <summary>Marks all other services that run as inactive, also those that the Compose file no longer has.</summary>
    internal static Deployment LeaveOthers(Deployment part, ClusterFacts cluster) => part with
    {
        Inactive =
        [
            .. part.Inactive.Union(cluster.Services.Select(service => service.Spec.Name))
                .Except(part.Services.Select(service => service.Name)),
        ],
    };

    /// <summary>The other services that an interrupted release has changed or removed, so that they do not run as recorded.</summary>
    internal static List<string> LeftUnfinished(Deployment part, Deployment? last, ClusterFacts cluster)
    {
        if (!part.IsPartial || cluster.Releases.Latest is not { IsUnfinished: true } latest)
            return [];
        static (string?, string?) VersionOf(ServiceSpec? spec) => (Labels.VersionOf(spec), spec?.Image());
        var attempts = cluster.Releases.SinceCurrent.Where(release => release.Outcome != Release.Succeeded).ToList();
        bool Differs(string name) => VersionOf(cluster.FindService(name)?.Spec)
            != VersionOf(last?.Services.FirstOrDefault(service => service.Name == name)?.Spec);
        return
        [
            .. attempts.SelectMany(release => release.Content?.Services ?? []).Where(service => !service.RunsOnce)
                .Select(service => service.Name).Union(attempts.SelectMany(release => release.Removed)).Union(latest.Left)
                .Except(part.Services.Select(service => service.Name)).Where(Differs).Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>Adds the other services that run, with their networks and files, from the last release.</summary>
    internal static Deployment Complete(Deployment part, Deployment? last, ClusterFacts cluster)
    {
        if (last is null)
            return part;
        var others = last.Services
            .Where(service => part.Inactive.Contains(service.Name) && cluster.FindService(service.Name) is not null)
            .ToList();
        List<WantedService> services = [.. part.Services, .. others];
        var used = ObjectsOf(others);
        List<T> Merge<T>(IEnumerable<T> own, IEnumerable<T> former, Func<T, string> nameOf) =>
            [.. own.UnionBy(former.Where(item => used.Contains(nameOf(item))), nameOf)];
        return part with
        {
            IsPartial = false,
            Services = InStartOrder(services, services.Select(service => service.Key)),
            Networks = Merge(part.Networks, last.Networks, network => network.Name),
            Configs = Merge(part.Configs, last.Configs, config => config.Name),
            Secrets = Merge(part.Secrets, last.Secrets, secret => secret.Name),
            HasAddresses = part.HasAddresses
                || (last.HasAddresses && others.Exists(service => Routes.RouteLabels.IsRouted(service.Spec.Labels))),
            Inactive = [.. part.Inactive.Except(others.Select(service => service.Name))],
        };
    }

    /// <summary>The names of the networks, configs and secrets that services use.</summary>
    private static HashSet<string> ObjectsOf(IEnumerable<WantedService> services) =>
    [
        .. services.Select(service => service.Spec).SelectMany(spec =>
            (spec.TaskTemplate.Networks ?? []).Select(network => network.Target)
                .Concat(spec.ConfigNames())
                .Concat(spec.SecretNames())),
    ];

    /// <summary>The named services and their dependencies, in the order that the translation of a whole project has.</summary>
    private static List<WantedService> InStartOrder(IReadOnlyList<WantedService> services, IEnumerable<string> keys)
    {
        var (byKey, seen, ordered) = (services.ToLookup(service => service.Key), new HashSet<string>(), new List<WantedService>());
        Add(keys);
        return ordered;

        void Add(IEnumerable<string> next)
        {
            foreach (var service in next.Order(StringComparer.Ordinal).Where(seen.Add).SelectMany(key => byKey[key]))
            {
                Add(service.After.Keys);
                ordered.Add(service);
            }
        }
    }
}
