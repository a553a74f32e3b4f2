using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Private networks and the firewall on whole machines. <see cref="KernelTests"/> has those with IPsec.</summary>
[Long(Part.Wireguard)]
public sealed class PrivateNetworkTests
{
    [Theory]
    [InlineData("plain")]
    [InlineData("wireguard")]
    public Task A_capture_has_the_markers_only_without_the_mesh(string mode) => LabScript.RunAsync("eavesdrop", minutes: 30, mode);

    [Fact]
    public Task Machines_of_one_region_join_over_their_providers_private_network() => LabScript.RunAsync("provider-network", minutes: 30);
}

/// <summary>A class of its own, so that it runs beside <see cref="PrivateNetworkTests"/>.</summary>
[Long(Part.Wireguard)]
public sealed class WireGuardTests
{
    [Fact]
    public Task The_mesh_and_the_firewall_outlast_interruptions_reboots_and_changes_of_hosts() =>
        LabScript.RunAsync("wireguard", minutes: 30);
}
