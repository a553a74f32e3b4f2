using System.Globalization;

namespace Skep.Client;

/// <summary>Says how many there are of some things, such as "3 services, 1 task".</summary>
public static class Amounts
{
    /// <param name="amounts">Each with the word for one of it, whose plural ends in s.</param>
    public static string Say(params IEnumerable<(long Count, string One)> amounts) =>
        string.Join(", ", amounts.Select(amount => string.Create(CultureInfo.InvariantCulture, $"{amount.Count} {amount.One}{(amount.Count == 1 ? "" : "s")}")));

    /// <summary>What a cluster has.</summary>
    public static string OfCluster(long services, long tasks, long nodes, long secrets, long configs, long networks) =>
        Say((services, "service"), (tasks, "task"), (nodes, "node"), (secrets, "secret"), (configs, "config"), (networks, "network"));

    /// <summary>The first names, and how many more there are.</summary>
    public static string Shorten(IReadOnlyCollection<string> names, int limit = 10) =>
        string.Join(", ", names.Take(limit)) + (names.Count > limit ? $" and {names.Count - limit} more" : "");
}
