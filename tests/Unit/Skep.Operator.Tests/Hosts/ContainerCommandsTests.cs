using System.Net;
using System.Net.Sockets;
using System.Text;
using Skep.Cli;
using Skep.Cli.Containers;
using Skep.Client;
using Skep.Operations.Containers;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>skep exec, cp, logs and port-forward: which container is meant, how its node is reached, and what the docker command is told.</summary>
public sealed class ContainerCommandsTests
{
    private const string Tasks = """
        [{"ID":"aaa1","Slot":1,"NodeID":"n1","CreatedAt":"2026-01-01T10:00:00.123456789Z","Status":{"State":"running","ContainerStatus":{"ContainerID":"c1"}}},
         {"ID":"bbb2","Slot":2,"NodeID":"n2","CreatedAt":"2026-01-01T11:00:00Z","Status":{"State":"running","ContainerStatus":{"ContainerID":"c2"}}},
         {"ID":"ccc3","Slot":3,"NodeID":"n3","CreatedAt":"2026-01-01T12:00:00Z","Status":{"State":"failed","Err":"task: non-zero exit (1)","ContainerStatus":{"ContainerID":"c3"}}},
         {"ID":"ddd4","Slot":3,"CreatedAt":"2026-01-01T13:00:00Z","Status":{"State":"pending"}}]
        """;

    [Theory]
    [InlineData("web", "c2")]
    [InlineData("web.1", "c1")]
    [InlineData("web.2.bbb2", "c2")]
    public void A_service_is_its_newest_running_task_and_a_slot_is_one_task(string name, string container) => Assert.Equal(container, Choose(name).Running().ContainerId);

    [Theory]
    [InlineData("n1", "c1")]
    [InlineData("n9", "c2")]
    public void On_a_node_its_own_task_comes_first(string node, string container) => Assert.Equal(container, Choose("web").Running(node).ContainerId);

    [Theory]
    [InlineData("web.3", "web.3 is not running: its newest task is pending, and the last error was 'task: non-zero exit (1)'")]
    [InlineData("web.4", "web has no task 'web.4'. Running: web.1, web.2. See: docker service ps web")]
    [InlineData("web.2.aaa1", "web has no task 'web.2.aaa1'")]
    public void What_does_not_run_says_why(string name, string why) => Assert.StartsWith(why, Assert.Throws<CommandException>(() => Choose(name).Running()).Message);

    [Theory]
    [InlineData("web.2", "no such service or task: web.2. Did you mean blog_web or shop_web?")]
    [InlineData("eb", "no such service or task: eb. See: docker service ls")]
    public void A_compose_name_points_to_the_services_of_that_name(string name, string message) =>
        Assert.Equal(message, TaskChoice.NotFound(name, ["shop_web", "shop_db", "blog_web"]).Message);

    [Fact]
    public void An_index_chooses_a_slot()
    {
        var arguments = ExecCommand.Parse(SkepCommand.Create(), ["exec", "--index", "1", "web", "sh"]);
        Assert.Equal(["exec", "c1", "sh"], ExecCommand.ForDocker(
            arguments, Choose(ExecCommand.InSlot("web", arguments.GetValue<int?>("--index"))).Running().ContainerId!));
        Assert.Equal("--index must be 1 or more", Assert.Throws<CommandException>(() => ExecCommand.InSlot("web", 0)).Message);
        Assert.EndsWith("web.2 is a task", Assert.Throws<CommandException>(() => ExecCommand.InSlot("web.2", 1)).Message);
    }

    [Fact]
    public void A_service_without_tasks_says_how_to_get_one() =>
        Assert.Contains("docker service scale web=1", Assert.Throws<CommandException>(() => TaskChoice.From("web", "s", "web", []).Running()).Message);

    [Fact]
    public void Logs_are_there_after_the_end_of_a_task() => Assert.Equal("ccc3", Choose("web.3").Started().Id);

    [Theory]
    [InlineData("agent.n7k", "c1")]
    [InlineData("agent.n7kq.t1", "c1")]
    [InlineData("agent.n8", "c2")]
    public void A_task_of_a_global_service_is_called_by_its_node(string name, string container)
    {
        var tasks = DockerObject.List<Docker.Types.Task>("""
            [{"ID":"t1","NodeID":"n7kq","CreatedAt":"2026-01-01T10:00:00Z","Status":{"State":"running","ContainerStatus":{"ContainerID":"c1"}}},
             {"ID":"t2","NodeID":"n8xy","CreatedAt":"2026-01-01T10:00:00Z","Status":{"State":"running","ContainerStatus":{"ContainerID":"c2"}}}]
            """);
        Assert.Equal(container, TaskChoice.From(name, "s", "agent", tasks).Running().ContainerId);
    }

    [Theory]
    [InlineData("""{"ID":"n","Spec":{"Labels":{"skep.host":"admin@db3:2222"}},"Status":{"Addr":"10.0.0.3"}}""", "ssh://root@10.0.0.1", "admin@db3:2222")]
    [InlineData("""{"ID":"n","Spec":{},"Status":{"Addr":"10.0.0.3"}}""", "ssh://deploy@10.0.0.1/run/skep.sock", "deploy@10.0.0.3")]
    [InlineData("""{"ID":"n","Spec":{},"Status":{"Addr":"10.0.0.3"}}""", "tcp://10.0.0.1:2376", "10.0.0.3")]
    [InlineData("""{"ID":"n","Spec":{},"Status":{"Addr":"0.0.0.0"},"ManagerStatus":{"Addr":"10.0.0.2:2377"}}""", "unix:///run/skep.sock", "10.0.0.2")]
    [InlineData("""{"ID":"n","Spec":{},"Status":{"Addr":"2001:db8::1"},"ManagerStatus":{"Addr":"[2001:db8::1]:2377"}}""", "unix:///run/skep.sock", "2001:db8::1")]
    public void A_node_is_where_skep_up_reached_it_or_at_its_address(string node, string cluster, string host) =>
        Assert.Equal(SshTarget.Parse(host), TaskContainer.HostOf(DockerObject.Parse<Docker.Types.Node>(node), cluster));

    [Theory]
    [InlineData("exec web ls -t --user x", "exec c1 ls -t --user x")]
    [InlineData("exec -it web sh -c ls", "exec --interactive --tty c1 sh -c ls")]
    [InlineData("-H unix:///x exec -u root --env A=1 -e B -w /tmp web.1 env", "exec --user=root --workdir=/tmp --env=A=1 --env=B c1 env")]
    [InlineData("exec web -- ls --help", "exec c1 ls --help")]
    [InlineData("exec -- web ls -i", "exec c1 ls -i")]
    [InlineData("exec web exec -t", "exec c1 exec -t")]
    public void What_follows_the_container_is_the_command(string line, string docker)
    {
        var arguments = ExecCommand.Parse(SkepCommand.Create(), line.Split(' '));
        Assert.Empty(arguments.Errors);
        Assert.Equal(docker, string.Join(' ', ExecCommand.ForDocker(arguments, "c1")));
    }

    [Theory]
    [InlineData("exec web sh", true, "--interactive --tty")]
    [InlineData("exec web sh", false, "--interactive")]
    [InlineData("exec -T web sh", true, "--interactive")]
    [InlineData("exec --interactive=false web sh", false, "")]
    public void A_short_name_has_the_defaults_of_Compose(string line, bool isTerminal, string flags) => Assert.Equal(
        flags, string.Join(' ', ExecCommand.FlagsOf(ExecCommand.Parse(SkepCommand.Create(), line.Split(' ')), isShortName: true, isTerminal)));

    [Theory]
    [InlineData("run -p shop --rm -it web psql -h db -f x", "psql -h db -f x")]
    [InlineData("run web exec run --help", "exec run --help")]
    [InlineData("run web", "")]
    public void What_follows_the_service_of_run_is_the_command(string line, string command)
    {
        var arguments = ExecCommand.Parse(SkepCommand.Create(), line.Split(' '));
        Assert.Empty(arguments.Errors);
        Assert.Equal(("web", command), (arguments.GetValue<string>("SERVICE"), string.Join(' ', arguments.GetValue<string[]>("COMMAND")!)));
    }

    [Theory]
    [InlineData("web.1:/etc/hosts", "web.1", "/etc/hosts")]
    [InlineData("./a:b", null, "./a:b")]
    [InlineData("/a:b", null, "/a:b")]
    [InlineData("file", null, "file")]
    [InlineData("-", null, "-")]
    public void A_place_is_here_or_in_a_container(string place, string? task, string path) => Assert.Equal((task, path), CopyCommand.Split(place));

    [Theory]
    [InlineData("8080:80", 8080, 80)]
    [InlineData("80", 80, 80)]
    [InlineData("0:80", 0, 80)]
    public void Ports_are_written_as_for_docker(string text, int local, int container) => Assert.Equal((local, container), PortForwardCommand.Parse(text));

    [Theory]
    [InlineData("http")]
    [InlineData("80:0")]
    [InlineData("80:70000")]
    [InlineData("127.0.0.1:80:80")]
    public void What_is_no_port_is_refused(string text) => Assert.Throws<CommandException>(() => PortForwardCommand.Parse(text));

    [Theory]
    [InlineData("90s", "910")]
    [InlineData("1m30s", "910")]
    [InlineData("0.25h", "100")]
    [InlineData("1970-01-01T00:10:00Z", "600")]
    [InlineData("12.5", "12.5")]
    public void Logs_begin_at_a_time_or_so_long_ago(string text, string seconds) => Assert.Equal(seconds, LogsCommand.UnixTime(text, DateTimeOffset.FromUnixTimeSeconds(1000)));

    [Theory]
    [InlineData("yesterday's")]
    [InlineData("10x")]
    [InlineData("1.2.3s")]
    public void What_is_no_time_is_refused(string text) => Assert.Throws<CommandException>(() => LogsCommand.UnixTime(text, DateTimeOffset.UnixEpoch));

    [Fact]
    public async Task A_line_of_a_log_tells_its_stream_time_node_and_task()
    {
        const string line = "2026-01-01T10:00:00Z com.docker.swarm.node.id=n1,com.docker.swarm.service.id=s1,com.docker.swarm.task.id=t1 two words\n";
        using var stream = new MemoryStream([2, 0, 0, 0, 0, 0, 0, (byte)line.Length, .. Encoding.UTF8.GetBytes(line), 3, 0, 0, 0, 0, 0, 0, 4, .. "lost"u8]);
        await using var lines = LogStream.ReadAsync(stream, hasTimes: true, TestContext.Current.CancellationToken).GetAsyncEnumerator(TestContext.Current.CancellationToken);
        Assert.True(await lines.MoveNextAsync());
        var read = lines.Current;
        Assert.Equal((true, "2026-01-01T10:00:00Z", "n1", "t1", "two words\n"), (read.IsError, read.Time, read.NodeId, read.TaskId, Encoding.UTF8.GetString(read.Text.Span)));
        Assert.Equal("lost", (await Assert.ThrowsAsync<IncompleteLogException>(async () => await lines.MoveNextAsync())).Message);
    }

    [Fact]
    public async Task An_answer_that_is_no_log_takes_no_memory()
    {
        using var stream = new MemoryStream("HTTP/1.1 200 OK"u8.ToArray());
        await using var lines = LogStream.ReadAsync(stream, hasTimes: false, TestContext.Current.CancellationToken).GetAsyncEnumerator(TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<CommandException>(async () => await lines.MoveNextAsync());
    }

    [Fact]
    public async Task A_relay_passes_on_an_end_and_still_brings_the_answer()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        using var relay = new Relay(stop => SocketStream.OpenAsync(server.LocalEndpoint, stop), _ => { });
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)relay.Listen(new IPEndPoint(IPAddress.Loopback, 0)), end.Token);
        var passing = relay.RunAsync(end.Token);

        var asking = client.GetStream();
        await asking.WriteAsync("question"u8.ToArray(), end.Token);
        client.Client.Shutdown(SocketShutdown.Send);
        using (var asked = await server.AcceptTcpClientAsync(end.Token))
        {
            using var question = new StreamReader(asked.GetStream());
            // It reads to the end, so this waits for ever if the end does not come.
            Assert.Equal("question", await question.ReadToEndAsync(end.Token));
            await asked.GetStream().WriteAsync("answer"u8.ToArray(), end.Token);
        }
        using var answer = new StreamReader(asking);
        Assert.Equal("answer", await answer.ReadToEndAsync(end.Token));
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => passing);
    }

    private static TaskChoice Choose(string name) => TaskChoice.From(name, "s", "web", DockerObject.List<Docker.Types.Task>(Tasks));
}
