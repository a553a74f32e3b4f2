using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep access on three managers, by two admins.</summary>
[Long(Part.Hosts)]
public sealed class ReplicatedAccessTests : IAsyncDisposable
{
    private static readonly string[] s_managers = ["m1", "m2", "m3"];

    private Machines _machines = null!;

    public ValueTask DisposeAsync() => _machines?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task A_grant_by_either_admin_restarts_nothing_and_applies_no_other_change()
    {
        await UpWithAdminsAsync();
        var daemons = await DaemonsAsync();
        await File.AppendAllTextAsync(_machines.File, "    availability: drain\n");

        await GrantGinaAsync();

        Assert.Equal(daemons, await DaemonsAsync());
        Assert.DoesNotContain("Drain", (await _machines.Docker("node ls")).Out);
    }

    [Fact]
    public async Task A_revocation_and_its_history_reach_a_manager_that_was_off()
    {
        await UpWithAdminsAsync();
        await GrantGinaAsync();

        (await _machines.Lab("kill", "m3")).OrFail();
        await Eventually.SeeAsync("the revocation", 30, () => AsAsync("alice", "m2", SkepTool.Program, "access revoke fred"), done => done.ExitCode == 0);
        await Eventually.SeeAsync("the history's warning", 30, () => AsAsync("gina", "m2", SkepTool.Program, "history"),
            history => history.ExitCode == 0 && history.Err.Contains("requests to m3 may be missing"));
        (await _machines.Lab("start", "m3")).OrFail();
        await Eventually.SeeAsync("the third manager", 60, () => AsAsync("alice", "m3", Cluster.DockerCli, "ps"), list => list.ExitCode == 0);

        foreach (var manager in s_managers)
        {
            Assert.Contains("was revoked", (await AsAsync("fred", manager, Cluster.DockerCli, "service ls")).Err);
            (await AsAsync("gina", manager, Cluster.DockerCli, "service ls")).OrFail();
            var history = (await AsAsync("gina", manager, SkepTool.Program, "history --kind user")).OrFail().Lines;
            Assert.Equal(["alice", "fred", "gina", "gina", "fred"], history.Select(line => line.Split(" user ")[1].Split(':')[0]));
        }
        Assert.Equal(["alice", "gina"], await UsersAsync("m3"));
    }

    [Fact]
    public async Task Apply_neither_undoes_a_second_admins_changes_nor_locks_users_out()
    {
        await UpWithAdminsAsync();
        await GrantGinaAsync();
        (await AsAsync("alice", "m2", SkepTool.Program, "access revoke fred")).OrFail();
        // She renews herself, and a new machine of the owner has no folder to miss.
        (await AsAsync("alice", "m1", SkepTool.Program, "access grant alice --pem .")).OrFail();
        Assert.Equal(["alice", "gina"], await UsersAsync("m3"));

        await File.AppendAllTextAsync(_machines.File, "    availability: drain\n");
        await SkepAsync("apply --yes");
        var withoutTls = File.ReadLines(_machines.File).Where(line => !line.StartsWith("tls", StringComparison.Ordinal));
        await File.WriteAllLinesAsync($"{_machines.Home}/old.yaml", withoutTls);
        Assert.Contains("would lock its users out", (await _machines.Skep("apply --yes -f old.yaml")).Err);

        Assert.Equal(["alice", "gina"], await UsersAsync("m1"));
        Assert.Contains("was revoked", (await AsAsync("fred", "m1", Cluster.DockerCli, "service ls")).Err);
    }

    [Fact]
    public async Task Without_a_quorum_an_admin_reads_the_history_but_cannot_use_the_engine_or_revoke()
    {
        await UpWithAdminsAsync();

        await Task.WhenAll(s_managers.Skip(1).Select(manager => _machines.Lab("kill", manager)));

        await Eventually.SeeAsync("the refusal", 60, () => AsAsync("alice", "m1", Cluster.DockerCli, "ps"),
            list => list.Err.Contains("cannot verify credentials"));
        Assert.Contains("may be missing", (await AsAsync("alice", "m1", SkepTool.Program, "history")).OrFail().Err);
        var refused = await AsAsync("alice", "m1", SkepTool.Program, "access revoke fred");
        Assert.Equal(1, refused.ExitCode);
        Assert.Matches("quorum|leader", refused.Err);
    }

    [Fact]
    public async Task The_users_of_the_last_release_migrate_and_its_managers_keep_their_files()
    {
        Machines.SkipUnlessPossible();
        var release = await Release.BuildAsync();
        await UpAsync(release.Skep, $"--packages {release.Folder}/packages");
        foreach (var grant in (string[])["alice --pem alice", "fred --pem fred", "bob --pem bob", "carol --role viewer --token"])
            (await _machines.Operator(release.Skep, $"access grant {grant}")).OrFail();
        (await _machines.Operator("cp", "-a .config/skep/access stale")).OrFail();
        (await _machines.Operator(release.Skep, "access revoke bob")).OrFail();
        (await _machines.Operator("cp", "-aT stale .config/skep/access")).OrFail();

        // That release points the Docker context at any of the managers.
        var context = (await _machines.Operator(Cluster.DockerCli, "context show")).OrFail().Out.Trim();
        var first = $"ssh://root@{_machines.Address("m1")}";
        (await _machines.Operator(Cluster.DockerCli, $"context update {context} --docker host={first}")).OrFail();
        (await _machines.Lab("kill", "m3")).OrFail();
        await Eventually.SeeAsync("a leader", 30, () => _machines.Operator(Cluster.DockerCli, "node ls"), nodes => nodes.ExitCode == 0);
        var missed = await _machines.Skep("access revoke fred");
        Assert.Equal(1, missed.ExitCode);
        Assert.Contains($"may still accept that user: root@{_machines.Address("m3")}.", missed.Err);
        (await _machines.Lab("start", "m3")).OrFail();
        await Eventually.SeeAsync("the doctor's finding", 60, () => _machines.Skep("doctor"), found => found.Out.Contains("list of TLS users is outdated"));
        await SkepAsync("access revoke fred");
        await AssertUsersAsync();

        await SkepAsync($"upgrade managers --yes --packages {Hosts.Repository}/artifacts/packages");
        await AssertUsersAsync();
        (await AsAsync("alice", "m2", SkepTool.Program, "access revoke carol")).OrFail();

        async Task AssertUsersAsync()
        {
            foreach (var manager in s_managers)
            {
                (await AsAsync("alice", manager, Cluster.DockerCli, "service ls")).OrFail();
                foreach (var revoked in (string[])["fred", "bob"])
                    Assert.NotEqual(0, (await AsAsync(revoked, manager, Cluster.DockerCli, "service ls")).ExitCode);
                (await _machines.Operator("env",
                    $"DOCKER_CONFIG=carol.docker DOCKER_HOST=tcp://{_machines.Address(manager)}:2376 DOCKER_TLS_VERIFY=1 {Cluster.DockerCli} service ls")).OrFail();
            }
        }
    }

    private async Task UpAsync(string skep, string options)
    {
        Machines.SkipUnlessPossible();
        _machines = await Machines.Up(3, hasEngines: true);
        (await _machines.Operator(skep, $"up --accept-new-hosts {options} root@{_machines.Address("m[1:3]")}", 400)).OrFail();
    }

    private async Task UpWithAdminsAsync()
    {
        await UpAsync(SkepTool.Program, "");
        await SkepAsync("access grant alice --role admin --pem alice");
        Assert.Contains("is an admin", (await SkepAsync("access grant fred --pem fred")).Err);
    }

    /// <summary>Alice grants a role with nothing but her certificate, and the cluster's owner changes it.</summary>
    private async Task GrantGinaAsync()
    {
        var granted = await AsAsync("alice", "m2", SkepTool.Program, "access grant gina --role viewer --pem ../gina");
        Assert.Contains("gina is viewer", granted.OrFail().Out);
        Assert.Contains("gina is log-viewer", (await SkepAsync("access grant gina --role log-viewer --pem gina")).Out);
    }

    private async Task<IEnumerable<string>> UsersAsync(string manager) =>
        (await AsAsync("alice", manager, SkepTool.Program, "access ls")).OrFail().Lines.Select(line => line.Split(' ')[0]);

    private async Task<CommandResult> SkepAsync(string line) => (await _machines.Skep(line, 400)).OrFail();

    /// <summary>In the folder of the user's certificate, which is that user's home.</summary>
    private Task<CommandResult> AsAsync(string user, string manager, string program, string line) => _machines.Operator("env",
        $"-C {user} HOME={_machines.Home}/{user} DOCKER_HOST=tcp://{_machines.Address(manager)}:2376 DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=. {program} {line}");

    private Task<string[]> DaemonsAsync() =>
        Task.WhenAll(s_managers.Select(async manager => (await _machines.Lab("exec", manager, "pidof", "skepd", "dockerd")).OrFail().Out));
}
