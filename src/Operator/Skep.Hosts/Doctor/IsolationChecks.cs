namespace Skep.Hosts.Doctor;

/// <summary>Lists what is deployed, but would be refused if a deployer or a namespace added it now.</summary>
internal static class IsolationChecks
{
    public static IEnumerable<Finding> Find(Examination seen) =>
        seen.Refusals.OrderBy(service => service.Key, StringComparer.Ordinal).Select(service => new Finding(
            Severity.Advice, service.Key, $"a deployer or namespace could not add this now: {service.Value}",
            "it keeps running. Run skep deploy. If it is still listed and no admin has approved it, change the Compose file"));
}
