namespace Skep.Lab;

/// <summary>One loss of power of a node.</summary>
/// <param name="Node">The node's index in the fleet, from 0. If it has no power, the next one that has loses it.</param>
/// <param name="Away">The time until the node returns; <see cref="Timeout.InfiniteTimeSpan"/> when it does not.</param>
internal readonly record struct PowerLoss(TimeSpan At, int Node, bool IsEmpty, TimeSpan Away)
{
    /// <summary>Returns an endless series, or none when no losses are asked for. Losses are independent, so the times between them are exponentially distributed.</summary>
    public static IEnumerable<PowerLoss> All(TroubleOptions options, int nodes, Random random)
    {
        if (options.DeathsPerMinute <= 0)
            yield break;
        for (var at = TimeSpan.Zero; ;)
        {
            at += TimeSpan.FromMinutes(-Math.Log(1 - random.NextDouble()) / options.DeathsPerMinute);
            var node = random.Next(nodes);
            // Both are drawn even when they are not used, so that one option changes nothing else.
            var (empty, away) = (random.NextDouble(), random.NextDouble());
            yield return options.ReturnAfter is var (min, max)
                ? new PowerLoss(at, node, empty < options.ReturnEmpty, min + ((max - min) * away))
                : new PowerLoss(at, node, true, Timeout.InfiniteTimeSpan);
        }
    }
}
