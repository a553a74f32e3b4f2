using System.CommandLine;

namespace Skep.ManPages;

internal static class SkepdHelp
{
    /// <summary>The root command of skepd, with its examples appended to the description.</summary>
    public static Command Command()
    {
        // skepd prints its examples after the help that System.CommandLine generates.
        var skepd = new Daemon.CommandLine().Root;
        using var output = new StringWriter();
        skepd.Parse("--help").Invoke(new InvocationConfiguration { Output = output });
        var help = output.ToString();
        skepd.Description += "\n\n" + help[help.IndexOf("Examples:", StringComparison.Ordinal)..].TrimEnd();
        return skepd;
    }
}
