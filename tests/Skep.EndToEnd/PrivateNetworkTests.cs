using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Private networks and the firewall on whole machines. lab/encryption and lab/conversion need another kernel.</summary>
[Trait("Category", "long")]
public sealed class PrivateNetworkTests
{
    [Theory]
    [InlineData("plain")]
    [InlineData("wireguard")]
    public Task A_capture_has_the_markers_only_without_the_mesh(string mode) => LabScript.RunAsync("eavesdrop", minutes: 30, mode);

    [Fact]
    public Task The_mesh_and_the_firewall_outlast_interruptions_reboots_and_changes_of_hosts() => LabScript.RunAsync("wireguard", minutes: 30);

    [Fact]
    public Task Machines_of_one_region_join_over_their_providers_private_network() => LabScript.RunAsync("provider-network", minutes: 30);
}
