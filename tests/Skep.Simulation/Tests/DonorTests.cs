using Skep.Simulation.Donors;
using Xunit;

namespace Skep.Simulation.Tests;

public sealed class DonorTests
{
    private static readonly string[] s_private = [.. DonorClient.Planted.Append("key").Append("network").Order()];

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.TryParse(Environment.GetEnvironmentVariable("SKEP_SIM_SEEDS"), out var count) ? count : 4)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Nothing_private_reaches_an_untrusted_node(int seed)
    {
        var run = new DonorRun(seed, Seams.None).Go();
        Assert.Null(run.World.Loop.Failure);
        Assert.Empty(run.Violations);
        Assert.Equal(s_private, run.SentToTrusted);
        Assert.True(run.DonatedTasks > 0);
    }

    [Fact]
    public void The_dispatcher_holds_when_the_scheduler_fails() =>
        Assert.Equal(["assignment"], new DonorRun(1, new SchedulerIgnoresTrust()).Go().Violations);

    [Fact]
    public void The_dispatcher_holds_when_admission_fails() =>
        Assert.Equal(["admission"], new DonorRun(1, new AdmitsCredentials()).Go().Violations);

    [Fact]
    public void Without_both_guards_every_marker_is_found() =>
        Assert.Equal(["assignment", .. s_private], new DonorRun(1, new DispatcherIgnoresTrust()).Go().Violations);

    [Fact]
    public void Mutants_of_the_other_guards_are_found()
    {
        Assert.Contains("hostname", new DonorRun(1, new BelievesHostnames()).Go().Violations);
        Assert.Contains("trust", new DonorRun(1, new LetsTrustBeEdited()).Go().Violations);
        Assert.Contains("promotion", new DonorRun(1, new PromotesDonors()).Go().Violations);
        Assert.Contains("network", new DonorRun(1, new AllocatorIgnoresTrust()).Go().Violations);
    }

    [Fact]
    public void Donors_that_vanish_do_not_delay_the_eviction_of_a_trusted_node()
    {
        var run = new DonorRun(1, Seams.None);
        run.Begin();
        foreach (var agent in run.World.Agents.Skip(2))
            agent.Kill(containersToo: true);
        run.World.Loop.Run(TimeSpan.FromSeconds(20));
        Assert.Equal(Wire.NodeStatus.Types.State.Down, run.World.Witness.State.Nodes["node02"].Status.State);
    }
}
