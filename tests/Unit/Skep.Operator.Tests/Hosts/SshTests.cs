using System.Collections.Concurrent;
using System.Diagnostics;
using Skep.Client;
using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class SshTests
{
    [Theory]
    [InlineData("db3", null, "db3", null)]
    [InlineData("deploy@db3", "deploy", "db3", null)]
    [InlineData("deploy@db3:2222", "deploy", "db3", 2222)]
    [InlineData("ssh://root@10.0.0.1", "root", "10.0.0.1", null)]
    [InlineData("2001:db8::7", null, "2001:db8::7", null)]
    [InlineData("root@[2001:db8::7]:22", "root", "2001:db8::7", 22)]
    public void A_host_is_written_as_for_ssh(string text, string? user, string host, int? port)
    {
        var target = SshTarget.Parse(text);
        Assert.Equal(new SshTarget(user, host, port), target);
        Assert.Equal(target, SshTarget.Parse(target.ToString()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("root@")]
    [InlineData("-oProxyCommand=reboot")]
    [InlineData("root@-oProxyCommand=reboot")]
    [InlineData("-l@host")]
    [InlineData("host:99999")]
    [InlineData("host; reboot")]
    [InlineData("host'x")]
    public void What_is_no_host_never_reaches_ssh(string text) => Assert.Throws<CommandException>(() => SshTarget.Parse(text));

    [Theory]
    [InlineData("node[1:3]", "node1 node2 node3")]
    [InlineData("root@node[08:10]:2222", "root@node08:2222 root@node09:2222 root@node10:2222")]
    [InlineData("r[1:2]-n[0:1]", "r1-n0 r1-n1 r2-n0 r2-n1")]
    [InlineData("root@[2001:db8::7]:22", "root@[2001:db8::7]:22")]
    [InlineData("db3", "db3")]
    public void A_pattern_is_many_hosts(string pattern, string hosts) => Assert.Equal(hosts, string.Join(' ', HostPattern.Expand(pattern)));

    [Theory]
    [InlineData("node[3:1]")]
    [InlineData("node[a:b]")]
    [InlineData("node[1:99999999]")]
    public void A_pattern_without_sense_is_refused(string pattern) => Assert.Throws<CommandException>(() => HostPattern.Expand(pattern).ToList());

    [Theory]
    [InlineData("root@h1: Permission denied (publickey).", "ssh-copy-id root@h1")]
    [InlineData("Host key verification failed.", "--accept-new-hosts")]
    [InlineData("ssh: connect to host h1 port 22: Connection refused", "Check that sshd is running")]
    [InlineData("sudo: a password is required", "sudoers.d", 1)]
    [InlineData("sudo-rs: interactive authentication is required", "sudoers.d", 1)]
    [InlineData("sudo-rs: I'm sorry bob. I'm afraid I can't do that", "not allowed to use sudo", 1)]
    [InlineData("Got permission denied while trying to connect to the Docker daemon socket at unix:///run/skep.sock", "usermod -aG docker", 1)]
    [InlineData("cat: /x: Permission denied", "cat: /x: Permission denied", 1)]
    [InlineData("warning\nE: no space left\n", "E: no space left")]
    [InlineData("", "exited with code 255")]
    public void A_failure_says_what_to_do(string said, string remedy, int exitCode = 255)
    {
        var failure = SshException.From(SshTarget.Parse("root@h1"), exitCode, said);
        Assert.Contains(remedy, failure.Reason);
        Assert.StartsWith("root@h1: ", failure.Message);
        Assert.DoesNotContain('\n', failure.Message);
    }

    [Theory]
    [InlineData("Please login as the user \"ubuntu\" rather than the user \"root\".\n\n", "Warning: Permanently added", "Use ubuntu@h1")]
    [InlineData("This account is currently not available.\n", "", "after printing: This account is currently not available.")]
    public void A_disabled_login_explains_itself_on_standard_output(string output, string errors, string reason) =>
        Assert.EndsWith(reason, SshException.From(SshTarget.Parse("root@h1"), 142, errors, output).Reason);

    [Theory]
    [InlineData("root@db3", "ssh-keygen -R 'db3'")]
    [InlineData("root@db3:22", "ssh-keygen -R 'db3'")]
    [InlineData("root@db3:2222", "ssh-keygen -R '[db3]:2222'")]
    public void A_changed_key_is_forgotten_by_the_name_that_ssh_keeps_it_under(string host, string command) =>
        Assert.Contains(command, SshException.From(SshTarget.Parse(host), 255, "@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @").Reason);

    [Fact]
    public async Task A_host_that_hangs_or_fails_does_not_keep_the_others_waiting()
    {
        var failures = new ConcurrentDictionary<string, string>();
        var answers = new ConcurrentBag<string>();
        await HostLoop.AskAsync(TimeProvider.System, ["hangs", "fails", "works"], host => new SshTarget(null, host, null), async (host, stop) =>
        {
            if (host == "hangs")
                await Task.Delay(Timeout.Infinite, stop);
            if (host == "fails")
                throw new SshException(new SshTarget(null, host, null), "no space", isUnreachable: false);
            answers.Add(host);
        }, (host, reason) => failures[host.Host] = reason, TestContext.Current.CancellationToken, TimeSpan.FromSeconds(0.1));
        Assert.Equal(["works"], answers);
        Assert.Equal("no space", failures["fails"]);
        Assert.Equal("no response within 0.1 s", failures["hangs"]);
    }

    [Fact]
    public async Task A_command_that_prints_without_end_is_stopped()
    {
        using var endless = Process.Start(new ProcessStartInfo("yes") { RedirectStandardOutput = true })!;
        await Assert.ThrowsAsync<CommandException>(() => ProcessText.ReadAsync(endless, endless.StandardOutput, TestContext.Current.CancellationToken));
        await endless.WaitForExitAsync(TestContext.Current.CancellationToken);
    }
}
