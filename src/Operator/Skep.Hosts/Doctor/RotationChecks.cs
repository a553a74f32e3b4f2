namespace Skep.Hosts.Doctor;

/// <summary>Finds a rotation of the keys that was interrupted.</summary>
internal static class RotationChecks
{
    public static IEnumerable<Finding> Find(Examination seen) =>
        from host in seen.Hosts
        where host.Facts.Rotation is { } mark && mark.NodeId == host.Facts.Engine.NodeId
        group host by true into hosts
        let hasAuthority = hosts.Any(host => host.Facts.Rotation!.Authority is not null)
        let hasMesh = hosts.Any(host => host.Facts.Rotation!.MeshKey is not null)
        select new Finding(Severity.Problem, Checks.Some(hosts.Select(host => host.Name)),
            "a rotation of the keys is not complete, so former keys may still work",
            $"skep cluster rotate-keys{(hasAuthority == hasMesh ? "" : hasMesh ? " --only wireguard" : " --only api-ca")}");
}
