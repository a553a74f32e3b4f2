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
    /// <returns>The worst change, as a clause; null if there is none.</returns>
    public (Severity Severity, string Change)? Of(ReleaseLabels release, List<ServiceRow> services, string suffix)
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
        return Say(Severity.Critical, Lacking(release.Services, _ => true), "was removed", "were removed")
            ?? Say(Severity.Critical, unrouted, "has no route any more", "have no route any more")
            ?? Say(Severity.Critical, unpublished, "is not published any more", "are not published any more")
            ?? Say(Severity.Critical, Lacking(release.WithVolumes, service => facts.Data.HasVolumes(service.Id)),
                "has no volume any more", "have no volume any more")
            ?? Say(Severity.Critical, Lacking(release.Schedules, HasCron), "is not scheduled any more", "are not scheduled any more")
            ?? Say(Severity.Warning, Lacking(release.Backups, service => VolumeLabels.HasSchedule(service.Labels)),
                "is not backed up any more", "are not backed up any more");
    }

    private static bool HasCron(ServiceRow service) => service.Labels.Keys.Any(label => label.StartsWith("skep.schedule", StringComparison.Ordinal));

    private static (Severity, string)? Say(Severity severity, IEnumerable<string> subjects, string ofOne, string ofMany) =>
        subjects.ToList() is [_, ..] names
            ? (severity, $"{ServiceProblems.Names(names)} {(names.Count == 1 ? ofOne : ofMany)}")
            : null;
}
