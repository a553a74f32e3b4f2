using System.Diagnostics;
using System.Runtime.Versioning;
using System.Security;
using Xunit;

namespace Skep.UnitTests.Scripts;

/// <summary>A temporary checkout with the real CI scripts. Everything that they call is a stub that succeeds.</summary>
[SupportedOSPlatform("linux")]
internal sealed class StubCheckout : IDisposable
{
    public const string Report = "report.xml";
    public const string AllowedSkips = "tests/allowed-skips.txt";

    /// <summary>What a test program does: its fourth argument names the report.</summary>
    public const string CopyReport = $"cp {Report} \"$4\"";

    private static readonly string[] RealScripts =
    [
        ".ci/run", "test", "tests/runner.sh", "tests/suites/long", "tests/suites/unit", "scripts/check-skips",
        "bench/require-optimized",
    ];

    private static readonly string[] Stubs =
    [
        "build", "package", "scripts/install-engine", "scripts/install-chromium", "scripts/fetch-axe",
        "scripts/fetch-test-programs", "scripts/build-release", "scripts/compile", "lab/newer-engine",
        "bin/dotnet", "bin/git", "bin/shellcheck", "scripts/check-python", "scripts/check-line-length",
    ];

    /// <summary>PATH has only these and the stubs, so no script can reach the machine's own apt-get or dotnet.</summary>
    private static readonly string[] Tools =
    [
        "awk", "bash", "cat", "cp", "cut", "dirname", "find", "grep", "mkdir", "mktemp", "paste", "rm", "sed", "sleep",
        "sort", "timeout", "touch", "tr", "wc", "xargs",
    ];

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("skep-checkout-");

    public StubCheckout()
    {
        foreach (var script in RealScripts)
            UseRealScript(script);
        foreach (var stub in Stubs)
            Stub(stub, "exit 0");
        foreach (var tool in Tools)
            UseRealTool(tool);

        StubProject("tests/Skep.EndToEnd", CopyReport);
        Write(AllowedSkips, "");
        WriteReport();
    }

    public void Dispose() => _root.Delete(recursive: true);

    public void Write(string path, string text) => File.WriteAllText(PathOf(path), text);

    public void Remove(string path) => File.Delete(PathOf(path));

    public void UseRealScript(string path) => File.Copy(Path.Combine(SourceTree.Root, path), PathOf(path), overwrite: true);

    public void UseRealTool(string name)
    {
        var searchPath = Environment.GetEnvironmentVariable("PATH")!.Split(':');
        Remove($"bin/{name}");
        File.CreateSymbolicLink(PathOf($"bin/{name}"), searchPath.Select(dir => $"{dir}/{name}").First(File.Exists));
    }

    public void Stub(string path, string commands)
    {
        Write(path, $"#!/bin/sh\n{commands}\n");
        File.SetUnixFileMode(PathOf(path), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    public void StubProject(string folder, string commands)
    {
        var name = Path.GetFileName(folder);
        Write($"{folder}/{name}.csproj", "");
        Stub($"{folder}/bin/Release/net11.0/{name}", commands);
    }

    /// <summary>Writes a report in xunit's format, with one passed test and these skipped methods of Some.Tests.</summary>
    public void WriteReport(params (string Method, string Reason)[] skips)
    {
        var skipped = skips.Select(skip => Test(skip.Method, "Skip", $"<reason>{SecurityElement.Escape(skip.Reason)}</reason>"));
        var counts = $"""errors="0" failed="0" passed="1" skipped="{skips.Length}" total="{skips.Length + 1}" """;
        var tests = Test("Passes", "Pass", "") + string.Concat(skipped);
        Write(Report, $"<assemblies><assembly id=\"1\" {counts}><collection>{tests}</collection></assembly></assemblies>");

        static string Test(string method, string result, string content) =>
            $"""<test id="1" name="{method}(n: 1)" result="{result}" time="0" type="Some.Tests" method="{method}">{content}</test>""";
    }

    /// <summary>Runs a shell command in the checkout. The lines are those of stdout and stderr.</summary>
    public async Task<(int ExitCode, string[] Lines)> RunAsync(string command)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", $"timeout 120 {command} 2>&1"])
        {
            WorkingDirectory = _root.FullName,
            RedirectStandardOutput = true,
        };
        start.Environment.Clear();
        start.Environment["PATH"] = PathOf("bin");
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {command}\n{output}exit code {process.ExitCode}");
        return (process.ExitCode, output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    private string PathOf(string path)
    {
        var full = Path.Combine(_root.FullName, path);
        Directory.CreateDirectory(Path.GetDirectoryName(full)!);
        return full;
    }
}
