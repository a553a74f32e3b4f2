using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The steps of lab/lifecycle. They share its machines, so the script runs once for all of them.</summary>
[Trait("Category", "slow")]
public sealed class ShortLifecycleTests
{
    private static readonly Lazy<Task<CommandResult>> s_run = new(() => LabScript.TryAsync("lifecycle", minutes: 15));

    [Fact]
    public Task Traffic_between_machines_goes_through_the_WireGuard_mesh() => AssertPassedAsync("wireguard");

    [Fact]
    public Task An_upgrade_replaces_skepd_and_an_addon_and_restarts_no_application() => AssertPassedAsync("upgrade");

    [Fact]
    public Task A_new_machine_recovers_the_state_and_the_data_of_a_destroyed_cluster() => AssertPassedAsync("recovery");

    [Fact]
    public Task Uninstalling_removes_Skep_and_keeps_the_data() => AssertPassedAsync("uninstall");

    private static async Task AssertPassedAsync(string step)
    {
        var run = await s_run.Value;
        Assert.True(
            run.Lines.Any(line => line.StartsWith($"lifecycle: ok  {step}:", StringComparison.Ordinal)),
            $"lab/lifecycle failed in or before the step {step}:\n{run.Err}{run.Out}");
    }
}
