namespace Skep.History;

/// <summary>What the managers have decided about a service by themselves.</summary>
public static class Decisions
{
    /// <param name="before">An earlier version of the service, whose decisions are left out.</param>
    public static IEnumerable<HistoryEntry> Of(Wire.Service service, Wire.Service? before = null)
    {
        var (name, known) = (service.Spec.Annotations.Name, before?.Automation?.Decisions.LastOrDefault()?.Number ?? 0);
        foreach (var decision in (service.Automation?.Decisions ?? []).Where(decision => decision.Number > known))
        {
            var entry = new HistoryEntry { At = SwarmTime.FromLog(decision.At), Kind = "service", Name = name, Service = name, What = decision.What, Why = decision.Why.Length > 0 ? decision.Why : null };
            yield return decision.Slot == 0 ? entry : entry with { Kind = "task", Name = $"{name}.{decision.Slot}", Node = decision.From, To = decision.To };
        }
    }
}
