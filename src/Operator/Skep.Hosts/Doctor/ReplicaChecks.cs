namespace Skep.Hosts.Doctor;

/// <summary>Checks the hosts that have replicated volumes, or should.</summary>
internal static class ReplicaChecks
{
    public static IEnumerable<Finding> Find(Examination seen)
    {
        foreach (var host in seen.Hosts)
        {
            if (host.Facts.Replicas is not { IsRunning: true } && (host.Spec.HasReplicas || host.Facts.Replicas is not null))
                yield return new(Severity.Problem, host.Name, "the agent for replicated volumes does not run", "skep apply");
            if (host.Facts.Replicas?.KernelWithoutDrbd is { } kernel)
            {
                yield return new(Severity.Problem, host.Name,
                    $"the kernel {kernel} has no DRBD, so its replicated volumes would not return after a reboot",
                    $"install that kernel's modules, such as linux-modules-extra-{kernel} on Ubuntu");
            }
        }
    }
}
