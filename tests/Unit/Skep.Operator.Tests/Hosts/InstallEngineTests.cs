using System.Diagnostics;
using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>The script that fetches the Docker Engine, with package managers that only note what they are asked for.</summary>
public sealed class InstallEngineTests : IDisposable
{
    private const string Apt = """
        case "$1" in madison) printf ' docker.io | 26.1.5+dfsg1-9 | http://deb\n docker.io | 20.10.24+dfsg1-1 | http://deb\n' ;; esac
        """;

    private const string Dnf = """
        case "$*" in
        *list*docker-ce) printf 'Available Packages\ndocker-ce.x86_64    3:26.1.3-1.el9    docker\ndocker-ce.x86_64    3:26.1.4-1.el9    docker\ndocker-ce.x86_64    3:27.0.1-1.el9    docker\n' ;;
        esac
        """;

    private const string Zypper = """
        case "$*" in *search*) printf 'S | Name   | Type    | Version           | Arch   | Repository\n--+--------+\nv | docker | package | 27.5.1_ce-220.3   | x86_64 | main\nv | docker | package | 26.1.5_ce-219.1   | x86_64 | main\n' ;; esac
        """;

    private readonly DirectoryInfo _programs = Directory.CreateTempSubdirectory("skep-install-");

    public InstallEngineTests()
    {
        foreach (var tool in new[] { "sh", "awk", "sed", "grep", "sort", "head", "tail", "date", "cat", "printf", "timeout", "env" })
            File.CreateSymbolicLink(Path.Combine(_programs.FullName, tool), new[] { "/usr/bin", "/bin" }.Select(folder => Path.Combine(folder, tool)).First(File.Exists));
        Program("sleep", "");
    }

    public void Dispose() => _programs.Delete(recursive: true);

    [Theory]
    [InlineData("apt-get", "26.1", "docker.io=26.1.5+dfsg1-9")]
    [InlineData("apt-get", "20.10", "docker.io=20.10.24+dfsg1-1")]
    [InlineData("apt-get", "", "docker.io")]
    [InlineData("dnf", "26.1", "docker-ce-3:26.1.4-1.el9")]
    [InlineData("dnf", "", "docker-ce")]
    [InlineData("zypper", "26", "docker=26.1.5_ce-219.1")]
    public async Task The_wanted_version_is_fetched_whatever_the_distribution(string manager, string version, string package)
    {
        Managers(manager);
        Assert.Equal((0, ""), await RunAsync(version));
        Assert.Contains($"{package} ", string.Join(' ', File.ReadAllText(Log).Split('\n').Last(line => line.Contains("install", StringComparison.Ordinal)).Split(' ').Append("")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("apt-get", "28", "its package sources have no docker.io 28")]
    [InlineData("apt-get", "20.1", "its package sources have no docker.io 20.1")]
    [InlineData("dnf", "28", "its package sources have no docker-ce 28")]
    [InlineData("zypper", "28", "its package sources have no docker 28")]
    public async Task A_version_that_does_not_exist_is_refused_and_nothing_is_installed(string manager, string version, string reason)
    {
        Managers(manager);
        Assert.Equal((1, reason), await RunAsync(version));
        Assert.DoesNotContain("install", File.ReadAllText(Log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_waits_for_others_who_install_packages_and_says_why_it_failed()
    {
        Managers("apt-get");
        Program("apt-get", $"""
            case "$2" in install)
                if [ ! -e {_programs.FullName}/third ]; then : >{_programs.FullName}/third; echo 'E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 7 (apt-get)'; exit 100; fi
                echo 'E: You do not have enough free space'; exit 100 ;;
            esac
            """);
        Assert.Equal((1, "apt-get install docker.io failed: E: You do not have enough free space"), await RunAsync(""));
    }

    [Theory]
    [InlineData("snap", "snap remove docker")]
    [InlineData("docker", "an engine answers")]
    public async Task No_second_engine_is_installed(string present, string reason)
    {
        Managers("apt-get");
        Program(present, "");
        Assert.Contains(reason, (await RunAsync("")).Reason, StringComparison.Ordinal);
        Assert.DoesNotContain("apt-get", File.ReadAllText(Log), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("9", false)]
    [InlineData("10", true)]
    public async Task Rhel_gets_Dockers_repository(string major, bool needsModules)
    {
        Program("rpm", $"echo {major}");
        Program("uname", "echo 6.12");
        Program("dnf", $"""
            case "$*" in "install -y -q docker-ce") exit 1 ;; esac
            grep -q add-repo {Log} || exit 0
            {Dnf}
            """);
        Assert.StartsWith("dnf could not install docker-ce", (await RunAsync("", step: "")).Reason, StringComparison.Ordinal);
        Assert.Equal(needsModules, File.ReadAllText(Log).Contains("kernel-modules-extra-6.12", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_kernel_whose_modules_have_left_the_repository_is_replaced_before_the_engine_starts(bool isInstalled)
    {
        Program("rpm", "echo 10");
        Program("uname", "echo 6.12");
        Program("systemctl", "");
        Program("dnf", $"case $* in *extra-6.12) exit 1 ;; esac\n{Dnf}");
        var (code, reason) = await RunAsync("", step: "", isInstalled ? HostScripts.StartEngine : HostScripts.InstallEngine);
        Assert.Equal(1, code);
        Assert.EndsWith("sudo reboot", reason, StringComparison.Ordinal);
        Assert.EndsWith("dnf upgrade -y -q kernel*\n", File.ReadAllText(Log), StringComparison.Ordinal);
    }

    private string Log => Path.Combine(_programs.FullName, "log");

    private void Managers(string manager)
    {
        File.WriteAllText(Log, "");
        if (manager == "apt-get")
        {
            Program("apt-cache", Apt);
            Program("dpkg", "[ \"$1\" != -s ]");
        }
        Program(manager, manager switch { "dnf" => Dnf, "zypper" => Zypper, _ => "" });
    }

    private void Program(string name, string script)
    {
        var file = Path.Combine(_programs.FullName, name);
        File.WriteAllText(file, $"#!/bin/sh\necho \"{name} $*\" >>{Log}\n{script}\n");
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute | UnixFileMode.UserWrite);
    }

    /// <returns>The exit code, and the last line of errors.</returns>
    private async Task<(int Code, string Reason)> RunAsync(
        string version, string step = "download", string text = HostScripts.InstallEngine)
    {
        using var script = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", text, "sh", version, step]) { Environment = { ["PATH"] = _programs.FullName }, RedirectStandardError = true })!;
        var errors = await script.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await script.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (script.ExitCode, errors.TrimEnd().Split('\n')[^1]);
    }
}
