using System.Globalization;
using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>PostgreSQL and a web application go through 30 deployments and rollbacks while a client writes rows.</summary>
[Trait("Category", "slow")]
[Long(Part.Applications)]
public sealed class ApplicationLifeTests
{
    private const string Volume = $"{OrdersProject.Name}_data";

    private readonly List<int> _migrations = [];
    private OrdersSite _site = null!;
    private OrderWriter _writer = null!;
    private int _steps;

    /// <summary>What the cluster must run.</summary>
    private OrdersProject _project = new();

    [Fact]
    public Task No_acknowledged_row_is_lost_with_Skep_managers() => RunAsync(new SkepdPeer());

    [Fact]
    public Task No_acknowledged_row_is_lost_with_stock_managers() => RunAsync(new DockerdPeer());

    private async Task RunAsync(Peer peer)
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        await using var hosts = await Hosts.Up(3);
        try
        {
            _site = new(hosts, peer);
            await _site.StartAsync();
            await using var writer = new OrderWriter(_site.Addresses);
            _writer = writer;
            await LiveAsync();
            Assert.Equal(30, _steps);
            Console.WriteLine(
                $"    measured: {_steps} steps with {peer.Name}, {writer.Rows.Count} acknowledged rows, none lost");
        }
        finally
        {
            Cluster.KeepLogs(hosts);
        }
    }

    private async Task LiveAsync()
    {
        await DeployAsync("the first version", _project with { Constraint = "node.hostname==h3" });
        await DeployAsync("no constraint", _project with { Constraint = "" });
        await DeployAsync("a new version", _project with { Version = 2 });
        var early = await CurrentReleaseAsync();
        await DeployAsync("a database setting", _project with { MaxConnections = 30 });
        var beforeRename = _project;
        await DeployAsync("a renamed database", _project with { Database = "postgres" });
        await RollBackAsync("the rename", beforeRename);
        await RemoveStackAsync();
        await DeployAsync("the same file after docker stack rm", _project);
        await FailAsync("a broken web application", _project with { Version = 3, IsWebBroken = true });
        await RollBackAsync("after a failed deployment", _project);
        await DeployAsync("two replicas", _project with { Version = 4, Replicas = 2 });

        await RefuseAsync("a constraint that excludes the data", _project with { Constraint = "node.hostname==h2" });
        await RollBackAsync("to an early release", early.Project, early.Number);
        var beforeGlobal = _project;
        await DeployAsync("a global web application", _project with { Version = 5, Replicas = 0 });
        await RollBackAsync("the mode change", beforeGlobal);
        await DeployAsync("a migration", _project with { Version = 6, Migration = 1 });
        var migrated = await CurrentReleaseAsync();
        await DeployAsync("the same file", _project);
        await DeployAsync("another migration", _project with { Version = 7, Migration = 2 });
        await RollBackAsync("past a migration", migrated.Project);
        await FailAsync("a broken migration", _project with { Version = 8, Migration = 3, IsMigrationBroken = true });
        await DeployAsync("the migration repaired", _project with { Version = 8, Migration = 3 });

        await DeployAsync("the migration removed", _project with { Migration = 0 });
        await FailAsync("a broken database", _project with { IsDatabaseBroken = true });
        await FailAsync("a renamed and broken database", _project with { Database = "store", IsDatabaseBroken = true });
        await RefuseAsync("a renamed volume", _project with { Volume = "pgdata" });
        await DeployAsync("both services renamed", _project with { Database = "store", Web = "app", Version = 9 });
        await RollBackAsync("to removed services", migrated.Project, migrated.Number);
        await RemoveStackAsync();
        await DeployAsync("a renamed database after docker stack rm",
            _project with { Database = "postgres", Version = 10, Migration = 0 });
        var last = await CurrentReleaseAsync();
        await DeployAsync("a constraint that fits the data",
            _project with { Constraint = "node.hostname!=h1", MaxConnections = 40 });
        await RemoveStackAsync();
        await RollBackAsync("after docker stack rm", last.Project, last.Number);
        await DeployAsync("the last version", _project with { Version = 11, Replicas = 2 });
    }

    private async Task DeployAsync(string what, OrdersProject project)
    {
        var result = (await _site.DeployAsync(project)).OrFail();
        if (project.Migration > 0 && !_migrations.Contains(project.Migration))
            _migrations.Add(project.Migration);
        _project = project;
        await CheckAsync($"deploy {what}", result);
    }

    private async Task FailAsync(string what, OrdersProject project)
    {
        var result = await _site.DeployAsync(project);
        Assert.True(result.ExitCode == 1, $"{what}: exit code {result.ExitCode}\n{result.Out}{result.Err}");
        await CheckAsync($"fail with {what}", result);
    }

    private async Task RefuseAsync(string what, OrdersProject project)
    {
        var versions = await ServiceVersionsAsync();
        var result = await _site.DeployAsync(project);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains($"--abandon-volume {Volume}", result.Err, StringComparison.Ordinal);
        Assert.Equal(versions, await ServiceVersionsAsync());
        await CheckAsync($"refuse {what}", result);
    }

    private async Task RollBackAsync(string what, OrdersProject restored, int? release = null)
    {
        string[] to = release is { } number ? ["--to", number.ToString(CultureInfo.InvariantCulture)] : [];
        var result = (await _site.SkepAsync(["rollback", OrdersProject.Name, "--yes", .. to])).OrFail();
        _project = restored;
        await CheckAsync($"roll back {what}", result);
    }

    /// <summary>The next command begins at once, while containers are still stopping.</summary>
    private Task<CommandResult> RemoveStackAsync() => _site.DockerAsync($"stack rm {OrdersProject.Name}");

    private async Task<string> ServiceVersionsAsync() => (await _site.DockerAsync(
        $"service inspect {OrdersProject.Name}_{_project.Database} {OrdersProject.Name}_{_project.Web} --format {{{{.Version.Index}}}}")).Out;

    private async Task<(int Number, OrdersProject Project)> CurrentReleaseAsync()
    {
        var listed = JsonNode.Parse((await _site.SkepAsync("releases", OrdersProject.Name, "--json")).OrFail().Out)!;
        return (listed.AsArray().Max(release => (int)release!["number"]!), _project);
    }

    /// <summary>The expected version answers, every acknowledged row is there, and each migration has run once.</summary>
    private async Task CheckAsync(string step, CommandResult result)
    {
        Console.WriteLine($"    {++_steps}. {step}: {result.Elapsed.TotalSeconds:0} s");
        Assert.Equal(_project.Version.ToString(CultureInfo.InvariantCulture), await _writer.WriteMoreAsync(5));
        var acknowledged = _writer.Rows;
        Assert.Empty(acknowledged.Except(await _site.QueryAsync(_project, "select id from orders")));
        Assert.Equal(_migrations, await _site.QueryAsync(_project, "select id from migrations order by id"));
        Assert.Equal([_project.MaxConnections], await _site.QueryAsync(_project, "show max_connections"));
        Assert.Equal(["h3"], _site.HostsWithData());
    }
}
