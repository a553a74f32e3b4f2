namespace Skep.Hosts.Doctor;

/// <summary>Lists the projects, namespaces and networks that exceed the limits on shared resources.</summary>
internal static class LimitChecks
{
    public static IEnumerable<Finding> Find(Examination seen) =>
        seen.OverLimit.OrderBy(subject => subject.Key, StringComparer.Ordinal).Select(subject => new Finding(
            Severity.Advice, subject.Key, subject.Value,
            "what exists keeps working, but only an admin can add to it or create it again. Choose smaller subnets, "
            + "or remove what is not needed: docker network rm, docker config rm, docker secret rm"));
}
