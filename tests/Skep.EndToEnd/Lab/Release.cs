using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>Release 0.2.0 as scripts/build-release builds it, for upgrade tests.</summary>
public sealed record Release(string Folder)
{
    public const string Version = "0.2.0";

    public string Skepd => Path.Combine(Folder, "bin/skepd");

    public string Skep => Path.Combine(Folder, "bin/skep");

    /// <summary>Builds it unless it is cached. Skips the test where git history is missing.</summary>
    public static async Task<Release> BuildAsync()
    {
        var built = await Command.Run($"{Hosts.Repository}/scripts/build-release", [], TimeSpan.FromHours(1));
        Assert.SkipWhen(built.ExitCode == 3, built.Err.Trim());
        return new Release(built.OrFail().Out.Trim());
    }
}
