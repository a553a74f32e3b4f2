using static Skep.Wire.FollowedRepository;

namespace Skep.History;

/// <summary>What the managers have decided by themselves.</summary>
public static class Decisions
{
    /// <param name="before">An earlier version of the service, whose decisions are left out.</param>
    public static IEnumerable<HistoryEntry> Of(Wire.Service service, Wire.Service? before = null)
    {
        var (name, known) = (service.Spec.Annotations.Name, before?.Automation?.Decisions.LastOrDefault()?.Number ?? 0);
        foreach (var decision in (service.Automation?.Decisions ?? []).Where(decision => decision.Number > known))
        {
            var entry = new HistoryEntry { At = SwarmTime.FromLog(decision.At), Kind = "service", Name = name, Service = name, What = decision.What, Why = decision.Why.Length > 0 ? decision.Why : null };
            if (decision.Other.Length > 0)
                entry = entry with { Node = decision.From, Other = decision.Other, Why = $"{decision.Other} {decision.Why}" };
            var to = decision.To.Length > 0 ? decision.To : null;
            yield return decision.Slot == 0 ? entry
                : entry with { Kind = "task", Name = $"{name}.{decision.Slot}", Node = decision.From, To = to };
        }
    }

    internal static HistoryEntry? Of(Docker.RecoveryNote? note, DateTimeOffset at) => note is null ? null : new()
    {
        At = at,
        Kind = note.Kind,
        Name = note.Name,
        Service = note.Kind == "service" ? note.Name : null,
        What = note.What,
        Why = note.Why,
    };

    /// <summary>What has become of a repository's commit; null if nothing.</summary>
    internal static HistoryEntry? Of(Wire.FollowedRepository now, Wire.FollowedRepository? before, DateTimeOffset at)
    {
        var entry = new HistoryEntry { At = at, Kind = "repository", Name = now.Name, What = now[StateLabel], Why = $"commit {now.ShortCommit}{(now[WhyLabel] is [_, ..] why ? $": {why}" : "")}" };
        if (before is not null && now.IsPaused != before.IsPaused)
            return entry with { What = now.IsPaused ? "paused" : "resumed", Why = null };
        if (now[FaultLabel] is [_, ..] fault && before?[FaultLabel] is not [_, ..])
            return entry with { What = "unreachable", Why = fault };
        return entry.What.Length > 0 && (now[CommitLabel], now[StateLabel]) != (before?[CommitLabel], before?[StateLabel]) ? entry : null;
    }
}
