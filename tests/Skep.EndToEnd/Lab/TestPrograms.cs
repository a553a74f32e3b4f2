using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>Third-party programs, fetched on first use. The test is skipped if one cannot be had.</summary>
public static class TestPrograms
{
    private const int Unavailable = 3;

    private static readonly TimeSpan FetchTimeout = TimeSpan.FromMinutes(8);

    /// <summary>A value for PATH in which skep finds docker compose.</summary>
    /// <inheritdoc cref="ComposeAsync"/>
    public static async Task<string> PathWithComposeAsync(string? version = null) =>
        $"{Path.GetDirectoryName(await ComposeAsync(version))}:{Environment.GetEnvironmentVariable("PATH")}";

    /// <summary>The path of docker-compose.</summary>
    /// <param name="version">"5" or "2.26" from conda-forge; null for Debian's 2.40.</param>
    public static async Task<string> ComposeAsync(string? version = null) =>
        $"{await FetchAsync("lab/newer-engine", version is null ? ["compose"] : ["compose", version])}/docker-compose";

    /// <summary>The path of the buildx plugin.</summary>
    public static async Task<string> BuildxAsync() => $"{await FetchAsync("lab/newer-engine", "buildx")}/docker-buildx";

    /// <summary>The path of a program from conda-forge, for those that Debian 12 lacks.</summary>
    public static async Task<string> FromCondaAsync(string package, string program)
    {
        await FetchAsync("scripts/fetch-conda-program", package, program);
        return Path.Combine(Hosts.Repository, "artifacts/programs", package.Replace('=', '-'), "bin", program);
    }

    private static async Task<string> FetchAsync(string script, params string[] arguments)
    {
        var fetched = await Command.Run(Path.Combine(Hosts.Repository, script), arguments, FetchTimeout);
        Assert.SkipWhen(fetched.ExitCode == Unavailable, fetched.Err.Trim());
        return fetched.OrFail().Out.Trim();
    }
}
