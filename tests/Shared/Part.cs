namespace Skep.Tests;

/// <summary>The parts of <c>./test long</c>, which reads this list. Split a part that takes 30 minutes.</summary>
internal enum Part
{
    Applications, // an application's whole life, on both kinds of managers
    Automation, // GitOps, autoscaling, rebalancing and affinity
    Compose, // Compose's keys and versions, and the takeover of its projects
    Deployments, // builds, guards and the commands of a project
    Devices, // devices, GPUs, privileged services, and the runtime wrapper
    Disaster, // skep cluster recover
    Donors, // join tokens with limits, and untrusted nodes
    Drbd, // what DRBD does under faults, compared with its model
    Failover, // commands whose manager is killed or cut off
    Folders, // mounted folders and files, and real programs that use them
    Guests, // virtual machines whose power, links and disks fail
    Health1, // the health status under single faults, and pairs of them
    Health2, // the same, with other faults
    Health3, // the same, with other faults
    Health4, // the same, with other faults
    Hosts, // skep apply, users and teams on whole machines
    Kernel1, // virtual IPs, published ports and names, in a virtual machine
    Kernel2, // the registry and namespaces, in a virtual machine
    Kernel3, // the kernel's WireGuard and encrypted overlays, in a virtual machine
    Kernel4, // encrypting a running cluster, in a virtual machine
    Limited, // what deployers and operators reach through names and shared resources
    Loops, // DRBD on loop files when memory is short
    Migration, // from stock managers and back
    Operations, // an operator's day, and a cluster's whole life
    Proxy, // the reverse proxy with real programs and under load
    Replicas1, // a replicated volume under faults, in virtual machines
    Replicas2, // commands on a replicated volume, in virtual machines
    Replicas3, // killed agents and commands, restores, and other databases on a replicated volume
    Replicas4, // a replicated volume with a third host
    Replicas5, // power cuts of three servers, each with a manager
    Replicas6, // key rotation, upgrades, firewalls, a rollback and a recovery with a replicated volume
    Rotation, // new keys for the API and the mesh, on whole machines
    Scale, // large simulated clusters, and managers under faults
    Tutorial, // the tutorial, the first deployment and the macOS archives
    Upgrade2, // from release 0.2.0
    Upgrade3, // from release 0.3.0
    Upgrade4, // from release 0.4.0
    Upkeep, // log rotation, image removal, alerts and skep uninstall
    Volumes, // backups, restores and moves
    Wireguard, // the mesh and the firewall
    Wordpress, // WordPress and a Galera cluster under load
}
