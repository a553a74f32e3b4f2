using System.Diagnostics;
using Xunit;

namespace Skep.EdgeParity.Lab;

/// <summary>Fetches programs that tests need, and skips the test if that fails.</summary>
internal static class TestPrograms
{
    public static async Task<string> FetchAsync(string package, string program)
    {
        await RunAsync("fetch-conda-program", package, program);
        return $"{Root()}/artifacts/programs/{package.Replace('=', '-')}/bin/{program}";
    }

    /// <returns>The folders with the files of these Debian packages.</returns>
    public static async Task<string[]> FetchDebianAsync(params string[] packages)
    {
        foreach (var package in packages)
            await RunAsync("fetch-program", package);
        return Array.ConvertAll(packages, package => $"{Root()}/artifacts/programs/{package}");
    }

    private static async Task RunAsync(string script, params string[] arguments)
    {
        using var fetch = Process.Start(new ProcessStartInfo($"{Root()}/scripts/{script}", arguments) { RedirectStandardError = true })!;
        var reason = await fetch.StandardError.ReadToEndAsync();
        await fetch.WaitForExitAsync();
        Assert.SkipWhen(fetch.ExitCode != 0, reason.Trim());
    }

    private static string Root()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists($"{folder.FullName}/Skep.slnx"))
            folder = folder.Parent ?? throw new DirectoryNotFoundException("the tests are not in a checkout");
        return folder.FullName;
    }
}
