namespace Skep.Leader.Scaling;

/// <summary>The load of a whole service, by one of its targets.</summary>
/// <param name="IsComplete">False if the load may be higher, because some or all of it is not known.</param>
public sealed record LoadReading(LoadTarget Target, double Total, bool IsComplete = true);

/// <summary>Decides how many replicas one service gets: more at once, and fewer only when they would have been enough for a while. A dry run feeds it the past.</summary>
public sealed class Scaler
{
    /// <summary>So much above the target is no reason for more replicas.</summary>
    private const double Tolerance = 1.1;

    /// <summary>What was needed lately. Each entry is higher than all later ones.</summary>
    private readonly List<(TimeSpan At, int Replicas, string Why)> _needed = [];
    private int? _expected;

    /// <param name="now">On a clock that never goes back.</param>
    /// <returns>Null if the number stays.</returns>
    public (int Replicas, string Why)? Decide(ScalePolicy policy, int replicas, IReadOnlyList<LoadReading> readings, TimeSpan now)
    {
        // A new leader knows nothing of the past, and a number that a person has set counts as needed.
        if (_expected != replicas)
        {
            _needed.Clear();
            _needed.Add((now, replicas, ""));
        }
        var highest = readings.MaxBy(reading => reading.Total / reading.Target.PerReplica)!;
        var exact = highest.Total / highest.Target.PerReplica;
        var stays = exact <= replicas * Tolerance && (exact > replicas || readings.Any(reading => !reading.IsComplete));
        var needed = stays ? replicas : (int)Math.Min(Math.Ceiling(exact - 1e-9), policy.Most);
        _needed.RemoveAll(past => past.Replicas <= needed || now - past.At >= policy.DownAfter);
        _needed.Add((now, needed, highest.Target.Describe(highest.Total)));
        var wanted = Math.Clamp(_needed[0].Replicas, policy.Least, policy.Most);
        _expected = wanted;
        return wanted == replicas ? null : (wanted, _needed[0].Replicas == replicas
            ? $"its range is {policy.Least} to {policy.Most} replicas" : _needed[0].Why);
    }
}
