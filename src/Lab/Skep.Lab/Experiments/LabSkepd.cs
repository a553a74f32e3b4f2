namespace Skep.Lab.Experiments;

/// <summary>The skepd that the lab runs.</summary>
internal static class LabSkepd
{
    /// <summary>Prefers the one beside this program, which has the same version.</summary>
    public static string Find() =>
        Path.Combine(AppContext.BaseDirectory, "skepd") is var beside && File.Exists(beside) ? beside
        : ChildProcess.Find("skepd") ?? throw new CommandException(
            $"skepd is neither in {AppContext.BaseDirectory} nor in PATH. "
            + "Install the package skepd, or in a checkout run: ./build quick");

    /// <summary>The options of a manager without an engine, which keeps its files in the folder.</summary>
    public static string[] OptionsIn(string folder, string socket)
    {
        // Without a configuration file of its own, it would read that of this host's real manager.
        var config = Path.Combine(folder, "skepd.json");
        File.WriteAllText(config, "{}");
        return ["--config", config, "-H", $"unix://{socket}", "--engine", "none", "--data-dir", Path.Combine(folder, "data")];
    }
}
