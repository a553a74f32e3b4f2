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

    private readonly StubHost _host = new("sh awk sed grep sort head tail date cat printf timeout env rm");

    public InstallEngineTests() => _host.Stub("sleep");

    private string RepositoryFile => _host.PathOf("docker-ce.repo");

    public void Dispose() => _host.Dispose();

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
        var install = _host.Log.Split('\n').Last(line => line.Contains("install", StringComparison.Ordinal));
        Assert.Contains($"{package} ", $"{install} ", StringComparison.Ordinal);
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
        Assert.DoesNotContain("install", _host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_waits_for_others_who_install_packages_and_says_why_it_failed()
    {
        Managers("apt-get");
        _host.Stub("apt-get", $"""
            case "$2" in install)
                if [ ! -e {_host.Folder}/third ]; then
                    : >{_host.Folder}/third
                    echo 'E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 7 (apt-get)'; exit 100
                fi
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
        _host.Stub(present, "");
        Assert.Contains(reason, (await RunAsync("")).Reason, StringComparison.Ordinal);
        Assert.DoesNotContain("apt-get", _host.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("9", false)]
    [InlineData("10", true)]
    public async Task Rhel_gets_Dockers_repository(string major, bool needsModules)
    {
        Rhel(major);
        Assert.StartsWith("dnf could not install docker-ce", (await RunAsync("", step: "")).Reason, StringComparison.Ordinal);
        Assert.Equal(needsModules, _host.Log.Contains("kernel-modules-extra-6.12", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "https://download.docker.com")]
    [InlineData("https://mirror.test/docker-ce", "https://mirror.test/docker-ce")]
    public async Task On_rhel_packages_and_their_key_come_from_the_engine_source(string repository, string url)
    {
        Rhel("9");
        await RunAsync("", step: "", repository: repository);
        string[] expected = [$"baseurl={url}/linux/rhel/9/$basearch/stable", "gpgcheck=1", $"gpgkey={url}/linux/rhel/gpg"];
        Assert.Equal(expected, File.ReadLines(RepositoryFile).Intersect(expected));
    }

    /// <summary>It would fail every later dnf command.</summary>
    [Fact]
    public async Task A_repository_that_does_not_answer_is_removed_again()
    {
        Rhel("9", makeCache: "echo 'Error: Failed to download metadata'; exit 1");
        Assert.Equal(
            (1, "cannot read the package repository https://mirror.test/linux/rhel: Error: Failed to download metadata"),
            await RunAsync("", step: "", repository: "https://mirror.test"));
        Assert.False(File.Exists(RepositoryFile));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_kernel_whose_modules_have_left_the_repository_is_replaced_before_the_engine_starts(bool isInstalled)
    {
        _host.Stub("rpm", "echo 10");
        _host.Stub("uname", "echo 6.12");
        _host.Stub("systemctl", "");
        _host.Stub("dnf", $"case $* in *extra-6.12) exit 1 ;; esac\n{Dnf}");
        var (code, reason) = await RunAsync("", step: "", isInstalled ? HostScript.StartEngine : HostScript.InstallEngine);
        Assert.Equal(1, code);
        Assert.EndsWith("sudo reboot", reason, StringComparison.Ordinal);
        Assert.EndsWith("dnf upgrade -y -q kernel*\n", _host.Log, StringComparison.Ordinal);
    }

    private void Managers(string manager)
    {
        if (manager == "apt-get")
        {
            _host.Stub("apt-cache", Apt);
            _host.Stub("dpkg", "[ \"$1\" != -s ]");
        }
        _host.Stub(manager, manager switch { "dnf" => Dnf, "zypper" => Zypper, _ => "" });
    }

    /// <summary>A dnf that finds the engine only in Docker's repository, and fails to install it, which ends the script.</summary>
    private void Rhel(string major, string makeCache = "")
    {
        _host.Stub("rpm", $"echo {major}");
        _host.Stub("uname", "echo 6.12");
        _host.Stub("dnf", $"""
            case "$*" in "install -y -q docker-ce") exit 1 ;; *makecache*) {makeCache} ;; esac
            [ -e {RepositoryFile} ] || exit 0
            {Dnf}
            """);
    }

    /// <returns>The exit code, and the last line of errors.</returns>
    private async Task<(int Code, string Reason)> RunAsync(
        string version, string step = "download", HostScript function = HostScript.InstallEngine, string repository = "")
    {
        var script = function.Text().Replace("/etc/yum.repos.d", _host.Folder, StringComparison.Ordinal);
        var (code, reason, _) = await _host.RunAsync(script, version, step, repository);
        return (code, reason);
    }
}
