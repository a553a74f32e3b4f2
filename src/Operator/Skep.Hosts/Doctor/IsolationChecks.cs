namespace Skep.Hosts.Doctor;

/// <summary>Lists what is deployed, but would be refused if a deployer or a namespace added it now.</summary>
internal static class IsolationChecks
{
    public static IEnumerable<Finding> Find(Examination seen) =>
        seen.Refusals.OrderBy(service => service.Key, StringComparer.Ordinal).Select(service => new Finding(
            Severity.Advice, service.Key, $"a deployer or namespace could not add this now: {service.Value}",
            "it keeps running. Unless an admin has approved it, remove it from the Compose file, and run: skep deploy"));
}
