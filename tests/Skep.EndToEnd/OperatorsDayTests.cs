using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>An ordinary day, with what goes wrong on one: nothing is drained, demoted, removed or restarted that nobody asked for.</summary>
[Trait("Category", "slow")]
[Long(Part.Operations)]
public sealed class OperatorsDayTests
{
    private const string DockerMounts = "--mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock --mount type=bind,src=/usr/bin/docker,dst=/usr/bin/docker,ro --mount type=bind,src=/lib,dst=/lib,ro --mount type=bind,src=/lib64,dst=/lib64,ro";

    private const string Page = "box:1 httpd -f -p 80 -h /";

    [Fact]
    public async Task A_cluster_lives_through_typos_wrong_versions_and_a_manager_that_is_off()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(3, hasEngines: true);

        // The third address is mistyped.
        Assert.NotEqual(0, (await machines.Skep($"up --accept-new-hosts root@{machines.Address("m[1:2]")} root@{machines.Address("m99")}")).ExitCode);
        (await machines.Skep($"up --accept-new-hosts root@{machines.Address("m[1:3]")}", 400)).OrFail();
        await ThreeManagersWork(machines);
        (await machines.Lab("image", "m1", "m2", "m3")).OrFail();
        await machines.Docker($"{Cluster.Create} --name page --constraint node.role==manager --constraint node.hostname==m2 --publish mode=host,published=8080,target=80 --detach=false {Page}");
        await machines.Docker($"{Cluster.Create} --name tool --constraint node.hostname==m3 {DockerMounts} --detach=false box:1 sh -c 'while :; do docker node ls -q | wc -l; sleep 1; done'");
        await using (var reader = new PageReader($"http://{machines.Address("m2")}:8080/bin/"))
        {
            // No package source has this engine.
            Assert.NotEqual(0, (await machines.Skep("upgrade engines --to 27 --yes")).ExitCode);
            await ThreeManagersWork(machines);

            // A file that lost its roles.
            var text = await File.ReadAllTextAsync(machines.File);
            await File.WriteAllTextAsync(machines.File, text.Replace("    role: manager\n", "", StringComparison.Ordinal));
            Assert.NotEqual(0, (await machines.Skep("apply")).ExitCode);
            await File.WriteAllTextAsync(machines.File, text);
            await ThreeManagersWork(machines);

            // A backup does not come back where no engine would look for a manager.
            (await machines.Skep("backup day.skep")).OrFail();
            var elsewhere = await machines.Skep($"restore day.skep --data-dir {machines.Home}/restored");
            Assert.NotEqual(0, elsewhere.ExitCode);
            Assert.Contains("--advertise-addr", elsewhere.Err, StringComparison.Ordinal);

            (await machines.Lab("kill", "m1")).OrFail();
            // It finds another manager, and leads docker there too.
            (await machines.Skep("status", 60)).OrFail();
            Assert.Equal(3, (await machines.Docker("node ls -q")).Lines.Length);
            var ill = await machines.Skep("doctor", 60);
            Assert.Contains("m1", ill.Out, StringComparison.Ordinal);
            Assert.DoesNotContain("force-new-cluster", ill.Out + ill.Err, StringComparison.Ordinal);
            (await machines.Lab("start", "m1")).OrFail();
            await ThreeManagersWork(machines);
            await reader.DisposeAsync();
            Assert.Equal(0, reader.Failed);
        }
        Assert.Equal("3", (await machines.Docker("service logs --raw --tail 1 tool")).Out.Trim());
        var well = await machines.Skep("doctor", 60);
        Assert.DoesNotContain("docker swarm", well.Out + well.Err, StringComparison.Ordinal);
        Assert.DoesNotContain("docker node", well.Out + well.Err, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stock_swarm_with_services_on_its_managers_is_taken_over_and_given_back_while_people_read()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(3, hasEngines: true);
        await On("m1", $"swarm init --advertise-addr {machines.Address("m1")}");
        foreach (var machine in new[] { "m2", "m3" })
            await On(machine, $"swarm join --token {(await On("m1", "swarm join-token -q manager")).Out.Trim()} {machines.Address("m1")}:2377");
        (await machines.Lab("image", "m1", "m2", "m3")).OrFail();
        await On("m1", $"{Cluster.Create} --name page --mode global --constraint node.role==manager --publish mode=host,published=8080,target=80 --detach=false {Page}");
        await On("m1", $"{Cluster.Create} --name db --constraint node.role==manager --constraint node.hostname==m3 --detach=false box:1 sleep 1d");
        var before = await RunningOnAll();
        Assert.Equal(4, before.Length);

        var readers = new[] { "m1", "m2", "m3" }.Select(machine => new PageReader($"http://{machines.Address(machine)}:8080/bin/")).ToList();
        Console.WriteLine((await machines.Skep($"adopt --accept-new-hosts --all root@{machines.Address("m[1:3]")}", 400)).OrFail().Out);
        await SameAsBefore();
        // A network of the new manager's works on engines that were managers.
        await On("m1", "network create -d overlay later");
        await On("m1", $"{Cluster.Create} --name later --mode global --network later --detach=false box:1 sleep 1d");
        await On("m1", "service rm later");
        Console.WriteLine((await machines.Skep($"return-to-stock --all root@{machines.Address("m[1:3]")}", 400)).OrFail().Out);
        await SameAsBefore();
        foreach (var reader in readers)
            await reader.DisposeAsync();
        Console.WriteLine($"    measured: {readers.Sum(reader => reader.Reads)} reads, {readers.Sum(reader => reader.Failed)} failed");
        Assert.Equal(0, readers.Sum(reader => reader.Failed));

        async Task SameAsBefore()
        {
            await Eventually.SeeAsync("three active managers", 60, async () => (await machines.Lab("exec", "m2", "docker", "node", "ls", "--format", "{{.Status}} {{.Availability}} {{.ManagerStatus}}")).Lines.Order(StringComparer.Ordinal),
                seen => seen.SequenceEqual(["Ready Active Leader", "Ready Active Reachable", "Ready Active Reachable"]));
            await Eventually.SeeAsync("the containers of before", 30, RunningOnAll, seen => seen.SequenceEqual(before));
        }

        async Task<string[]> RunningOnAll() =>
            [.. (await Task.WhenAll(new[] { "m1", "m2", "m3" }.Select(machine => On(machine, "ps -q --no-trunc")))).SelectMany(found => found.Lines).Order(StringComparer.Ordinal)];

        async Task<CommandResult> On(string machine, string line) => (await machines.Lab(["exec", machine, "docker", .. Command.Words(line)])).OrFail();
    }

    private static async Task ThreeManagersWork(Machines machines) =>
        await Eventually.SeeAsync("three active managers", 90, async () => (await machines.Operator(Cluster.DockerCli, "node ls --format '{{.Status}} {{.Availability}} {{.ManagerStatus}}'")).Lines.Order(StringComparer.Ordinal),
            seen => seen.SequenceEqual(["Ready Active Leader", "Ready Active Reachable", "Ready Active Reachable"]));
}
