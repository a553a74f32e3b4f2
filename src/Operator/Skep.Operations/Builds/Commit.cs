using System.ComponentModel;
using System.Diagnostics;
using Skep.Client;

namespace Skep.Operations.Builds;

/// <summary>The commit that a folder is at.</summary>
internal static class Commit
{
    /// <returns>Its short name; null without git, or outside of a repository.</returns>
    public static async Task<string?> OfAsync(string folder, CancellationToken cancellation)
    {
        try
        {
            using var git = ChildProcess.Start(new ProcessStartInfo("git", ["-C", folder, "rev-parse", "--short", "HEAD"]) { RedirectStandardOutput = true, RedirectStandardError = true });
            var errors = git.StandardError.ReadToEndAsync(cancellation);
            var name = (await git.StandardOutput.ReadToEndAsync(cancellation)).Trim();
            await errors;
            await git.WaitForExitAsync(cancellation);
            return git.ExitCode == 0 && name.Length > 0 ? name : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
