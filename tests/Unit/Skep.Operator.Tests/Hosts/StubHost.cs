using System.Diagnostics;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>Runs a host's shell script with only the named tools and with stubs in its PATH. Stubs log their arguments.</summary>
internal sealed class StubHost : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-host-");

    /// <param name="tools">The real programs that the script may use, separated by spaces.</param>
    public StubHost(string tools)
    {
        foreach (var tool in tools.Split(' '))
            File.CreateSymbolicLink(PathOf(tool), ((string[])[$"/usr/bin/{tool}", $"/bin/{tool}"]).First(File.Exists));
        File.WriteAllText(PathOf("log"), "");
    }

    public string Folder => _folder.FullName;

    public string Log => File.ReadAllText(PathOf("log"));

    public void Dispose() => _folder.Delete(recursive: true);

    public string PathOf(string name) => Path.Combine(Folder, name);

    public void Stub(string name, string script = "")
    {
        // Writing through a tool's link would replace the real program.
        File.Delete(PathOf(name));
        File.WriteAllText(PathOf(name), $"#!/bin/sh\necho \"{name} $*\" >>{PathOf("log")}\n{script}\n");
        File.SetUnixFileMode(PathOf(name), UnixFileMode.UserRead | UnixFileMode.UserExecute | UnixFileMode.UserWrite);
    }

    /// <returns>The reason is the last line of errors.</returns>
    public async Task<(int Code, string Reason, string Output)> RunAsync(string script, params string[] arguments)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", script, "sh", .. arguments])
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        start.Environment["PATH"] = Folder;
        var cancellation = TestContext.Current.CancellationToken;
        using var process = Process.Start(start)!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(cancellation), process.StandardError.ReadToEndAsync(cancellation));
        await process.WaitForExitAsync(cancellation);
        return (process.ExitCode, (await errors).TrimEnd().Split('\n')[^1], (await output).TrimEnd());
    }
}
