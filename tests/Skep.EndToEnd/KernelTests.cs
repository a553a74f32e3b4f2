using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>What needs IPVS, IPsec or the kernel's WireGuard. Where those are missing, the tests run in lab/vm.</summary>
/// <remarks>One class, because an emulated machine needs two cores to itself.</remarks>
public sealed class KernelTests
{
    [Fact]
    [Long(Part.Kernel1)]
    public Task Published_ports_and_virtual_IPs_reach_a_task_on_another_node() =>
        LabScript.RunWithFullKernelAsync("mesh", minutes: 15);

    [Fact]
    [Long(Part.Kernel1)]
    public Task Names_and_ports_answer_as_with_docker_compose_up() =>
        LabScript.RunWithFullKernelAsync("names", minutes: 40);

    [Fact]
    [Long(Part.Kernel2)]
    public Task The_registry_grows_with_the_cluster_and_waits_for_its_only_copy() =>
        LabScript.RunWithFullKernelAsync("registry", minutes: 40);

    [Fact]
    [Long(Part.Kernel2)]
    public Task Two_teams_share_port_80_and_a_node_moves_between_them() =>
        LabScript.RunWithFullKernelAsync("namespaces", minutes: 25);

    [Fact]
    [Long(Part.Kernel3)]
    public Task The_kernels_WireGuard_and_encrypted_overlays_hide_the_traffic() =>
        LabScript.RunWithFullKernelAsync("encryption", minutes: 50);

    [Fact]
    [Long(Part.Kernel4)]
    public Task The_guide_encrypts_the_networks_of_a_running_cluster() =>
        LabScript.RunWithFullKernelAsync("conversion", minutes: 60);
}
