using Skep.Client;
using Skep.Machines;
using Xunit;

namespace Skep.UnitTests.Machines;

public sealed class OtherDriversTests : IDisposable
{
    /// <summary>The provider of these tests: a file for each machine.</summary>
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-machines-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Commands_make_list_switch_and_destroy_machines()
    {
        using var driver = OpenCommands(Commands());
        Assert.Empty(await driver.CreateAsync(new MachineOrder(["a", "b"], "t") { Size = "big" }, default));
        Assert.Empty(await driver.CreateAsync(new MachineOrder(["b", "c"], "t"), default));
        var machines = await driver.ListAsync("t", default);
        Assert.Equal(["a active big", "b active big", "c active small"], machines.Select(machine => $"{machine.Id} {machine.State} {machine.Size}".ToLowerInvariant()));
        Assert.Empty(await driver.ListAsync("other", default));
        await driver.PowerAsync(machines[0], on: false, default);
        // The second time the command fails, and the machine is off.
        await driver.PowerAsync(machines[0], on: false, default);
        await driver.DestroyAsync(machines[1], default);
        Assert.Equal([("a", MachineState.Off), ("c", MachineState.Active)], (await driver.ListAsync("t", default)).Select(machine => (machine.Name, machine.State)));
    }

    [Fact]
    public async Task Values_are_no_commands()
    {
        const string Name = "$(touch x)`touch x`;touch x";
        using var driver = OpenCommands(Commands().With("create", $"printf %s \"$SKEP_NAME\" >{_folder}/name; exit 1"));
        await Assert.ThrowsAsync<CommandException>(() => driver.CreateAsync(new MachineOrder([Name], "t"), default));
        Assert.Equal(Name, await File.ReadAllTextAsync($"{_folder}/name"));
        Assert.False(File.Exists("x"));
    }

    [Fact]
    public async Task A_command_that_fails_is_repeated_and_then_named()
    {
        using var driver = OpenCommands(Commands().With("create", $"[ $SKEP_NAME = a ] && touch {_folder}/a.t.big.active && exit; echo tries >>{_folder}/log; echo 'no more b' >&2; exit 3"));
        var refused = await driver.CreateAsync(new MachineOrder(["a", "b"], "t"), default);
        Assert.EndsWith("no more b", Assert.Single(refused).Value, StringComparison.Ordinal);
        Assert.Equal(3, (await File.ReadAllLinesAsync($"{_folder}/log")).Length);
    }

    [Fact]
    public async Task A_list_that_is_none_is_explained()
    {
        using var driver = OpenCommands(Commands().With("list", "echo '[{\"name\": \"a\"}]'"));
        Assert.Contains("must print [{\"id\"", (await Assert.ThrowsAsync<CommandException>(() => driver.ListAsync(null, default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Hosts_of_ones_own_are_used_and_never_destroyed()
    {
        using var driver = Open("ssh", MachineTemplate.Empty.With("hosts", "db, node[1:3]").With("ssh_user", "admin"));
        var machines = await driver.ListAsync("t", default);
        Assert.Equal(["db", "node1", "node2", "node3"], machines.Select(machine => machine.Name));
        Assert.Equal(["node4"], (await driver.CreateAsync(new MachineOrder(["node3", "node4"], "t"), default)).Keys);
        Assert.Contains("cannot destroy db", (await Assert.ThrowsAsync<CommandException>(() => driver.DestroyAsync(machines[0], default))).Message, StringComparison.Ordinal);
        Assert.Contains("ssh admin@db poweroff", (await Assert.ThrowsAsync<CommandException>(() => driver.PowerAsync(machines[0], on: false, default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_local_driver_says_what_it_needs() =>
        Assert.Contains("lab/machines", Assert.Throws<CommandException>(() => Open("local", MachineTemplate.Empty.With("clone", _folder.FullName))).Message, StringComparison.Ordinal);

    private static IMachineDriver Open(string driver, MachineTemplate template) => MachineDrivers.Open(driver, template, _ => null);

    private static CommandDriver OpenCommands(MachineTemplate template) => new(new DriverSettings("command", CommandDriver.Settings, template, _ => null), TimeSpan.FromMilliseconds(10));

    /// <summary>A machine's file is called NAME.TAG.SIZE.STATE.</summary>
    private MachineTemplate Commands() => MachineTemplate.Empty
        .With("size", "small")
        .With("create", $"touch {_folder}/$SKEP_NAME.$SKEP_TAG.$SKEP_SIZE.running")
        .With("list", $$"""cd {{_folder}}; ls | awk -F. -v tag="$SKEP_TAG" 'BEGIN {printf "["} NF == 4 && (tag == "" || $2 == tag) {printf "%s{\"id\": \"%s\", \"name\": \"%s\", \"size\": \"%s\", \"state\": \"%s\"}", c, $1, $1, $3, $4; c = ","} END {print "]"}'""")
        .With("delete", $"rm {_folder}/$SKEP_ID.*")
        .With("power-off", $"cd {_folder}; mv $SKEP_ID.*.running $(ls $SKEP_ID.* | sed s/running/stopped/)");
}
