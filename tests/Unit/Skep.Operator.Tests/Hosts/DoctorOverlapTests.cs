using Skep.Client;
using Skep.Docker;
using Skep.Hosts;
using Skep.Hosts.Doctor;
using Xunit;
using static Skep.UnitTests.Images.RegistryCluster;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Hosts;

/// <summary>Overlay networks whose subnet the hosts use too.</summary>
public sealed class DoctorOverlapTests
{
    private readonly Types.NetworkResource _ingress = Network("ingress", "10.0.0.0/24");
    private readonly Types.NetworkResource _back = Network("back", "10.0.1.0/24");
    private readonly Types.Service _web = Service(1, "web");
    private readonly List<Types.Task> _tasks = [];

    public DoctorOverlapTests()
    {
        _ingress.Ingress = true;
        (_back.Attachable, _back.Labels) = (true, new() { ["note"] = "it's ours" });
        _back.Options = new() { ["encrypted"] = "", ["com.docker.network.driver.overlay.vxlanid_list"] = "4097" };
        _web.Spec.TaskTemplate.Networks = [new() { Target = _back.Id, Aliases = ["www"] }];
        _web.Endpoint.Ports =
        [
            new() { Protocol = "tcp", PublishedPort = 8080, TargetPort = 80, PublishMode = "ingress" },
            new() { Protocol = "tcp", PublishedPort = 22, TargetPort = 22, PublishMode = "host" },
        ];
    }

    [Fact]
    public void Networks_away_from_the_hosts_are_fine() => Assert.Empty(Find("10.50.0.1", "10.50.0.0/24 0.0.0.0/1 172.17.0.0/16"));

    [Theory]
    [InlineData("172.16.0.0/12 172.17.0.0/16", null)]
    [InlineData("10.0.0.0/8 172.18.0.0/17", "172.18.0.0/17")]
    public void Only_a_route_within_the_subnet_of_docker_gwbridge_takes_its_traffic(string routes, string? overlap) =>
        Assert.Equal(overlap, HostSigns.Parse(new($"bridge=172.18.0.0/16\nelsewhere={routes}\n"), default, default).BridgeOverlap);

    [Fact]
    public void An_ingress_network_with_a_node_in_it_is_a_problem()
    {
        var finding = Assert.Single(Find("10.0.0.1"));
        Assert.Equal((Severity.Problem, "ingress"), (finding.Severity, finding.Where));
        Assert.StartsWith("its subnet 10.0.0.0/24 contains the address of h1 (10.0.0.1).", finding.Problem);
        Assert.Contains("update --force --publish-rm target=80,protocol=tcp web &&", finding.Remedy);
        Assert.Contains("docker network create -d overlay --ingress --subnet 10.128.0.0/24 ingress;", finding.Remedy);
        Assert.EndsWith("update -d --publish-add published=8080,target=80,protocol=tcp web", finding.Remedy);
    }

    [Fact]
    public void A_route_is_named_and_each_network_gets_its_own_subnet_and_keeps_its_settings()
    {
        var findings = Find("10.0.9.1", "10.0.0.0/16");
        Assert.Equal([Severity.Advice, Severity.Advice], findings.Select(finding => finding.Severity));
        Assert.Contains("overlaps the route to 10.0.0.0/16 on h1", findings[1].Problem);
        Assert.Contains(@"--attachable --subnet 10.128.1.0/24 --opt encrypted= --label 'note=it'\''s ours' back;", findings[1].Remedy);
        Assert.EndsWith("--network-add name=back,alias=www web", findings[1].Remedy);
    }

    [Fact]
    public void A_service_with_data_is_tied_to_its_node_before_it_restarts()
    {
        _web.Spec.TaskTemplate.ContainerSpec!.Mounts = [new() { Type = "volume", Source = "rows" }];
        _tasks.Add(new() { ServiceID = "web", NodeID = "h1", Status = new() { State = TaskState.Running } });
        Assert.Contains("update --force --constraint-add node.id==h1 --publish-rm", Assert.Single(Find("10.0.0.1")).Remedy);
        _tasks.Add(new() { ServiceID = "web", NodeID = "h2", Status = new() { State = TaskState.Running } });
        Assert.StartsWith("first constrain web to the nodes that have the data.", Assert.Single(Find("10.0.0.1")).Remedy);
    }

    private static Types.NetworkResource Network(string name, string subnet) =>
        new() { Id = $"{name}-id", Name = name, Driver = "overlay", Scope = "swarm", IPAM = new() { Config = [new() { Subnet = subnet }] } };

    private List<Finding> Find(string address, string routes = "") =>
    [
        .. OverlapChecks.Find(new()
        {
            Now = default,
            Cluster = ClusterFacts.From([Node("h1", address: address)], [_web], _tasks, [_ingress, _back], null),
            Hosts = [new(new(SshTarget.Parse("h1"), HostRole.Manager),
                HostFacts.Parse(new($"hostname=h1\naddresses={address}\nroutes={routes}")), new())],
        }),
    ];
}
