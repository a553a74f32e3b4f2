using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skepd beside an engine that refuses the API's versions before 1.44, as 29.0 to 29.2 do, with the docker command of its time and an old one.</summary>
[Trait("Category", "slow")]
public sealed class NewerEngineTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private Hosts? _hosts;

    private string Socket => SkepdPeer.SocketOn(_hosts!, "h1");

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        _hosts = await Hosts.Up(1);
        try
        {
            await _hosts.StartEngine("h1", "newest");
        }
        catch (InvalidOperationException e) when (e.Message.Contains("newer-engine:", StringComparison.Ordinal))
        {
            Assert.Skip(e.Message.Split('\n').First(l => l.StartsWith("newer-engine:", StringComparison.Ordinal)));
        }
        await SkepdPeer.StartBeside(_hosts, "h1");
    }

    public async ValueTask DisposeAsync()
    {
        if (_hosts is null)
            return;
        Cluster.KeepLogs(_hosts);
        await _hosts.DisposeAsync();
    }

    [Fact]
    public async Task Every_client_works_and_the_cluster_answers_without_its_engine()
    {
        await NewDocker($"swarm init --advertise-addr {_hosts!.Address("h1")}");
        await NewDocker("service create -d -q --no-resolve-image --name web --oom-score-adj 7 --stop-grace-period 0s box:1 sh -c 'echo it begins; sleep 1d'");
        await Eventually.SeeAsync("web to run", 60, async () => (await NewDocker("service ls --format '{{.Replicas}}'")).Out.Trim(), seen => seen == "1/1");
        await Eventually.SeeAsync("its log", 30, async () => (await NewDocker("service logs web")).Out, log => log.Contains("it begins", StringComparison.Ordinal));

        Assert.Contains("1 of 1 tasks of web are running", (await Skep("why", "web")).Out, StringComparison.Ordinal);
        Assert.Contains("web.1@h1 | it begins", (await Skep("logs", "web")).Out, StringComparison.Ordinal);
        Task<CommandResult> LogsTo(string rest) =>
            Command.Run("bash", ["-c", $"set -o pipefail; {SkepTool.Program} -H {Socket} logs {rest}"], Limit);
        Assert.Equal(0, (await LogsTo("-f web | true")).ExitCode);
        Assert.Contains("cannot write the logs", (await LogsTo("web >/dev/full")).Err, StringComparison.Ordinal);
        Assert.Contains("h1", (await Skep("status", "--json")).Out, StringComparison.Ordinal);
        Assert.DoesNotContain("force-new-cluster", (await SkepTool.Try("-H", Socket, "doctor")).Out, StringComparison.Ordinal);

        // The engine itself refuses this command.
        Assert.Contains("h1", (await OldDocker("node ls")).Out, StringComparison.Ordinal);
        await OldDocker("service update -d -q --no-resolve-image --env-add A=1 web");
        Assert.Equal("7 [A=1]", (await NewDocker("service inspect web --format '{{.Spec.TaskTemplate.ContainerSpec.OomScoreAdj}} {{.Spec.TaskTemplate.ContainerSpec.Env}}'")).Out.Trim());

        await _hosts.Stop("h1", "dockerd");
        Assert.Contains("h1", (await NewDocker("node ls")).Out, StringComparison.Ordinal);
        Assert.Contains("web", (await NewDocker("service ls")).Out, StringComparison.Ordinal);
        Assert.Contains("Is the docker daemon running?", (await TryDocker(Hosts.NewerDockerCli, "ps")).Err, StringComparison.Ordinal);
    }

    private Task<CommandResult> Skep(params string[] arguments) => SkepTool.Run(["-H", Socket, .. arguments]);

    private async Task<CommandResult> NewDocker(string line) => (await TryDocker(Hosts.NewerDockerCli, line)).OrFail();

    private async Task<CommandResult> OldDocker(string line) => (await TryDocker(Hosts.SystemDockerCli, line)).OrFail();

    private Task<CommandResult> TryDocker(string cli, string line) => Command.Run(cli, ["-H", Socket, .. Command.Words(line)], Limit);
}
