using System.Text.Json.Nodes;
using Skep.Compose.Model;
using Skep.Planning;

namespace Skep.ComposeFiles;

/// <summary>Compares what containers saw with what docker compose would have shown them.</summary>
internal static class Expectation
{
    /// <param name="plan">What skep deploy printed.</param>
    /// <returns>A line for each difference.</returns>
    public static IEnumerable<string> Differences(Sample sample, IReadOnlyList<Seen> containers, string plan)
    {
        var project = sample.Project;
        var byKey = containers.GroupBy(container => container.Service[(project.Name.Length + 1)..]).ToDictionary(group => group.Key, group => group.MinBy(container => container.Started)!);
        foreach (var (key, service) in project.Services)
        {
            if (service is { Scale: 0 } or { Deploy.Replicas: 0 })
                continue;
            if (!byKey.TryGetValue(key, out var seen))
            {
                yield return $"{key} has no container";
                continue;
            }
            foreach (var (name, value) in service.Environment ?? new Dictionary<string, string?>())
            {
                if (value is not null && seen.Environment.GetValueOrDefault(name) != value)
                    yield return $"{key}: {name} is {seen.Environment.GetValueOrDefault(name) ?? "not set"}, not {value}";
            }
            foreach (var difference in new ExpectedMounts(sample, key, plan).Differences(seen))
                yield return $"{key}: {difference}";
            foreach (var (before, dependency) in service.DependsOn ?? new Dictionary<string, Dependency>())
            {
                if (!byKey.TryGetValue(before, out var first))
                    continue;
                var ready = dependency.Condition switch { "service_completed_successfully" => first.Ended, "service_healthy" when HasCheck(project.Services[before]) => first.Asked, _ => first.Started };
                if (ready is null || ready > seen.Started)
                    yield return $"{key} started before {before} was ready ({dependency.Condition})";
            }
        }
    }

    /// <summary>A port is open to everybody where docker compose would open it to everybody, and nowhere else.</summary>
    /// <param name="services">As the manager has them.</param>
    public static IEnumerable<string> PortDifferences(Sample sample, JsonArray services)
    {
        foreach (var (key, service) in sample.Project.Services)
        {
            var wanted = service.NetworkMode == "host" ? [] : (service.Ports ?? []).Where(port => port.HostIp is null or "" or "0.0.0.0" or "::").Select(port => $"{port.Published}:{port.Target}/{port.Protocol}").Order(StringComparer.Ordinal).ToList();
            var open = (services.FirstOrDefault(open => open!["Spec"]!["Name"]!.GetValue<string>() == ClusterName.Of(sample.Project.Name, key))?["Spec"]!["EndpointSpec"]?["Ports"] as JsonArray ?? [])
                .Select(port => $"{port!["PublishedPort"]}:{port["TargetPort"]}/{port["Protocol"]}").Order(StringComparer.Ordinal).ToList();
            if (!wanted.SequenceEqual(open))
                yield return $"{key}: the ports {string.Join(", ", open)} are open, and not {string.Join(", ", wanted)}";
        }
    }

    private static bool HasCheck(Service service) => service.Healthcheck is { Disable: false, Test: not null };
}
