using Skep.Hosts.Faults;
using Skep.Sample;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>shop_web has the containers w1 on h1 and w3 on h3, and shop_db has d2 on h2.</summary>
public sealed partial class HostEvidenceTests
{
    [Theory]
    [InlineData("works", "works", "", "shop_web on h1, h2, h3 (task)", "requests failed")]
    [InlineData("refused", "refused", "", "shop_db on h2 (dependency)", "cannot connect to shop_db:5432 (refused).")]
    [InlineData("unresolved", "unresolved", "", "shop_db on h2 (dependency)", "cannot resolve shop_db.")]
    [InlineData("works", "timeout", "", "shop_web on h3 (overlay)", "(timeout), although shop_web on h1 can.")]
    [InlineData("works", "unresolved", "", "shop_web on h3 (DNS)", "cannot resolve shop_db, although")]
    [InlineData("unresolved", "unresolved", "call=w1,shop_web,0,unresolved", "shop_web on h1, h3 (DNS)", "cannot resolve shop_db.")]
    [InlineData("works", "works", "item=w1 waiting - 10.0.1.2:5432", "shop_db on h2 (dependency)",
        "waits for an answer from shop_db.")]
    [InlineData("works", "works", "item=w1 waiting - 10.0.1.99:80", "shop_web on h1, h2, h3 (task)", "requests failed")]
    [InlineData("works", "works", "item=w1 waiting - 203.0.113.5:443", "203.0.113.5:443 (dependency)", "waits for an answer")]
    [InlineData("works", "works", "item=w1 waiting - 10.0.1.2:5432\nitem=d2 waiting - 203.0.113.5:443",
        "203.0.113.5:443 (dependency)", "shop_db on h2 waits")]
    [InlineData("timeout", "timeout", "item=d2 iptables 9 iptables -t filter -A INPUT -j DROP", "shop_db on h2 (task)",
        "-A INPUT -j DROP")]
    [InlineData("works", "timeout", $"{Input} -s 192.0.2.2 -j DROP", "h3 (overlay)", "-s 192.0.2.2 -j DROP")]
    public void The_first_call_that_fails_is_the_place(string fromH1, string fromH3, string more, string place, string text)
    {
        var problem = Assert.Single(Diagnose(FailingRequests(), name => Containers(name, fromH1, fromH3, more)));
        Assert.Equal(place, $"{problem.Place}");
        Assert.Contains(text, problem.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("w1", PathStep.Task)]
    [InlineData("d2", PathStep.Task)]
    [InlineData("w3", PathStep.Dependency)]
    public void If_only_one_node_fails_only_its_own_calls_count(string waiting, PathStep step)
    {
        var cluster = FailingRequests();
        var task = cluster.TasksOf(new() { Service = IdOf("shop_web") }).Rows.First(row => row.Node == "h3");
        Routes.RequestGroup[] groups = [new(Routes.RequestGroup.Task, task.Id, new(30, 30, 0))];
        cluster.Probes = cluster.Probes with { Requests = [new("shop_web", new(100, 30, 0), s_since) { Groups = groups }] };
        var problems = Diagnose(cluster, name => Containers(name, "works", "works", $"item={waiting} waiting - 203.0.113.5:443"));
        Assert.Equal(step, Assert.Single(problems).Place?.Step);
    }

    [Fact]
    public void A_connection_that_waited_while_all_was_well_is_not_the_place()
    {
        var cluster = FailingRequests();
        var healthy = new HealthyState(SampleCluster.Morning,
            new Item[] { new("waiting", "10.0.1.2:5432") }.ToLookup(_ => IdOf("shop_web")));
        var problems = Diagnose(cluster, name => Containers(name, "works", "works", "item=w1 waiting - 10.0.1.2:5432"), healthy);
        Assert.Equal(PathStep.Task, Assert.Single(problems).Place?.Step);
    }

    [Theory]
    [InlineData("pay.example", "pay.example (DNS)")]
    [InlineData("other.example", "shop_web on h1, h2, h3 (task)")]
    public void An_outside_name_is_the_place_only_if_it_has_resolved_before(string former, string place)
    {
        var healthy = HealthyState.Of(SampleCluster.Morning, [], [], (IdOf("shop_web"), new("name", former)));
        var problems = Diagnose(FailingRequests(),
            name => Containers(name, "works", "works", "call=w1,pay.example,0,unresolved\ncall=w3,pay.example,0,unresolved"),
                healthy);
        Assert.Equal(place, $"{Assert.Single(problems).Place}");
    }

    [Fact]
    public void A_crash_is_not_blamed_on_the_calls_of_other_services()
    {
        var cluster = Scenes.Applications()
            .Service("shop_mail", "mail:1", 1, stack: "shop", odd: [("failed", "task: non-zero exit (1)", 3)]);
        Assert.Equal(PathStep.Container, Assert.Single(Diagnose(cluster, name => Containers(name, "works", "timeout", "")))
            .Place?.Step);
    }

    [Fact]
    public void A_host_whose_link_fails_explains_what_differs_in_its_containers()
    {
        var cluster = FailingRequests();
        var link = new Routes.LinkFailure(cluster.Nodes[2].Id, cluster.Nodes[0].Id, Routes.LinkFailure.Outbound, s_since);
        cluster.Probes = cluster.Probes with { Links = [link] };
        var problem = Assert.Single(Diagnose(cluster, name =>
            Containers(name, "works", "works", $"item=w3 resolver - the resolver does not answer\n{Input} -p tcp -j DROP")));
        Assert.Equal(new(PathStep.Link, "h3"), problem.Place);
        Assert.Contains("As a result: Requests to shop_web fail", problem.Text, StringComparison.Ordinal);
    }

    private static string IdOf(string service) => Scenes.Applications().Services.Single(row => row.Name == service).Id;

    /// <param name="more">Each line goes to the host of its container, or else to h3.</param>
    private static string Containers(string host, string fromH1, string fromH3, string more)
    {
        var id = host == "h2" ? "d2" : $"w{host[1]}";
        var own = more.Split('\n').Where(line => line.Contains($"={id}", StringComparison.Ordinal)
            || (host == "h3" && line.StartsWith(Input, StringComparison.Ordinal)));
        return string.Join('\n', own.Concat(host == "h2"
            ? [$"container=d2 {IdOf("shop_db")} 10.0.1.2,", "item=d2 listener - 5432"]
            : [$"container={id} {IdOf("shop_web")} 10.0.1.{host[1]},", $"item={id} listener - 80",
                $"call={id},shop_db,5432,{(host == "h1" ? fromH1 : fromH3)}"]));
    }
}
