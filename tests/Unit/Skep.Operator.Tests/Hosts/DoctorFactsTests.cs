using System.Text;
using Skep.Docker.Types;
using Skep.Hosts;
using Skep.Hosts.Doctor;
using Xunit;
using Task = System.Threading.Tasks.Task;

namespace Skep.UnitTests.Hosts;

/// <summary>What hosts and managers say, read as the checks need it.</summary>
public sealed class DoctorFactsTests
{
    private const string Certificate = """
        -----BEGIN CERTIFICATE-----
        MIIBaTCCARCgAwIBAgIUe7uTRLlVwlXnzZwhx7QlQEmLt9YwCgYIKoZIzj0EAwIw
        EzERMA8GA1UEAxMIc3dhcm0tY2EwHhcNMjYxMjE3MTczODA2WhcNNDYxMjE3MTgz
        ODA2WjATMREwDwYDVQQDEwhzd2FybS1jYTBZMBMGByqGSM49AgEGCCqGSM49AwEH
        A0IABPgb7dQrfB8pM+E+jjfbh9FQDa12EAfvfx2UWiKtjMMb8nuMrp0A59ZGwlr3
        N6rju7upbvlh1BaJZKkDipDTYCyjQjBAMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0P
        AQH/BAQDAgEGMB0GA1UdDgQWBBTEF17Zz4pJEdE77hd3YFVJxw2JLDAKBggqhkjO
        PQQDAgNHADBEAiAlQ9Z1AJnHnF3WZu3En+h9LDlCl9HvQvG/f6EE3h4U+wIgVGEY
        zSA0ZkRjEFevvDrFUWZZ+vOlCWUo4jDXfR/GG4U=
        -----END CERTIFICATE-----
        """;

    /// <summary>Without --all or this filter, the docker command of version 29 hides images without a tag.</summary>
    [Fact]
    public async Task Untagged_images_are_counted_once_with_Docker_29s_command()
    {
        using var host = new StubHost("timeout grep sort");
        host.Stub("docker", """
            case $* in
                *dangling=true*) printf 'built <none>\npulled <none>\n' ;;
                *dangling=false*) printf 'pulled <none>\nweb 1\n' ;;
                *--all*) printf 'built <none>\nintermediate <none>\npulled <none>\nweb 1\n' ;;
                *) echo 'web 1' ;;
            esac
            """);
        var (_, _, output) = await host.RunAsync(HostScripts.Calling("count_untagged"));
        Assert.Equal(2, HostSigns.Parse(new(output), default, default).UntaggedImages);
    }

    [Theory]
    [InlineData("Engine containerd runc", true)]
    [InlineData("Engine containerd runc Skep", false)]
    [InlineData("", false)]
    public void The_components_say_who_answers_on_the_Docker_socket(string components, bool isEngine) =>
        Assert.Equal(isEngine, HostSigns.Parse(new($"socket={components}"), default, default).EngineKeepsSocket);

    [Fact]
    public void A_host_says_how_it_is_in_lines()
    {
        var began = DateTimeOffset.FromUnixTimeSeconds(1000);
        var signs = HostSigns.Parse(new($"""
            begin=1000.500000000
            advertised=10.0.0.1
            device=eth0
            mtu=1450
            thresholds=128 512 1024 
            syncs= 16000000 8000000 24000000
            busy=900.5 1801
            cores=4
            certificates= {Convert.ToBase64String(Encoding.ASCII.GetBytes(Certificate))}
            complaints=3
            packets=77
            end=1003.25
            """), began, began.AddSeconds(3.5));
        Assert.Equal(new ClockLead(TimeSpan.FromSeconds(-0.25), TimeSpan.FromSeconds(0.5)), signs.Clock);
        Assert.Equal(("10.0.0.1", "eth0", 1450, 4, 3, 77L),
            (signs.Advertised, signs.Device, signs.Mtu, signs.Cores, signs.Complaints, signs.Packets));
        Assert.Equal([128, 512, 1024], signs.Thresholds);
        Assert.Equal((TimeSpan.FromMilliseconds(1), 0.5), (signs.Sync, signs.Busy));
        Assert.Equal(2046, Assert.Single(signs.Certificates).End.Year);
        Assert.False(signs.WantsNftables);
        // What a host cannot say is not a trouble.
        var unknown = HostSigns.Parse(new("syncs=\nbegin=%N"), began, began);
        var host = new SeenHost(new(Client.SshTarget.Parse("h"), HostRole.Worker), new() { EngineVersion = "26.1" }, unknown);
        Assert.Empty(Checks.Run(new Examination { Now = began, Hosts = [host] }));
    }

    [Fact]
    public void The_docker_API_is_read_as_managers_write_it()
    {
        var cluster = ClusterFacts.From(
            DockerObject.List<Node>("""[{"ID":"n1","Spec":{"Role":"worker"},"Description":{"Hostname":"w1","Engine":{"EngineVersion":"26.1"}},"Status":{"State":"ready","Addr":"10.0.0.1"}}]"""),
            DockerObject.List<Service>("""[{"ID":"s1","Spec":{"Name":"db","TaskTemplate":{"ContainerSpec":{"Mounts":[{"Type":"volume"}]},"Networks":[{"Target":"o1"}]}},"Endpoint":{"VirtualIPs":[{"NetworkID":"o1"}]}}]"""),
            DockerObject.List<Docker.Types.Task>("""[{"ServiceID":"s1","Slot":2,"NodeID":"n1","Status":{"State":"failed","Timestamp":"2026-12-17T18:38:40.499874948Z","Err":"exit 1"},"NetworksAttachments":[{"Network":{"ID":"o1"}}]}]"""),
            DockerObject.List<NetworkResource>("""[{"Id":"o1","Name":"back","Driver":"overlay","Scope":"swarm","IPAM":{"Config":[{"Subnet":"10.0.1.0/24"}]},"Options":{"encrypted":"","com.docker.network.driver.mtu":"1400"}},{"Id":"b","Driver":"bridge","Scope":"local"}]"""),
            new Swarm { Spec = { Raft = { KeepOldSnapshots = 1 } }, TLSInfo = { TrustRoot = Certificate } });
        Assert.Equal(("10.0.0.1", "26.1"), (cluster.Nodes[0].Address, cluster.Nodes[0].EngineVersion));
        var network = Assert.Single(cluster.Networks);
        Assert.Equal(("o1", "back", false, true, 1400, 253),
            (network.Id, network.Name, network.Ingress, network.IsEncrypted, network.Mtu, network.Addresses));
        Assert.Equal("10.0.1.0/24", Assert.Single(network.Subnets).ToString());
        var service = Assert.Single(cluster.Services);
        Assert.Equal((true, "o1"), (service.HasMount("volume"), Assert.Single(service.Attachments).Target));
        Assert.Equal("o1", Assert.Single(service.Endpoint.VirtualIPs!).NetworkID);
        var task = Assert.Single(cluster.Tasks);
        Assert.Equal((2, true, true, "exit 1", "o1"),
            (task.Slot, task.HasFailed(), task.HasEnded(), task.Status.Err, Assert.Single(task.NetworksAttachments!).Network.ID));
        Assert.Equal((1, 2046), (cluster.OldSnapshots, cluster.RootEnd.Year));
    }

    [Fact]
    public void Each_host_tries_all_managers_and_a_few_others()
    {
        var hosts = Enumerable.Range(0, 100).Select(number => new SeenHost(new HostSpec(Client.SshTarget.Parse($"h{number}"), HostRole.Worker), new HostFacts { Skepd = new SwarmPart("active", "", number < 3, "") }, new HostSigns())).ToList();
        Assert.Equal(["h0:2377", "h1:2377", "h2:2377", "h0:7946", "h1:7946", "h2:7946"], Connections.For(99, hosts).Select(port => $"{port.To.Target}:{port.Port}"));
        Assert.Equal(["h1:2377", "h1:7946"], Connections.For(0, hosts[..2]).Select(port => $"{port.To.Target}:{port.Port}"));
        var times = Connections.Parse("10.0.0.1:2377=800\n10.0.0.2:7946=\n");
        Assert.Equal((TimeSpan.FromMicroseconds(800), null), (times["10.0.0.1:2377"], times["10.0.0.2:7946"]));
    }
}
