using System.CommandLine;
using Skep.Capacity;

namespace Skep.Lab.Sites;

/// <summary>The options that describe the links between sites.</summary>
internal static class SiteOptions
{
    private const double MaxLossPercent = 50;

    public static Option<string?> Sites(string withoutIt) => new("--sites")
    {
        Description = $"Sites and their round-trip times in ms, such as fra-ams=8,fra-lon=14,ams-lon=9 (default: {withoutIt})",
    };

    public static Option<double> Loss() => new("--loss") { Description = "Percentage of the packets between sites that is lost" };

    /// <returns>A fraction.</returns>
    public static double ReadLoss(ParseResult arguments, Option<double> loss) =>
        NumberOptions.Within(loss.Name, arguments.GetValue(loss), 0, MaxLossPercent) / 100;
}
