using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The WireGuard mesh and the firewall on whole machines: lab/eavesdrop and lab/wireguard.</summary>
[Trait("Category", "long")]
public sealed class PrivateNetworkTests
{
    [Theory]
    [InlineData("plain")]
    [InlineData("wireguard")]
    public Task A_capture_has_the_markers_only_without_the_mesh(string mode) => RunAsync("eavesdrop", mode);

    [Fact]
    public Task The_mesh_and_the_firewall_follow_the_hosts_and_outlast_reboots() => RunAsync("wireguard");

    private static async Task RunAsync(string script, params string[] arguments)
    {
        Machines.SkipUnlessPossible();
        var run = await Command.Run($"{Hosts.Repository}/lab/{script}", arguments, TimeSpan.FromMinutes(20));
        Assert.SkipWhen(run.ExitCode == 3, run.Err.Trim());
        foreach (var line in run.Lines.Where(line => line.StartsWith($"{script}: ok", StringComparison.Ordinal)))
            Console.WriteLine($"    {line}");
        run.OrFail();
    }
}
