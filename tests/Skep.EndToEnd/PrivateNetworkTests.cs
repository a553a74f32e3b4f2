using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The WireGuard mesh and the firewall on whole machines. lab/encryption has what needs another kernel.</summary>
[Trait("Category", "long")]
public sealed class PrivateNetworkTests
{
    [Theory]
    [InlineData("plain")]
    [InlineData("wireguard")]
    public Task A_capture_has_the_markers_only_without_the_mesh(string mode) => RunAsync("eavesdrop", mode);

    [Fact]
    public Task The_mesh_and_the_firewall_outlast_interruptions_reboots_and_changes_of_hosts() => RunAsync("wireguard");

    private static async Task RunAsync(string script, params string[] arguments)
    {
        Machines.SkipUnlessPossible();
        var run = await Command.Run($"{Hosts.Repository}/lab/{script}", arguments, TimeSpan.FromMinutes(30));
        Assert.SkipWhen(run.ExitCode == 3, run.Err.Trim());
        Assert.Contains(run.OrFail().Lines, line => line.StartsWith($"{script}: ok", StringComparison.Ordinal));
    }
}
