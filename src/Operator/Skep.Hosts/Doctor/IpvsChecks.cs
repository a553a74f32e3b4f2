namespace Skep.Hosts.Doctor;

/// <summary>Finds kernels without IPVS, which engines need for virtual IPs and the routing mesh.</summary>
internal static class IpvsChecks
{
    public static IEnumerable<Finding> Find(Examination seen)
    {
        var hosts = seen.Hosts.Where(host => host.Signs.LacksIpvs).Select(host => host.Name).ToList();
        if (hosts.Count == 0 || seen.Cluster is not { } cluster)
            yield break;

        // The add-ons connect to tasks directly, so only other services and the routing mesh use a virtual IP.
        var services = cluster.Services.Where(service => !VolumeLabels.IsSkeps(service.Spec.Labels)).ToList();
        var withClients = services.SelectMany(service => service.Spec.TaskTemplate.Networks ?? [])
            .CountBy(network => network.Target).Where(users => users.Value > 1).Select(users => users.Key)
            .Concat(cluster.Networks.Where(network => network.Ingress).Select(network => network.Id))
            .ToHashSet();
        var affected = services.FindAll(service => service.Endpoint.VirtualIPs?.Exists(ip => withClients.Contains(ip.NetworkID)) == true);
        if (affected.Count == 0)
            yield break;
        yield return new(Severity.Advice, Checks.Some(hosts),
            "the kernel has no IPVS, so connections through a service's name or the routing mesh fail, often with "
                + $"\"No route to host\". This can affect {Checks.Some(affected.Select(service => service.Name))}",
            "install a kernel with the ip_vs module. Or set deploy.endpoint_mode: dnsrr for those services, and mode: host "
                + "for their ports, then run: skep deploy");
    }
}
