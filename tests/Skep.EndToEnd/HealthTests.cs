using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>
/// The health status beside an independent client, while real machines and engines are broken. Each fault must show and
/// lead to its repair, alone and in pairs, and no harmless event may show.
/// </summary>
public sealed class HealthTests
{
    [Fact]
    [Long(Part.Health1)]
    public Task The_first_quarter_of_the_scenarios_passes() => RunShardAsync(1);

    [Fact]
    [Long(Part.Health2)]
    public Task The_second_quarter_of_the_scenarios_passes() => RunShardAsync(2);

    [Fact]
    [Long(Part.Health3)]
    public Task The_third_quarter_of_the_scenarios_passes() => RunShardAsync(3);

    [Fact]
    [Long(Part.Health4)]
    public Task The_fourth_quarter_of_the_scenarios_passes() => RunShardAsync(4);

    [Fact]
    [Long(Part.Wireguard)]
    public Task A_dead_tunnel_is_named_or_restarted() =>
        LabScript.RunAsync("health", minutes: 25, "--wireguard",
            "stopped_tunnel", "blocked_tunnel", "edited_tunnel", "shadowed_tunnel", "public_redirect", "killed_tunnel", "tunnel_peers");

    /// <remarks>The limit allows for failures, each of which costs a new cluster.</remarks>
    private static Task RunShardAsync(int shard) =>
        LabScript.RunAsync("health", minutes: 60, "--shard", $"{shard}/4", "singles", "pairs");
}
