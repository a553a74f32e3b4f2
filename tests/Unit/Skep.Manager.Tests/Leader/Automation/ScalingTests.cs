using Skep.Leader.Scaling;
using Skep.Manager;
using Xunit;

namespace Skep.UnitTests.Leader.Automation;

public sealed class ScalingTests
{
    /// <param name="loads">One for each minute; -1 if it is not known.</param>
    [Theory]
    [InlineData(2, new[] { 21, 23, 500, 0, 0, 0, 0 }, new[] { 2, 3, 8, 8, 8, 2, 2 })]
    [InlineData(2, new[] { 80, 50, 10, 10, 10 }, new[] { 8, 8, 8, 5, 2 })]
    [InlineData(6, new[] { 0, 0, 0, 0 }, new[] { 6, 6, 6, 2 })]
    [InlineData(6, new[] { -1, -1, -1, -1, 0 }, new[] { 6, 6, 6, 6, 6 })]
    [InlineData(20, new[] { -1, -1 }, new[] { 8, 8 })]
    public void Up_is_quick_and_down_is_slow(int replicas, int[] loads, int[] expected)
    {
        var (policy, scaler) = (PolicyOf("min=2;max=8;requests=10;down-after=3m"), new Scaler());
        Assert.Equal(expected, loads.Select((load, minute) => replicas = scaler.Decide(policy, replicas, [new(policy.Targets[0], Math.Max(0, load), load >= 0)], TimeSpan.FromMinutes(minute))?.Replicas ?? replicas).ToArray());
    }

    [Theory]
    [InlineData("cpu=50%", 0.25)]
    [InlineData("cpu=1.5", 1.5)]
    [InlineData("memory=300M", 300 << 20)]
    public void Targets_have_their_usual_units(string label, double perReplica) => Assert.Equal(perReplica, PolicyOf($"max=3;{label}").Targets[0].PerReplica);

    [Theory]
    [InlineData("cpu=70%", "skep.scale.max is missing")]
    [InlineData("max=3", "needs a metric")]
    [InlineData("max=3;cpu=70", "70%")]
    [InlineData("max=3;memory=70%", "reserves")]
    [InlineData("max=3;min=4;cpu=1", "at least 4")]
    [InlineData("max=3;min=0;cpu=1", "1 or more")]
    [InlineData("max=3;requests=NaN", "skep.scale.requests")]
    [InlineData("max=3;target=1;queue=jobs", "a URL")]
    [InlineData("max=3;target=1;queue=http://queue.invalid", "namespace", "web@team")]
    public void Wrong_labels_are_named(string labels, string says, string name = "web") => Assert.Contains(says, Assert.Throws<FormatException>(() => PolicyOf(labels, name)).Message);

    /// <summary>A sample may show what a task did two minutes ago.</summary>
    [Theory]
    [InlineData("", 70 + 120, false)]
    [InlineData("", 90 + 120, true)]
    [InlineData(";warm-up=10m", 600, false)]
    [InlineData(";warm-up=0s", 0, true)]
    public void A_task_counts_when_its_sample_is_from_after_its_warm_up(string label, int seconds, bool counts) =>
        Assert.Equal(counts, PolicyOf($"max=4;cpu=30%{label}").IsWarm(TimeSpan.FromSeconds(seconds)));

    [Fact]
    public void Scaling_leaves_the_way_back_and_yields_to_people()
    {
        var cluster = new LoopHarness(ManagerRules.Create);
        var web = cluster.CreateService(Specs.Replicated("web", 2));
        var stale = cluster.State.Services[web];
        cluster.SetImage(web, "app:2");
        cluster.Call(new ScaleService(stale, 7, "late"));
        cluster.Call(new ScaleService(cluster.State.Services[web], 5, "busy"));
        var previous = cluster.State.Services[web].PreviousSpec;
        Assert.Equal(("app:1", 5UL), (previous.Task.Container.Image, previous.Replicated.Replicas));
        Assert.Contains("service web scaled from 2 to 5: busy", cluster.History());
    }

    private static ScalePolicy PolicyOf(string labels, string name = "web") => ScalePolicy.Of(Specs.Replicated(name, 1, spec => spec.Task.Resources = new() { Reservations = new() { NanoCpus = 500_000_000 } })
        .Labelled(string.Join(';', labels.Split(';').Select(label => $"skep.scale.{label}"))))!;
}
