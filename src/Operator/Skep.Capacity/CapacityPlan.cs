namespace Skep.Capacity;

/// <summary>The question that <c>skep plan capacity</c> answers.</summary>
/// <param name="Managers">The number of managers; null: as many as <paramref name="MustSurvive"/> needs.</param>
/// <param name="Placement">The given placement; null: the planner chooses one.</param>
/// <param name="AreLinksGiven">False when the sites are those of <see cref="SiteMap.ExampleSpec"/>.</param>
/// <param name="IsSurvivalAsked">False when a given number of managers need not survive <paramref name="MustSurvive"/>.</param>
/// <param name="Disk">How long a write takes until it is durable.</param>
internal sealed record PlanQuestion(
    Demand Demand, SiteMap Sites, bool AreLinksGiven, int? Managers, Topology? Placement, FailureKind MustSurvive, bool IsSurvivalAsked, DiskSync Disk, int Seed);

/// <summary>The answer: loads and machine sizes by number of managers, a comparison of topologies, and a recommendation.</summary>
internal sealed class CapacityPlan
{
    private static readonly int[] Numbers = [1, 3, 5, 7];

    /// <exception cref="CommandException">No placement survives the failures that it must.</exception>
    public CapacityPlan(PlanQuestion question, MeasuredCosts measured)
    {
        (Question, Measured) = (question, measured);
        Model = new CapacityModel(measured);
        Uncertainty = new Uncertainty(Model, measured.Checks);
        var chosen = question.Placement ?? TopologyChoice.Fewest(question.Sites, question.MustSurvive, question.Managers, question.Disk)
            ?? (question is { Managers: { } given, IsSurvivalAsked: false } ? TopologyChoice.BestPlacement(question.Sites, given, 1, question.Disk) : null)
            ?? throw new CommandException($"no placement of {(question.Managers is { } n ? $"{n}" : $"up to {TopologyChoice.MostManagers}")} managers on {question.Sites.Count} "
                + $"{(question.Sites.Count == 1 ? "site" : "sites")} keeps a quorum after the loss of any "
                + $"{Words.Of(question.MustSurvive)}. Add sites or managers, or choose a smaller failure with --survive");
        Sizes = [.. Numbers.Append(chosen.Managers).Distinct().Order().Select(managers => new Sizing(Model, Uncertainty, question.Demand, managers))];
        Size = Sizes.Single(size => size.Managers == chosen.Managers);
        Disk = Model.Disk(question.Demand);

        var compared = question.Placement is { } placement ? [placement] : TopologyChoice.ToCompare(question.Sites, question.Managers, question.Disk);
        if (!compared.Any(topology => topology.ManagersPerSite.SequenceEqual(chosen.ManagersPerSite)))
            compared = [chosen, .. compared];
        Topologies = [.. compared.Select(topology => new TopologyOutlook(question.Sites, topology, question.Disk, question.Seed))];
        Chosen = Topologies.First(outlook => outlook.Topology.ManagersPerSite.SequenceEqual(chosen.ManagersPerSite));
    }

    public PlanQuestion Question { get; }

    public MeasuredCosts Measured { get; }

    public CapacityModel Model { get; }

    public Uncertainty Uncertainty { get; }

    /// <summary>One size for each number of managers.</summary>
    public IReadOnlyList<Sizing> Sizes { get; }

    /// <summary>The recommended size.</summary>
    public Sizing Size { get; }

    public DiskLoad Disk { get; }

    public IReadOnlyList<TopologyOutlook> Topologies { get; }

    /// <summary>The recommended topology.</summary>
    public TopologyOutlook Chosen { get; }

    /// <summary>Whether there are more task starts than one thread can decide. Then no number or size of managers helps.</summary>
    public bool IsChurnTooHigh => Question.Demand.StartsPerSecond > Model.MostStartsPerSecond;

    public bool HasTooManyManagers => Size.Managers > Docker.ManagerLimit.Max;

    /// <summary>Whether the cluster is larger than any that was measured.</summary>
    public bool IsExtrapolated =>
        Question.Demand.Nodes > Measured.Measurement.MaxNodes || Question.Demand.Tasks > Measured.Measurement.MaxTasks;

    public double JoinAllSeconds => Model.JoinAllSeconds(Question.Demand, Size.Machine.Cores);

    public double StartAllSeconds => Model.StartAllSeconds(Question.Demand, Size.Managers, Size.Machine.Cores);

    public double ListNodesSeconds => Question.Demand.Nodes * Model.Costs.ListNodeMs / 1000;
}
