namespace Skep.Hosts.Doctor;

/// <summary>Checks that skepd answers on the Docker socket of each manager, which add-ons and other tools mount.</summary>
internal static class SocketChecks
{
    public static IEnumerable<Finding> Find(Examination seen) =>
        from host in seen.Hosts
        where host.Facts.Skepd.IsManager && host.Signs.EngineKeepsSocket
        select new Finding(Severity.Problem, host.Name,
            $"the engine answers on {HostFacts.EngineSocket} instead of skepd, so the docker command and containers that "
                + "mount this socket are told that the host is no manager",
            $"ssh {host.Target} sudo /usr/lib/skep/docker-socket take, then restart those containers. If it happens again after "
                + $"a reboot, run skep upgrade, or see why: ssh {host.Target} journalctl -b -u skepd -u docker.socket");
}
