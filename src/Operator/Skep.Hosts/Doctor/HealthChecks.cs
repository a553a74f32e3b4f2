namespace Skep.Hosts.Doctor;

/// <summary>Takes the problems of applications from the verdict that skep status and the dashboard show.</summary>
internal static class HealthChecks
{
    public static IEnumerable<Finding> Find(Examination seen)
    {
        var troubles = seen.Verdict?.Troubles ?? [];
        // Other checks know more of these, because they have looked at the hosts or the registry.
        var isExplained = NetworkChecks.Ports(seen).Concat(NetworkChecks.BlackHoles(seen)).Any();
        var isRegistryExplained = RegistryChecks.Find(seen).Any(finding => finding.Severity == Severity.Trouble);
        return
            from trouble in troubles
            where trouble.Kind is not ("managers" or "node" or "network")
            where !(isExplained && trouble.Conditions.Contains("network")) && !(isRegistryExplained && trouble.Name == BuiltInRegistry.Service)
            select new Finding(Severity.Trouble, trouble.Name, trouble.Text, WithoutDoctor(trouble.Remedy));
    }

    /// <summary>Its reader is running skep doctor.</summary>
    private static string WithoutDoctor(string remedy) =>
        string.Join(". ", remedy.Split(". ").Where(sentence => !sentence.Contains("`skep doctor`", StringComparison.Ordinal)))
            .Replace("`", "", StringComparison.Ordinal);
}
