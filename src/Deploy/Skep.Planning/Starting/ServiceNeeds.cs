using System.Text.RegularExpressions;
using Skep.Planning.Specs;

namespace Skep.Planning.Starting;

/// <summary>Which services of a project need which: by depends_on, or else by the hostnames in their settings.</summary>
public sealed partial class ServiceNeeds
{
    private readonly Dictionary<string, HashSet<string>> _needs;

    public ServiceNeeds(IReadOnlyList<WantedService> services)
    {
        static bool DependsOn(WantedService service, WantedService other) => service.After.ContainsKey(other.Key);
        var declared = Closure(services, DependsOn);
        var hosts = services.ToDictionary(service => service.Name, service => HostsIn(service.Spec));
        _needs = Closure(services, (service, other) => DependsOn(service, other)
            || (!declared[other.Name].Contains(service.Name) && hosts[service.Name].Overlaps(NamesOf(other))));
    }

    /// <summary>Directly, or through other services.</summary>
    public bool Needs(string service, string other) => _needs[service].Contains(other);

    public bool IsNeeded(string service) => _needs.Values.Any(needs => needs.Contains(service));

    private static Dictionary<string, HashSet<string>> Closure(
        IReadOnlyList<WantedService> services, Func<WantedService, WantedService, bool> needs) =>
        services.ToDictionary(service => service.Name, service =>
        {
            var others = services.Where(other => other.Name != service.Name && other.Spec.Stack() == service.Spec.Stack()).ToList();
            var found = new HashSet<string>();
            for (var open = new Queue<WantedService>([service]); open.TryDequeue(out var next);)
            {
                foreach (var other in others)
                {
                    if (needs(next, other) && found.Add(other.Name))
                        open.Enqueue(other);
                }
            }
            return found;
        });

    private static IEnumerable<string> NamesOf(WantedService service) =>
        [service.Key, service.Name, .. (service.Spec.TaskTemplate.Networks ?? []).SelectMany(network => network.Aliases ?? [])];

    private static HashSet<string> HostsIn(ServiceSpec spec)
    {
        var container = spec.TaskTemplate.ContainerSpec ?? new();
        var text = string.Join(
            ' ', [.. container.Env ?? [], .. container.Command ?? [], .. container.Args ?? [], .. container.Healthcheck?.Test ?? []]);
        return [.. Host().Matches(text).Select(match => match.Groups["host"].Value)];
    }

    /// <summary>The db of //db, user@db, db:5432, DB_HOST=db and -h db. In POSTGRES_USER=web, web is no host.</summary>
    [GeneratedRegex("""
        (//([^\s/@]*@)? | @ | (host|hostname|server|addr|address)s?[=\s] | \s-h\s) (?<host>[\w.-]+)
        | (?<![\w.-]) (?<host>[\w.-]+) :\d
        """, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Host();
}
