using System.Globalization;
using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Finds what a release had, and somebody has removed by hand. Nothing fails for that, because it is gone.</summary>
internal sealed class ReleaseDrift(HealthFacts facts)
{
    private readonly Dictionary<string, HashSet<string>> _hosts =
        facts.Proxies.Where(proxy => proxy.Addresses is not null).ToDictionary(
            proxy => proxy.Suffix, proxy =>
                proxy.Addresses!.Rows.SelectMany(row => row.Hosts).ToHashSet(StringComparer.OrdinalIgnoreCase));

    /// <param name="suffix">That of the application's namespace.</param>
    /// <returns>The worst change, as a clause, and its place; null if there is none.</returns>
    public (Severity Severity, string Change, Place Place)? Of(ReleaseLabels release, List<ServiceRow> services, string suffix)
    {
        ServiceRow? Named(string name) => services.Find(service => service.Name == name + suffix);
        IEnumerable<string> Lacking(IEnumerable<string> names, Func<ServiceRow, bool> has) =>
            names.Where(name => Named(name) is not { } service || !has(service)).Select(name => name + suffix);
        var unpublished =
            from port in release.Ports
            let parts = port.Split(':')
            where int.TryParse(parts[^1], CultureInfo.InvariantCulture, out var number) && Named(parts[0])?.Publishing(number) is null
            select $"port {parts[^1]} of {parts[0]}{suffix}";
        var unrouted = _hosts.TryGetValue(suffix, out var routed) ? release.Hosts.Where(host => !routed.Contains(host)) : [];
        return Say(PathStep.Manager, Lacking(release.Services, _ => true), "was removed", "were removed")
            ?? Say(PathStep.Proxy, unrouted, "has no route any more", "have no route any more")
            ?? Say(PathStep.PublicPort, unpublished, "is not published any more", "are not published any more")
            ?? Say(PathStep.Container, Lacking(release.WithVolumes, service => facts.Data.HasVolumes(service.Id)),
                "has no volume any more", "have no volume any more")
            ?? Say(PathStep.Manager, Lacking(release.Schedules, HasCron), "is not scheduled any more", "are not scheduled any more")
            ?? Say(PathStep.None, Lacking(release.Backups, service => VolumeLabels.HasSchedule(service.Labels)),
                "is not backed up any more", "are not backed up any more");
    }

    private static bool HasCron(ServiceRow service) => service.Labels.Keys.Any(label => label.StartsWith("skep.schedule", StringComparison.Ordinal));

    /// <param name="step">The one that fails for the change. If none does, it is only a warning.</param>
    private static (Severity, string, Place)? Say(PathStep step, IEnumerable<string> subjects, string ofOne, string ofMany)
    {
        if (subjects.ToList() is not [_, ..] all)
            return null;
        var names = ServiceProblems.Names(all);
        var change = $"{names} {(all.Count == 1 ? ofOne : ofMany)}";
        return step == PathStep.None ? (Severity.Warning, change, Place.Nowhere) : (Severity.Critical, change, new(step, names));
    }
}
