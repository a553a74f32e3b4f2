using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>The installation of a tiny release archive, as skep up runs it, with an apt-get that installs nothing.</summary>
public sealed class InstallSkepdTests : IDisposable
{
    private const string NoSpace = "No space left on device";

    private const string Pack = """
        set -e
        name=skep-1.0.0-linux-amd64
        mkdir -p sent $name/usr/bin
        for package in skepd skep; do
            mkdir -p $name/debian/$package
            : >$name/debian/$package/control
            echo program >$name/usr/bin/$package
            (cd $name; md5sum usr/bin/$package >debian/$package/md5sums)
        done
        tar -czf sent/$name.tar.gz $name
        cp "$1" sent/install
        (cd sent; sha256sum $name.tar.gz >SHA256SUMS)
        tar -C sent -cf sent.tar .
        """;

    private readonly StubHost _host = new(
        "sh cat chmod cp cut dirname env getconf grep gzip head ls md5sum mkdir mktemp paste rm sed seq sha256sum sort tail tar tr");

    public InstallSkepdTests()
    {
        foreach (var program in (string[])["apt-get", "docker", "dockerd", "dpkg", "skepd"])
            _host.Stub(program);
        _host.Stub("id", "echo 0");
        _host.Stub("uname", """[ "$1" = -s ] && echo Linux || echo x86_64""");
        _host.Stub("dpkg-deb", """echo "dpkg-deb works in $TMPDIR" >>log; : >"$5" """);
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task It_works_in_var_tmp_and_leaves_nothing_there()
    {
        Assert.Equal((0, ""), await InstallAsync());
        var package = _host.Log.Split(' ', '\n').Last(word => word.EndsWith("/skepd.deb", StringComparison.Ordinal));
        Assert.StartsWith("/var/tmp/", package, StringComparison.Ordinal);
        Assert.Contains("dpkg-deb works in /var/tmp\n", _host.Log, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.GetDirectoryName(package)));
    }

    [Fact]
    public async Task Only_the_packages_are_left_when_apt_needs_its_space()
    {
        _host.Stub("apt-get", """for last; do :; done; ls "${last%/*}" >left""");
        Assert.Equal((0, ""), await InstallAsync());
        Assert.Equal(["SHA256SUMS", "apt.log", "skep.deb", "skepd.deb"], File.ReadLines(_host.PathOf("left")));
    }

    [Theory]
    [InlineData("dpkg-deb", "*")]
    [InlineData("cp", "*.tar.gz")]
    [InlineData("mkdir", "*")]
    [InlineData("tar", "*-x")]
    [InlineData("tar", "*-xzf*")]
    [InlineData("tar", "*-xf*")]
    public async Task A_full_disk_is_the_reason_that_is_shown(string program, string arguments)
    {
        var (code, reason) = await InstallAsync(() => _host.Stub(program, $"""
            case $* in {arguments}) ;; *) PATH=/usr/bin:/bin; exec {program} "$@" ;; esac
            echo "{program}: {NoSpace}" >&2
            [ {program} != tar ] || echo "tar: Exiting with failure status due to previous errors" >&2
            exit 2
            """));
        Assert.NotEqual(0, code);
        Assert.EndsWith(NoSpace, reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("fpu sse sse2 pni cx16 hypervisor lahf_lm", false)]
    [InlineData("fpu sse sse2 pni cx16 popcnt hypervisor sse4a", false)]
    [InlineData("fpu sse sse2 pni ssse3 cx16 sse4_1 sse4_2 popcnt hypervisor lahf_lm", true)]
    public async Task A_CPU_that_cannot_run_the_programs_gets_none(string flags, bool isEnough)
    {
        var (code, reason) = await InstallAsync(() => _host.Stub("grep", $"""
            case $* in */proc/cpuinfo) echo "flags : {flags}" ;; *) PATH=/usr/bin:/bin; exec grep "$@" ;; esac
            """));
        Assert.Equal(isEnough, code == 0);
        Assert.Equal(isEnough, _host.Log.Contains("skepd.deb", StringComparison.Ordinal));
        Assert.Equal(!isEnough, reason.Contains("x86-64-v2", StringComparison.Ordinal));
    }

    /// <summary>With SELinux, systemd may not run a script in /usr/lib itself. Through a shell it may.</summary>
    [Fact]
    public void Units_start_only_programs_in_bin_folders()
    {
        var commands = Directory.EnumerateFiles($"{SourceTree.Root}/packaging/skepd", "*", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines).Where(line => line.StartsWith("Exec", StringComparison.Ordinal)).ToList();
        Assert.Contains(commands, command => command.EndsWith("docker-socket take", StringComparison.Ordinal));
        Assert.All(commands, command => Assert.Matches(@"^\w+=[-+]*(/usr)?/bin/", command));
    }

    private async Task<(int Code, string Reason)> InstallAsync(Action? breakHost = null)
    {
        Assert.Equal((0, "", ""), await _host.RunAsync(Pack, $"{SourceTree.Root}/packaging/install"));
        breakHost?.Invoke();
        var (code, reason, _) = await _host.RunAsync($"exec <sent.tar\n{HostScript.InstallSkepd.Text()}");
        return (code, reason);
    }
}
