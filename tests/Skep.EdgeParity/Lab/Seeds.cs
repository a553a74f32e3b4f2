using System.Globalization;
using Xunit;

namespace Skep.EdgeParity.Lab;

/// <summary>The seeds of generated tests: 1 and 2, or up to SKEP_SEEDS.</summary>
public static class Seeds
{
    public static TheoryData<int> All =>
        [.. Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("SKEP_SEEDS") ?? "2", CultureInfo.InvariantCulture))];

    public static T Pick<T>(this Random random, params T[] choices) => choices[random.Next(choices.Length)];

    public static string Repeat(this Random random, int max, Func<string> part) =>
        string.Concat(Enumerable.Range(0, random.Next(max + 1)).Select(_ => part()));
}
