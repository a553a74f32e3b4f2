namespace Skep.Hosts.Doctor;

/// <summary>Lists what is deployed, but would be refused if a deployer or a namespace added it now.</summary>
internal static class IsolationChecks
{
    public static IEnumerable<Finding> Find(Examination seen) =>
        seen.Refusals.OrderBy(service => service.Key, StringComparer.Ordinal).Select(service => new Finding(
            Severity.Advice, service.Key,
            $"this service has access that a deployer, operator or namespace user would now be denied: {service.Value}",
            "the service keeps running. Run skep deploy. "
            + "If skep doctor still lists this access and no admin has approved it, remove the access from the Compose file"));
}
