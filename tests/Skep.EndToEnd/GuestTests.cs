using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Virtual machines with Debian's kernels, for what needs a kernel of its own on each host.</summary>
/// <remarks>One class, because emulated machines need both cores.</remarks>
public sealed class GuestTests
{
    [Theory]
    [InlineData("12")]
    [InlineData("13")]
    [Long(Part.Guests)]
    public Task Their_power_links_and_disks_can_fail(string debian) => LabScript.RunAsync("guest-faults", minutes: 30, debian);

    [Theory]
    [InlineData("12")]
    [InlineData("13")]
    [Long(Part.Drbd)]
    public Task DRBD_behaves_as_its_model_says(string debian) => LabScript.RunAsync("drbd-model", minutes: 40, debian);

    [Theory]
    [InlineData("12")]
    [InlineData("13")]
    [Long(Part.Loops)]
    public Task DRBD_on_loop_files_does_not_deadlock_when_memory_is_short(string debian) =>
        LabScript.RunAsync("loop-stress", minutes: 40, debian, "6");

    [Fact]
    [Long(Part.Replicas1)]
    public Task A_replicated_volume_loses_no_acknowledged_write() =>
        LabScript.RunAsync("replicated", minutes: 90, "power", "partitions", "stale", "disks", "blackout");

    [Fact]
    [Long(Part.Replicas2)]
    public Task A_replicated_volume_is_moved_backed_up_and_converted_back() =>
        LabScript.RunAsync("replicated", minutes: 90, "managers", "moves", "room", "data");

    [Fact]
    [Long(Part.Replicas3)]
    public Task A_replicated_volume_survives_interruptions_and_restores_and_holds_any_database() =>
        LabScript.RunAsync("replicated", minutes: 90, "cost", "kills", "restores", "interruptions", "delete", "sqlite", "mariadb");

    [Fact]
    [Long(Part.Replicas4)]
    public Task A_replicated_volume_moves_to_a_third_host() => LabScript.RunAsync("replicated", minutes: 90, "third");

    [Fact]
    [Long(Part.Replicas5)]
    public Task Any_of_three_servers_can_lose_power() => LabScript.RunAsync("replicated", minutes: 90, "servers");

    [Fact]
    [Long(Part.Replicas6)]
    public Task A_replicated_volume_survives_the_upkeep_and_the_loss_of_its_cluster() =>
        LabScript.RunAsync("replicated", minutes: 90, "use", "rotation", "deployer", "upgrade", "firewalls", "release", "recover");
}
