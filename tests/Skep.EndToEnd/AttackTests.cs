using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The attacks of <c>./test attack</c> that a manager did not stand once, and their kin, some seconds each, within the same limits.</summary>
[Trait("Category", "slow")]
[Collection(Alone)]
public sealed class AttackTests
{
    private const string Alone = "alone";
    private const int TooBusy = 3;

    /// <summary>On a busy machine; on a quiet one it takes half a minute.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private static readonly string[] Names = ["large-bodies", "half-hellos", "header-bombs", "unread-answers", "continuations", "silent-hellos", "node-large-bodies", "node-unread-answers"];

    [Fact]
    public async Task A_manager_stands_attacks_on_its_cluster_port()
    {
        Assert.SkipUnless(File.Exists(SkepdPeer.Program), $"{SkepdPeer.Program} is not there; run ./build first");
        var program = Path.Combine(Hosts.Repository, "tests/Skep.Attacks/bin/Release/net11.0/Skep.Attacks");
        var result = await Command.Run(program, ["--seconds", "2", "--skepd", SkepdPeer.Program, .. Names], Limit);
        Assert.SkipWhen(result.ExitCode == TooBusy, result.Err);
        Assert.True(result.ExitCode == 0, result.Out + result.Err);
    }

    /// <summary>What runs beside it would make the machine too busy to tell.</summary>
    [CollectionDefinition(Alone, DisableParallelization = true)]
    public sealed class OnAQuietMachine;
}
