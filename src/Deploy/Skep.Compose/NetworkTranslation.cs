using Skep.Compose.Model;

namespace Skep.Compose;

/// <summary>Networks of a project, and how services are in them.</summary>
internal static class NetworkTranslation
{
    /// <summary>The networks to be made. Those of one host become networks of the whole cluster.</summary>
    public static IReadOnlyList<NetworkCreateRequest> Of(Project project, Findings findings)
    {
        var networks = new List<NetworkCreateRequest>();
        var declared = project.Networks?.ToDictionary() ?? [];
        // Compose leaves it out if all services have a network_mode, but those with bridge join it here.
        declared.TryAdd("default", null);
        foreach (var (key, network) in declared)
        {
            if (network?.External == true || !IsUsed(project, key))
                continue;
            if (network?.Driver is "macvlan" or "ipvlan" or "host" or "none")
                findings.Refuse($"networks.{key}.driver", $"a {network.Driver} network cannot span several nodes. "
                    + "Remove the driver, or create the network yourself and set external: true");
            else if (IsOfOneHost(network) && network?.DriverOpts is { Count: > 0 })
                findings.Note($"networks.{key}.driver_opts",
                    "these bridge options are ignored, because the network becomes an overlay network across all nodes");
            networks.Add(Create(project, network ?? new Model.Network { Name = $"{project.Name}_{key}" }));
        }
        // No service can be without a network, and one without any has the node's bridge.
        networks.AddRange(project.Services.Where(service => service.Value.NetworkMode == "none")
            .Select(service => Create(project, new() { Name = IsolatedName(project, service.Key), Internal = true })));
        return networks;
    }

    public static List<NetworkAttachmentConfig> AttachmentsOf(Project project, string key, Model.Service service, Findings findings)
    {
        if (service.NetworkMode is { Length: > 0 } mode and not "bridge" and not "default")
        {
            if (mode == "host")
                return [new() { Target = mode }];
            if (mode == "none")
            {
                findings.Note($"services.{key}.network_mode",
                    "Swarm services cannot run without a network, so this service gets an internal network of its own");
                return [new() { Target = IsolatedName(project, key) }];
            }
            findings.Refuse($"services.{key}.network_mode", $"{mode} is not supported, because services may run on "
                + "different nodes. Put the services on one network, and connect by service name");
            return [];
        }
        if (Docker.NodeTrust.OptsIn(service.Deploy?.Placement?.Constraints))
        {
            if (service.Networks?.Keys.Any(network => network != "default") == true || RouteTranslation.NeedsEdges(project, service))
                findings.Refuse($"services.{key}.networks", "a service for untrusted nodes cannot have networks or routes");
            else
                findings.Note($"services.{key}.networks", "a service for untrusted nodes is not on the project's network");
            return [];
        }
        List<string> aliases = [key, .. service.ContainerName is { Length: > 0 } name ? [name] : (string[])[], .. LinksTo(project, key)];
        var attachments = new List<NetworkAttachmentConfig>();
        foreach (var (network, attachment) in service.Networks ?? new Dictionary<string, Attachment?> { ["default"] = null })
        {
            attachments.Add(new() { Target = project.Networks?.GetValueOrDefault(network) is { Name.Length: > 0 } named ? named.External ? named.Name : ClusterName.Of(named.Name) : ClusterName.Of(project.Name, network), Aliases = [.. aliases.Concat(attachment?.Aliases ?? []).Distinct()] });
            if (attachment is { IPv4Address.Length: > 0 } or { IPv6Address.Length: > 0 })
                findings.Note($"services.{key}.networks", "the static address "
                    + $"{attachment.IPv4Address ?? attachment.IPv6Address} is ignored. "
                    + $"Other services reach this one by the name {key}");
        }
        if (RouteTranslation.NeedsEdges(project, service))
            attachments.Add(new() { Target = RouteTranslation.NetworkOf(project) });
        return attachments;
    }

    private static string IsolatedName(Project project, string key) => ClusterName.Of(project.Name, $"{key}-none");

    private static bool IsUsed(Project project, string network) =>
        project.Services.Values.Any(service => service.NetworkMode is null or "" or "bridge" or "default" && (service.Networks?.ContainsKey(network) ?? network == "default"));

    /// <summary>Links give a service one more name.</summary>
    private static IEnumerable<string> LinksTo(Project project, string key) =>
        project.Services.Values.SelectMany(service => service.Links ?? []).Select(link => link.Split(':')).Where(link => link[0] == key && link.Length > 1).Select(link => link[1]);

    private static bool IsOfOneHost(Model.Network? network) => network?.Driver is null or "" or "bridge";

    private static NetworkCreateRequest Create(Project project, Model.Network network) => new()
    {
        Name = ClusterName.Of(network.Name),
        Driver = IsOfOneHost(network) ? "overlay" : network.Driver!,
        CheckDuplicate = true,
        Internal = network.Internal,
        Attachable = network.Attachable,
        EnableIPv6 = network.EnableIPv6 ? true : null,
        Options = IsOfOneHost(network) ? null : network.DriverOpts?.ToDictionary(),
        Labels = Labels.Of(project.Name, network.Labels),
        IPAM = network.Ipam?.Config is { Count: > 0 } subnets ? new() { Driver = "default", Config = [.. subnets.Select(subnet => new IPAMConfig { Subnet = subnet.Range ?? "", Gateway = subnet.Gateway ?? "" })] } : null,
    };
}
