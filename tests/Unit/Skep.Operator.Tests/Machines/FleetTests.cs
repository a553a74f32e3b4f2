using Skep.Cli.Machines;
using Skep.Client;
using Skep.Hosts;
using Skep.Machines;
using Skep.Operations.Provisioning;
using Xunit;

namespace Skep.UnitTests.Machines;

/// <summary>What belt's verbs ask of the chosen cluster: its machines, its managers, and how many of them may stop.</summary>
public sealed class FleetTests : IDisposable
{
    private static readonly CancellationToken End = TestContext.Current.CancellationToken;

    private readonly string _folder = Directory.CreateTempSubdirectory("skep-fleet").FullName;
    private readonly Provider _provider = new();
    private readonly Fleet _fleet;

    public FleetTests()
    {
        var home = new ClusterHome(_folder);
        home.Save("a1", "digitalocean", MachineTemplate.Empty);
        _fleet = new Fleet(home.FileOf("a1"), "a1", _provider);
    }

    public void Dispose()
    {
        _fleet.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Machines_are_found_by_name_those_of_the_cluster_first()
    {
        var tag = _fleet.Spec().MachineTag!;
        Assert.Equal(tag, _fleet.Spec().MachineTag);
        _provider.Machines = [Up("mg0", 1, "other"), Up("mg0", 2, tag), Up("mg1", 3)];
        Assert.Equal(["2", "3"], (await _fleet.FindAsync(["mg[0:1]"], End)).Select(machine => machine.Id));
        Assert.Equal(["2"], (await _fleet.OwnAsync(End)).Select(machine => machine.Id));
        var error = await Assert.ThrowsAsync<NoMachineException>(() => _fleet.FindAsync(["mg[0:20]"], End));
        Assert.StartsWith("there are no machines mg2, mg3, ", error.Message, StringComparison.Ordinal);
        Assert.Contains("and 9 more", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Managers_are_asked_whether_the_file_names_them_or_has_a_group_of_them_unless_they_are_off()
    {
        Machine[] machines = [Up("mg0", 1), Up("mg1", 2) with { State = MachineState.Off }, Up("a1-manager1", 3), Up("a1-manager2", 4) with { State = MachineState.Off }, Up("a1-worker1", 5)];
        var spec = ClusterFile.Parse("""
            name: a1
            managers: {driver: digitalocean, count: 2}
            workers: {driver: digitalocean, count: 1}
            hosts:
              - {ssh: "root@10.0.0.1", role: manager}
              - {ssh: "root@10.0.0.2", role: manager}
              - {ssh: "root@10.0.0.9", role: manager}
            """, "cluster.yaml", _ => null);
        Assert.Equal(["root@10.0.0.1", "root@10.0.0.9", "root@10.0.0.3"], _fleet.Managers(spec, machines).Select(target => target.ToString()));
    }

    [Theory]
    [InlineData(3, 3, 1, false, null)]
    [InlineData(3, 3, 2, false, "only 1 of 3")]
    [InlineData(3, 3, 3, true, null)]
    [InlineData(3, 2, 1, true, "only 1 of 3")]
    [InlineData(5, 5, 2, false, null)]
    [InlineData(4, 4, 2, false, "only 2 of 4")]
    [InlineData(2, 2, 1, false, "only 1 of 2")]
    [InlineData(1, 1, 1, false, null)]
    [InlineData(3, 2, 0, false, null)]
    public void Managers_stop_only_if_the_others_are_a_majority(int managers, int reachable, int stopped, bool oneByOne, string? danger)
    {
        var nodes = Enumerable.Range(1, managers).Select(number => Node(number, HostRole.Manager) with { Reachability = number <= reachable ? "reachable" : "unreachable" }).Append(Node(99, HostRole.Worker)).ToList();
        var said = Quorum.Danger(nodes, nodes.Take(stopped).Append(nodes[^1]).Select(node => node.Host!).ToHashSet(), oneByOne);
        Assert.Equal(danger is null, said is null);
        Assert.StartsWith(danger ?? "", said ?? "", StringComparison.Ordinal);
        Assert.Equal(managers == reachable, Quorum.AreWhole(nodes));
    }

    [Fact]
    public async Task Who_waits_for_machines_sees_each_change_once()
    {
        var tag = _fleet.Spec().MachineTag!;
        Machine[] made = [.. Enumerable.Range(0, 3).Select(number => Up($"mg{number}", number, tag) with { State = MachineState.New })];
        Machine[] up = [.. made.Select(machine => machine with { State = MachineState.Active })];
        _provider.Next = new Queue<IReadOnlyList<Machine>>([made, made, [up[0], made[1], made[2]], up]);
        Assert.Equal((true, """
            STATUS   MACHINES   NAMES
            new      3          mg0, mg1, mg2
            STATUS   MACHINES   NAMES
            active   1          mg0
            new      2          mg1, mg2
            STATUS   MACHINES   NAMES
            active   3          mg0, mg1, mg2

            """), await Show("active=3"));
    }

    [Fact]
    public async Task Waiting_ends_with_what_was_reached()
    {
        _provider.Machines = [Up("mg0", 1, _fleet.Spec().MachineTag!)];
        var error = await Assert.ThrowsAsync<CommandException>(() => Show("active=2", TimeSpan.Zero));
        Assert.StartsWith("timed out after 0 s: 1 of 2 machines are active", error.Message, StringComparison.Ordinal);
        foreach (var wrong in new[] { "3", "active=many", "ready=3", "active=3=3" })
            Assert.Contains("active=3", (await Assert.ThrowsAsync<CommandException>(() => Show(wrong))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_machines_are_all_there_is_to_show_until_there_is_a_cluster()
    {
        var (isAll, text) = await Show(wait: null);
        Assert.True(isAll);
        Assert.Contains("skep machine create", text, StringComparison.Ordinal);
        File.WriteAllText(_fleet.File, ClusterFile.Set(File.ReadAllText(_fleet.File), "cluster", "abc"));
        Assert.False((await Show(wait: null)).IsAll);
    }

    private async Task<(bool IsAll, string Text)> Show(string? wait, TimeSpan? limit = null)
    {
        using var output = new StringWriter();
        return (await MachineStatus.ShowAsync(_fleet, wait, limit ?? TimeSpan.FromMinutes(1), json: false, output, End, pause: TimeSpan.Zero), output.ToString());
    }

    private static Machine Up(string name, int id, params string[] tags) => new($"{id}", name, MachineState.Active, $"10.0.0.{id}") { Tags = tags };

    private static NodeFacts Node(int number, HostRole role) =>
        new($"{number}", $"m{number}", role, "active", IsReady: true, role == HostRole.Manager ? "reachable" : null, IsLeader: number == 1, new Dictionary<string, string> { [NodeFacts.HostLabel] = $"root@10.0.0.{number}" });

    /// <summary>Shows the machines that a test wants.</summary>
    private sealed class Provider : IMachineDriver
    {
        public IReadOnlyList<Machine> Machines { get; set; } = [];

        /// <summary>What the next lists show, one after the other.</summary>
        public Queue<IReadOnlyList<Machine>> Next { get; set; } = new();

        public (string User, int? Port) Login => ("root", null);

        public string? Identity => null;

        public Task<IReadOnlyList<Machine>> ListAsync(string? tag, CancellationToken cancellation)
        {
            Machines = Next.TryDequeue(out var next) ? next : Machines;
            return Task.FromResult<IReadOnlyList<Machine>>([.. Machines.Where(machine => tag is null || machine.Tags.Contains(tag))]);
        }

        public Task<IReadOnlyDictionary<string, string>> CreateAsync(MachineOrder order, CancellationToken cancellation) => throw new NotSupportedException();

        public Task DestroyAsync(Machine machine, CancellationToken cancellation) => throw new NotSupportedException();

        public Task PowerAsync(Machine machine, bool on, CancellationToken cancellation) => throw new NotSupportedException();

        public Task ResizeAsync(Machine machine, string size, CancellationToken cancellation) => throw new NotSupportedException();

        public Task<string?> PriceAsync(string size, CancellationToken cancellation) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
