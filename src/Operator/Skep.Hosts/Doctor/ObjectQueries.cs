using System.Net;
using Skep.View;

namespace Skep.Hosts.Doctor;

/// <summary>What the checks ask of services and networks.</summary>
internal static class ObjectQueries
{
    private const int DefaultMtu = 1500;

    extension(Types.Service service)
    {
        public string Name => service.Spec.Name;

        public string Image => service.Spec.TaskTemplate.ContainerSpec?.Image ?? "";

        /// <summary>Null unless it is replicated.</summary>
        public ulong? Replicas => service.Spec.Mode.Replicated?.Replicas;

        public List<Types.NetworkAttachmentConfig> Attachments => service.Spec.TaskTemplate.Networks ?? [];

        /// <summary>Without the copies of a project's files.</summary>
        public List<Types.Mount> Mounts =>
            service.Spec.TaskTemplate.ContainerSpec?.Mounts?.FindAll(mount => !VolumeLabels.IsFiles(mount.Source)) ?? [];

        /// <summary>Those of Skep's own services can be made again, and are left out.</summary>
        public IEnumerable<string> NamedVolumes =>
            VolumeLabels.IsSkeps(service.Spec.Labels) ? [] : service.Mounts.Where(VolumeLabels.IsNamed).Select(mount => mount.Source);

        public bool HasMount(string type) => service.Mounts.Exists(mount => mount.Type == type);
    }

    extension(Types.NetworkResource network)
    {
        public bool IsEncrypted => network.Options?.ContainsKey("encrypted") == true;

        public int Mtu => int.TryParse(network.Options?.GetValueOrDefault("com.docker.network.driver.mtu"), NumberStyles.None,
            CultureInfo.InvariantCulture, out var mtu) && mtu > 0 ? mtu : DefaultMtu;

        /// <summary>Its IPv4 subnets.</summary>
        public IEnumerable<IPNetwork> Subnets => AddressPools.Parse((network.IPAM.Config ?? []).Select(config => config.Subnet));

        /// <summary>How many addresses its IPv4 subnets have for containers.</summary>
        public long Addresses => (network.IPAM.Config ?? []).Sum(config => NetworkRow.AddressesIn(config.Subnet) ?? 0);
    }
}
