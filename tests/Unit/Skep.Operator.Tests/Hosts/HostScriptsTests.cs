using System.Text.RegularExpressions;
using Skep.Client;
using Skep.Docker;
using Skep.Docker.Grants;
using Skep.Hosts;
using Skep.Hosts.Network;
using Skep.Hosts.Uninstalling;
using Skep.Hosts.Wrapper;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed partial class HostScriptsTests
{
    private static readonly string s_project = $"{SourceTree.Root}/src/Operator/Skep.Hosts";

    /// <summary>The values that both the code and a script spell out.</summary>
    public static TheoryData<HostScript, string> SharedValues => new()
    {
        { HostScript.InspectFacts, $"\nwireguard={Mesh.Files}\n" },
        { HostScript.InspectFacts, $"\nwrapper_home={WrapperSettings.Folder}\n" },
        { HostScript.InspectFacts, $"\"$wrapper_home\"/{WrapperSettings.Prefix}*" },
        { HostScript.InspectFacts, $"'\"{HostGrant.Sysctl}\":'" },
        { HostScript.InspectFacts, $"echo {HostNetwork.Unloaded})" },
        { HostScript.SocketTakenAt, $"{HostFacts.EngineSocket} -ef {HostFacts.SkepSocket} " },
        { HostScript.SetPeers, $"\ntunnel=wg-quick@{Mesh.Device}\n" },
        { HostScript.InstallMeshWatchdog, $"\ndevice={Mesh.Device} files={Mesh.Files}\n" },
        { HostScript.InstallMeshWatchdog, $"'ListenPort = {Mesh.Port}' $files.conf" },
        { HostScript.InspectFacts, $"'ListenPort = {Mesh.Port}' $wireguard.conf" },
        { HostScript.ReadBackup, $" {BuiltInRegistry.Stack}:/images" },
        { HostScript.RemoveSkep, $" {BuiltInRegistry.SystemImage} " },
        { HostScript.RemoveSkep, $"\"{HostFirewall.UfwMark}\"" },
        { HostScript.RemoveSkep, $"'{HostFirewall.FirewalldMark}'" },
        { HostScript.RemoveSkep, $"'{HostFirewall.IptablesMark}'" },
        { HostScript.DeleteData, $"\nkept={UninstallPlan.KeptState}\n" },
    };

    [Theory]
    [MemberData(nameof(SharedValues))]
    public void Scripts_agree_with_the_constants_of_the_code(HostScript script, string text) =>
        Assert.Contains(text, script.Text(), StringComparison.Ordinal);

    /// <summary>Linux limits one argument to 128 KiB, and the host's shell gets the whole line as one.</summary>
    [Fact]
    public void Each_script_exists_and_fits_on_a_command_line_with_a_thousand_anonymous_volumes()
    {
        var volumes = Enumerable.Repeat(new string('0', 64), 1000).ToArray();
        Assert.All(Enum.GetValues<HostScript>(), script => Assert.InRange(CommandLine(script, volumes).Length, 1, (128 << 10) - 1));
    }

    [Fact]
    public void Each_script_is_run_by_the_code()
    {
        var code = string.Concat(Directory.EnumerateFiles(s_project, "*.cs", SearchOption.AllDirectories).Select(File.ReadAllText));
        Assert.All(Enum.GetNames<HostScript>(), name => Assert.Matches($@"[^""]HostScript\.{name}\b", code));
    }

    /// <summary>A second definition would replace the first in a script that includes both files.</summary>
    [Fact]
    public void Each_function_is_defined_once_and_is_called()
    {
        var files = string.Concat(Directory.EnumerateFiles($"{s_project}/Scripts").Select(File.ReadAllText));
        var functions = Definition().Matches(files).Select(match => match.Value).ToList();
        Assert.Distinct(functions);
        var calls = Enum.GetValues<HostScript>().Select(script => script.Text().Split('\n')[^1]);
        var code = string.Join('\n', files.Split('\n').Where(line => !line.TrimStart().StartsWith('#')).Concat(calls));
        Assert.All(functions, function => Assert.Matches($@"\b{function}\b(?!\(\))", code));
    }

    [Theory]
    [InlineData("0")]
    [InlineData("1000")]
    public async Task Values_arrive_as_text_with_and_without_sudo(string userId)
    {
        string[] names = ["it's", "\"a\" b", "two\nlines", "$(mkdir ran)", "`mkdir ran`", "'; mkdir ran; '", @"a\nb\", "-p", "*", "$HOME"];
        using var host = new StubHost("sh mkdir");
        host.Stub("id", $"echo {userId}");
        host.Stub("sudo", """shift; exec "$@" """);

        Assert.Equal((0, "", ""), await host.RunAsync(CommandLine(HostScript.CreateFolders, names)));

        Assert.Equal(names.Order(), Directory.GetDirectories(host.Folder).Select(Path.GetFileName).Order());
    }

    /// <summary>What the host's login shell gets.</summary>
    private static string CommandLine(HostScript script, params string[] arguments) => Ssh.AsRoot(script.Text(), arguments);

    [GeneratedRegex(@"^\w+(?=\(\) )", RegexOptions.Multiline)]
    private static partial Regex Definition();
}
