using Skep.Client;
using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class ClusterFileTests
{
    private const string Example = """
        # ours
        name: prod
        cluster: abc
        skep: 0.1.0
        settings: {log-level: debug}
        hosts:
          - ssh: root@m1          # the first
            role: manager
            address: 10.0.0.1
          - ssh: admin@node[1:2]
            site: ams
            labels: {disk: "${DISK:-ssd}"}
            availability: pause
          - node9
        # the end
        """;

    [Fact]
    public void Hosts_have_what_the_file_says()
    {
        var spec = Parse(Example);
        Assert.Equal(("prod", "abc", "0.1.0", false), (spec.Name, spec.ClusterId, spec.SkepVersion, spec.HasStockManagers));
        Assert.Equal("debug", spec.Settings!["log-level"]);
        Assert.Equal("root@m1 admin@node1 admin@node2 node9", string.Join(' ', spec.Hosts.Select(host => host.Target)));
        Assert.Equal((HostRole.Manager, "10.0.0.1"), (spec.Hosts[0].Role, spec.Hosts[0].Address));
        Assert.Equal(("pause", "ams", "ssd"), (spec.Hosts[2].Availability, spec.Hosts[2].Labels["site"], spec.Hosts[2].Labels["disk"]));
    }

    [Fact]
    public void Added_hosts_stand_behind_the_others_and_comments_stay()
    {
        var text = ClusterFile.Add(Example, [new HostSpec(SshTarget.Parse("root@m2"), HostRole.Manager), new HostSpec(SshTarget.Parse("node10"), HostRole.Worker)]);
        Assert.Contains("# the first", text);
        Assert.EndsWith("# the end\n", text);
        Assert.Equal("root@m1 admin@node1 admin@node2 node9 root@m2 node10", string.Join(' ', Parse(text).Hosts.Select(host => host.Target)));
        Assert.Equal(HostRole.Manager, Parse(text).Hosts[4].Role);
    }

    [Theory]
    [InlineData("name: x1\n")]
    [InlineData("name: x1\nhosts:\n")]
    [InlineData("hosts:\n\nname: x1\n")]
    public void Hosts_can_be_added_where_there_are_none(string text) =>
        Assert.Equal("root@m2", Assert.Single(Parse(ClusterFile.Add(text, [new HostSpec(SshTarget.Parse("root@m2"), HostRole.Worker)])).Hosts).Target.ToString());

    [Fact]
    public void What_is_written_can_be_read_and_takes_the_id_of_its_cluster()
    {
        var spec = new ClusterSpec { Name = "swarm", HasStockManagers = true, Hosts = [new HostSpec(SshTarget.Parse("root@[2001:db8::7]:22"), HostRole.Manager)] };
        var text = ClusterFile.Set(ClusterFile.Set(ClusterFile.Write(spec), "cluster", "one"), "cluster", "two");
        var read = Parse(text);
        Assert.Equal(("swarm", "two", true), (read.Name, read.ClusterId, read.HasStockManagers));
        Assert.Equal(spec.Hosts[0].Target, read.Hosts[0].Target);
    }

    [Fact]
    public void Groups_of_machines_have_a_driver_a_count_and_its_settings()
    {
        var spec = Parse("""
            name: prod
            tls: all
            machines: skep-prod-1
            managers: {driver: digitalocean, size: s-2vcpu-4gb, count: 3, availability: drain}
            workers:
              - {driver: digitalocean, size: s-1vcpu-1gb, region: "${REGION:-sgp1}", count: 500, site: east}
              - {driver: local, name: db, count: 2, labels: {disk: ssd}}
            """);
        Assert.Equal([("prod-manager", HostRole.Manager, 3), ("prod-worker", HostRole.Worker, 500), ("db", HostRole.Worker, 2)], spec.Groups.Select(group => (group.Name, group.Role, group.Count)));
        Assert.Equal((TlsPlaces.All, "skep-prod-1", 505), (spec.Tls, spec.MachineTag, spec.Size));
        Assert.Equal(("sgp1", "east"), (spec.Groups[1].Settings.Settings["region"], spec.Groups[1].Labels["site"]));
        Assert.Equal(["db1", "db2"], spec.Groups[2].MissingBeside([]));
        Assert.Equal((true, false), (spec.Groups[2].Has("db3"), spec.Groups[2].Has("dbs1")));
        Assert.Equal(["db3"], spec.Groups[2].SurplusOf(["db1", "db2", "db3"], _ => 0));
    }

    [Fact]
    public void Hosts_are_taken_out_with_all_their_lines()
    {
        var text = ClusterFile.Remove(Example, new HashSet<SshTarget> { SshTarget.Parse("root@m1"), SshTarget.Parse("node9") });
        Assert.Equal("admin@node1 admin@node2", string.Join(' ', Parse(text).Hosts.Select(host => host.Target)));
        Assert.Contains("# the end", text);
        Assert.Contains("admin@node[1:2]", Assert.Throws<CommandException>(() => ClusterFile.Remove(Example, new HashSet<SshTarget> { SshTarget.Parse("admin@node1") })).Message);
    }

    [Theory]
    [InlineData("name: x1\nhosts: []   # none yet\n", "root@m2")]
    [InlineData("name: x1\nhosts: [root@m1, {ssh: w1, labels: {a: b}}]   # few\n", "root@m1 w1 root@m2")]
    [InlineData("name: x1\nhosts: [\n  root@m1,\n  w1,\n]\nengine: '26'\n", "root@m1 w1 root@m2")]
    public void A_list_in_brackets_takes_hosts_and_loses_them(string text, string expected)
    {
        var host = new HostSpec(SshTarget.Parse("root@m2"), HostRole.Manager);
        var more = ClusterFile.Add(text, [host]);
        Assert.Equal(expected, string.Join(' ', Parse(more).Hosts.Select(host => host.Target)));
        Assert.Equal(HostRole.Manager, Parse(more).Hosts[^1].Role);
        Assert.Equal(Parse(text).Hosts.Select(host => host.Target), Parse(ClusterFile.Remove(more, new HashSet<SshTarget> { host.Target })).Hosts.Select(host => host.Target));
        Assert.Equal(text.Contains('#', StringComparison.Ordinal), more.Contains('#', StringComparison.Ordinal));
    }

    [Fact]
    public void A_value_at_the_top_can_be_changed_and_removed()
    {
        Assert.Equal("name: a\nengine: \"27\"   # tested\n", ClusterFile.Set("name: a\nengine: '26.1'   # tested\n", "engine", "\"27\""));
        Assert.Equal("name: a\ncluster: b\n", ClusterFile.Set("name: a\ncluster:\n", "cluster", "b"));
        Assert.Equal("name: a\ntls: all\nhosts: []", ClusterFile.Set("name: a\nhosts: []", "tls", "all"));
        Assert.Equal("name: a\nhosts: []", ClusterFile.Unset("name: a\ntls: all\nhosts: []", "tls"));
    }

    [Fact]
    public void A_machine_belongs_to_the_group_with_the_longest_name()
    {
        var groups = ClusterFile.Parse("workers: [{driver: local, name: web, count: 3}, {driver: local, name: web2, count: 1}]", "cluster.yaml", _ => null).Groups;
        string[] machines = ["web1", "web2", "web3", "web21"];
        Assert.Equal([["web1", "web2", "web3"], ["web21"]], groups.Select(group => machines.Where(group.Has).ToArray()));
        Assert.Empty(groups[0].SurplusOf(machines, _ => 0));
    }

    [Theory]
    [InlineData("workers: [{driver: local, name: w, count: 21}, {driver: local, name: w2, count: 1}]", "cluster.yaml: the machine groups 'w' and 'w2' would both")]
    [InlineData("workers: {count: 3}", "cluster.yaml:1: a machine group needs a driver")]
    [InlineData("workers: {driver: local}", "cluster.yaml:1: a machine group needs a count")]
    [InlineData("workers: {driver: local, count: 20001}", "cluster.yaml:1: a machine group needs a count")]
    [InlineData("workers: [{driver: local, count: 1}, {driver: local, count: 1}]", "cluster.yaml: two machine groups are named 'swarm-worker'")]
    [InlineData("tls: yes", "cluster.yaml:1: tls must be one of none, managers, all, not 'yes'")]
    [InlineData("stock: maybe", "cluster.yaml:1: stock must be true or false")]
    [InlineData("hosts:\n  - ssh: a\n    rolle: manager", "cluster.yaml:3: unknown key 'rolle' in a host")]
    [InlineData("hosts:\n  - ssh: a\n    role: boss", "cluster.yaml:3: role must be one of manager, worker, not 'boss'")]
    [InlineData("hosts:\n  - role: manager", "cluster.yaml:2: a host needs the key 'ssh'")]
    [InlineData("hosts:\n  - a\n  - a", "cluster.yaml:2: the host a is listed twice")]
    [InlineData("name: ${NOPE}", "cluster.yaml:1: the environment variable NOPE is not set")]
    [InlineData("name: [a", "cluster.yaml:")]
    [InlineData("name: 'a b'", "cluster.yaml:1: the name 'a b'")]
    [InlineData("name: x", "cluster.yaml:1: the name 'x' is too short")]
    [InlineData("- a", "cluster.yaml:1: the file must be a mapping of keys and values")]
    [InlineData("name: xy\nhosts:\n  - ssh: a\n\trole: manager", "cluster.yaml:4: this line is indented with a tab")]
    [InlineData("name: xy\nhosts:\n\t- ssh: a\n", "cluster.yaml:3: this line is indented with a tab")]
    [InlineData("hosts:\n  - ssh: ${NOPE}", "cluster.yaml:2: the environment variable NOPE is not set")]
    [InlineData("version: 2\nnews: true", "cluster.yaml:1: this file has format version 2, but this skep supports only 1: upgrade skep")]
    [InlineData("version: 0.1.0", "cluster.yaml:1: version must be the file format version")]
    public void A_mistake_is_named_with_its_line(string text, string message) =>
        Assert.StartsWith(message, Assert.Throws<CommandException>(() => Parse(text)).Message, StringComparison.Ordinal);

    private static ClusterSpec Parse(string text) => ClusterFile.Parse(text, "cluster.yaml", _ => null);
}
