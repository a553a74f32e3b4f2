using Skep.Client;
using Skep.Capacity;
using Spectre.Console;
using Xunit;

namespace Skep.UnitTests.Plan;

/// <summary>What is recommended, and that the answer says what it stands on.</summary>
public sealed class CapacityPlanTests
{
    [Theory]
    [InlineData(nameof(FailureKind.Manager), "3(1)")]
    [InlineData(nameof(FailureKind.TwoManagers), "5(1)")]
    [InlineData(nameof(FailureKind.Site), "3(3)")]
    [InlineData(nameof(FailureKind.SiteAndManager), "7(4)")]
    public void The_fewest_managers_that_survive_what_they_must_are_taken(string mustSurvive, string topology) =>
        Assert.Equal(topology, TopologyChoice.Fewest(Maps.Example, Enum.Parse<FailureKind>(mustSurvive), managers: null, DiskSync.Exactly(TimeSpan.FromMilliseconds(1)))?.Name);

    [Fact]
    public void Of_several_placements_the_fastest_is_taken()
    {
        // Overseas is 72 ms and more away from everybody.
        var disk = DiskSync.Exactly(TimeSpan.FromMilliseconds(0.1));
        var chosen = TopologyChoice.Fewest(Maps.Example, FailureKind.Site, managers: null, disk)!;
        Assert.Equal("fra 1, ams 1, lon 1", chosen.Describe(Maps.Example));
        var outlook = new TopologyOutlook(Maps.Example, chosen, disk, seed: 1);
        Assert.InRange(outlook.Best.Latency!.Value.P50.TotalMilliseconds, 8, 9);
        Assert.InRange(outlook.WithWorstSiteDown!.Value.P50.TotalMilliseconds, 14, 15);
    }

    [Fact]
    public void What_no_placement_survives_is_said()
    {
        var refusal = Assert.Throws<CommandException>(() => Plan(SitesSpec.Parse("a-b=1"), FailureKind.Site));
        Assert.Equal("no placement of up to 9 managers on 2 sites keeps a quorum after the loss of any one site. "
            + "Add sites or managers, or choose a smaller failure with --survive", refusal.Message);
    }

    [Fact]
    public void A_given_number_need_survive_only_what_is_asked_for()
    {
        Assert.Equal("2(1)", Plan(SitesSpec.Parse("a"), FailureKind.Manager, managers: 2).Chosen.Topology.Name);
        Assert.Throws<CommandException>(() => Plan(SitesSpec.Parse("a"), FailureKind.Manager, managers: 2, isSurvivalAsked: true));
    }

    [Fact]
    public void More_than_one_thread_can_decide_is_called_too_much()
    {
        var most = Maps.Model.MostStartsPerSecond;
        Assert.False(Plan(SitesSpec.Parse("a"), FailureKind.Manager, most * 0.99).IsChurnTooHigh);
        Assert.True(Plan(SitesSpec.Parse("a"), FailureKind.Manager, most * 1.01).IsChurnTooHigh);
    }

    [Fact]
    public void The_answer_names_the_measurement_it_stands_on()
    {
        var plan = Plan(Maps.Triangle, FailureKind.Manager);
        Assert.Contains($"measured {plan.Measured.Measurement.Date}", TextOf(plan), StringComparison.Ordinal);
        Assert.Contains("5(3)", TextOf(plan), StringComparison.Ordinal);

        var json = CapacityJson.Of(plan);
        Assert.Equal(plan.Measured.Measurement.Date, (string?)json["measurement"]!["date"]);
        Assert.Equal(3, (int)json["recommended"]!["managers"]!);
        Assert.Equal(plan.Measured.Costs.JoinMs.Value, (double)json["costs"]!["joinMs"]!["value"]!);
        Assert.True((bool)json["exampleLinks"]!);
    }

    [Theory]
    [InlineData(7, false)]
    [InlineData(8, true)]
    public void More_managers_than_a_cluster_accepts_get_a_warning(int managers, bool isTooMany)
    {
        var plan = Plan(SitesSpec.Parse("a"), FailureKind.Manager, managers: managers);
        Assert.Equal(isTooMany, TextOf(plan).Contains("Skep allows at most 7 managers", StringComparison.Ordinal));
        Assert.Equal(isTooMany, (bool)CapacityJson.Of(plan)["recommended"]!["hasTooManyManagers"]!);
    }

    [Theory]
    [InlineData(20_000, 2_000_000, false)]
    [InlineData(100_000, 100_000, true)]
    [InlineData(5_000, 3_000_000, true)]
    public void A_plan_beyond_the_measured_sizes_says_so(int nodes, int tasks, bool isExtrapolated)
    {
        var usual = Plan(SitesSpec.Parse("a"), FailureKind.Manager);
        var plan = new CapacityPlan(usual.Question with { Demand = new Demand(nodes, tasks, 1) }, usual.Measured);
        Assert.Equal(isExtrapolated, TextOf(plan).Contains("extrapolation", StringComparison.Ordinal));
        Assert.Equal(isExtrapolated, (bool)CapacityJson.Of(plan)["recommended"]!["isExtrapolated"]!);
    }

    private static string TextOf(CapacityPlan plan)
    {
        using var text = new StringWriter();
        var settings = new AnsiConsoleSettings { Out = new AnsiConsoleOutput(text), Ansi = AnsiSupport.No };
        new CapacityReport(plan).Print(AnsiConsole.Create(settings));
        return text.ToString();
    }

    private static CapacityPlan Plan(SiteMap sites, FailureKind mustSurvive, double startsPerSecond = 1, int? managers = null, bool isSurvivalAsked = false)
    {
        var measured = MeasuredCosts.Load();
        return new CapacityPlan(
            new PlanQuestion(new Demand(1_000, 40_000, startsPerSecond), sites, AreLinksGiven: false, managers, Placement: null, mustSurvive, isSurvivalAsked, measured.Costs.Disk, Seed: 1), measured);
    }
}
