namespace Skep.Leader.Automation;

/// <summary>A change that the leader makes to a service by itself. The change and its reason are one mutation, so neither is committed without the other.</summary>
internal sealed class ServiceEdit
{
    private const int KeptDecisions = 5;

    private readonly Turn _turn;
    private readonly Wire.Service _before;
    private int _decisions;

    public ServiceEdit(Turn turn, Wire.Service service)
    {
        (_turn, _before, Service) = (turn, service, service.Clone());
        Service.Automation ??= new();
    }

    public Wire.Service Service { get; }

    public Wire.Automation Notes => Service.Automation;

    /// <param name="what">Words that follow the name of the service or task.</param>
    public Wire.Decision Tell(string what, string why)
    {
        var decision = new Wire.Decision { Number = (Notes.Decisions.LastOrDefault()?.Number ?? 0) + 1, At = SwarmTime.ToLog(_turn.Now), What = what, Why = why };
        Notes.Decisions.Add(decision);
        // The history reads new decisions from the change, so all of these stay.
        for (_decisions++; Notes.Decisions.Count > Math.Max(KeptDecisions, _decisions);)
            Notes.Decisions.RemoveAt(0);
        return decision;
    }

    /// <summary>The previous spec stays: a rollback takes back what a person did last.</summary>
    public void Save()
    {
        if (Service.Equals(_before))
            return;
        if (!Service.Spec.Equals(_before.Spec))
            Service.SpecVersion = null;
        _turn.Emit(new Mutation { PutService = new PutService { Service = Service } });
    }
}
