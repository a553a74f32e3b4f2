using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>An earlier release as scripts/build-release builds it, for upgrade tests.</summary>
public sealed record Release(string Version, string Folder)
{
    /// <summary>The engine for <see cref="Hosts.StartEngine"/>. Release 0.2.0 predates the API versions of Docker 29.</summary>
    public string? Engine => Version == "0.2.0" ? "20" : null;

    public string Skepd => Path.Combine(Folder, "bin/skepd");

    public string Skep => Path.Combine(Folder, "bin/skep");

    /// <summary>Builds it unless it is cached. Skips the test where git history is missing.</summary>
    public static async Task<Release> BuildAsync(string version = "0.2.0")
    {
        var built = await Command.Run($"{Hosts.Repository}/scripts/build-release", [version], TimeSpan.FromHours(1));
        Assert.SkipWhen(built.ExitCode == 3, built.Err.Trim());
        return new Release(version, built.OrFail().Out.Trim());
    }
}
