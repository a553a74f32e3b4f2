using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Devices, GPUs and privileged services on whole machines.</summary>
public sealed class HostAccessTests
{
    [Fact]
    [Trait("Category", "slow")]
    public Task A_host_opts_in_and_each_key_works_as_in_Compose() => LabScript.RunAsync("host-access", minutes: 20, "short");

    [Fact]
    [Long(Part.Devices)]
    public Task Real_programs_run_and_no_upgrade_reboot_or_damage_breaks_the_host() =>
        LabScript.RunAsync("host-access", minutes: 40);

    [Fact]
    [Long(Part.Devices)]
    public Task Privileged_works_as_in_Compose_on_the_oldest_engine() =>
        LabScript.RunWithFullKernelAsync("host-access", minutes: 30, "oldest");
}
