using System.Globalization;
using Xunit;

namespace Skep.Tests;

/// <summary>
/// Limits that depend on the machine's speed and load. Tests only print the figure; bench/speed-limits runs the same
/// tests on an idle machine and enforces the limits.
/// </summary>
internal static class SpeedLimit
{
    /// <summary>The category by which bench/speed-limits finds the tests.</summary>
    public const string Category = "speed";

    private static bool IsEnforced => Environment.GetEnvironmentVariable("SKEP_SPEED_LIMITS") == "1";

    public static void Record(string what, double value, double limit, string unit = "s")
    {
        var traits = TestContext.Current.Test?.Traits;
        var isBenchmarked = traits?.GetValueOrDefault("Category")?.Contains(Category) == true;
        Assert.True(isBenchmarked, "no benchmark checks this limit: add [Trait(\"Category\", SpeedLimit.Category)]");

        var figure = string.Create(CultureInfo.InvariantCulture, $"{what}: {value:0.00} {unit} (limit {limit} {unit})");
        Console.WriteLine($"    measured: {figure}");
        if (IsEnforced)
            Assert.True(value < limit, $"over the limit: {figure}");
    }
}
