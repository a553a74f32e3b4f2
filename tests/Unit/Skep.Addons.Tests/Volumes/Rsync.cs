using System.Diagnostics;
using Skep.Volumes.Files;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>Compares trees with the real rsync.</summary>
internal static class Rsync
{
    private static readonly string[] s_options =
    [
        "-aHAXn", "--checksum", "-i", "--delete", "--numeric-ids",
        // Compares nanoseconds too.
        "--modify-window=-1",
        $"--exclude=/{VolumeLayout.Incoming}", $"--exclude=/{VolumeLayout.Aside}",
        $"--filter=-x {CopyMark.Attribute}", "--filter=-x system.*",
    ];

    /// <summary>What rsync would change in the copy, one line for each file; empty if it equals the original.</summary>
    /// <remarks>Hard links that only the copy has show only in the other direction, so both are compared.</remarks>
    public static string Differences(string original, string copy) =>
        Changes(original, copy) is { Length: > 0 } changes ? changes : Changes(copy, original);

    private static string Changes(string from, string to)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/rsync"), "rsync is not installed");
        var start = new ProcessStartInfo("timeout", ["120", "rsync", .. s_options, $"{from}/", $"{to}/"])
        {
            RedirectStandardOutput = true,
        };
        using var rsync = Process.Start(start)!;
        var changes = rsync.StandardOutput.ReadToEnd();
        rsync.WaitForExit();
        return rsync.ExitCode == 0 ? changes : $"{changes}rsync ended with exit code {rsync.ExitCode}";
    }
}
