using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>
/// Machines with a Debian of their own, systemd and sshd (the repository's lab/machines), and an operator who reaches them by ssh: a home with nothing in it but the
/// key. The operator's commands are the skep that ./build made and the stock docker command.
/// </summary>
public sealed class Machines : IAsyncDisposable
{
    /// <summary>It only ends a command that hangs. Beside other labs on a slow machine, an upgrade takes over three minutes.</summary>
    private const double CommandSeconds = 600;

    private readonly LabNumber _lab;

    private Machines(LabNumber lab)
    {
        _lab = lab;
        Home = Directory.CreateTempSubdirectory("skep-operator").FullName;
    }

    /// <summary>The lab's number.</summary>
    public int Number => _lab.Value;

    /// <summary>The operator's home.</summary>
    public string Home { get; }

    /// <summary>The operator's cluster.yaml.</summary>
    public string File => $"{Home}/cluster.yaml";

    public string Address(string machine) => $"10.{Number}.1.{machine.AsSpan(1)}";

    /// <summary>The files of a running machine.</summary>
    public string Root(string machine) => $"/tmp/skep-machines{Number}/{machine}/root";

    /// <summary>A machine's skepd, for clients on this side.</summary>
    public string SkepSocket(string machine) => $"unix://{Root(machine)}/run/skep.sock";

    /// <summary>False if SKEP_ENGINE names a folder, whose programs no upgrade replaces.</summary>
    public static bool RunPackagedEngines => !Path.IsPathRooted(Hosts.DefaultEngine);

    public static void SkipUnlessPossible()
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        Assert.SkipUnless(System.IO.File.Exists("/usr/bin/ssh"), "there is no ssh command here");
        Assert.SkipUnless(System.IO.File.Exists($"{Hosts.Repository}/artifacts/packages/SHA256SUMS"), "there are no packages; run ./package first");
    }

    /// <summary>Starts m1, m2 and so on.</summary>
    public static async Task<Machines> Up(int count, bool hasEngines)
    {
        var machines = new Machines(LabNumber.Take());
        (await machines.Lab("down")).OrFail();
        (await machines.Lab(["up", $"{count}", .. hasEngines ? ["--engine"] : Array.Empty<string>()])).OrFail();
        await machines.MakeHome();
        return machines;
    }

    public Task<CommandResult> Lab(params string[] arguments) =>
        Command.Run($"{Hosts.Repository}/lab/machines", arguments, TimeSpan.FromMinutes(10), environment: new Dictionary<string, string> { ["LAB"] = $"{Number}" });

    /// <summary>Runs a command in the operator's home.</summary>
    public Task<CommandResult> Operator(string program, string line, double seconds = CommandSeconds) =>
        Command.Run("env", AsOperator(program, line), TimeSpan.FromSeconds(seconds));

    public Task<CommandResult> Skep(string line, double seconds = CommandSeconds) => Operator(SkepTool.Program, line, seconds);

    /// <summary>Runs a skep command that does not end by itself. See <see cref="Command.Follow"/>.</summary>
    public Task FollowSkep(string line, Func<string, Task<bool>> until) => Command.Follow("env", AsOperator(SkepTool.Program, line), TimeSpan.FromSeconds(60), until);

    public async Task<CommandResult> Docker(string line) => (await Operator(Cluster.DockerCli, line)).OrFail();

    public async ValueTask DisposeAsync()
    {
        await Lab("down");
        Directory.Delete(Home, recursive: true);
        _lab.Dispose();
    }

    private string[] AsOperator(string program, string line) =>
        ["-C", Home, "-u", "DOCKER_HOST", "-u", "SSH_AUTH_SOCK", $"HOME={Home}", $"PATH={Home}/bin:{Environment.GetEnvironmentVariable("PATH")}", program, .. Command.Words(line)];

    private async Task MakeHome()
    {
        // ssh takes its configuration from the account's home, whatever HOME says. A command of the same name before it in PATH leads it here.
        Directory.CreateDirectory($"{Home}/bin");
        await System.IO.File.WriteAllTextAsync($"{Home}/config", $"IdentityFile /tmp/skep-machines{Number}/id_ed25519\nUserKnownHostsFile {Home}/known_hosts\nGlobalKnownHostsFile /dev/null\n");
        await System.IO.File.WriteAllTextAsync($"{Home}/bin/ssh", $"#!/bin/sh\nexec /usr/bin/ssh -F {Home}/config \"$@\"\n");
        System.IO.File.SetUnixFileMode($"{Home}/bin/ssh", UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
