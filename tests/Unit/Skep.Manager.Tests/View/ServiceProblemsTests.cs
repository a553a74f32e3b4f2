using Skep.Docker;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>Each sentence about services, and the command that helps.</summary>
public sealed class ServiceProblemsTests
{
    private const string SecretId = "o9y3kuwy8slqo9urx64zyxr59";

    private static readonly DateTimeOffset Now = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    private static readonly ServiceRow Web = new("s", "web", "r.example.com/web:1", "replicated", "", 1, 3, [], "", "", 1, Now.AddHours(-5));

    private static readonly ServiceNeeds Updated = new() { HasPrevious = true, PreviousImage = "r.example.com/web:0" };

    [Fact]
    public void A_service_says_how_it_stands()
    {
        Assert.Equal("1 of 3 tasks of web are running.", ServiceProblems.Standing(Web).Text);
        Assert.Equal("`docker service scale web=1`", ServiceProblems.Standing(Web with { Running = 0, Wanted = 0 }).Remedy.Text);
        Assert.Equal("web has no tasks. A global service runs only on active nodes that meet its constraints.",
            ServiceProblems.Standing(Web with { Mode = "global", Running = 0, Wanted = 0 }).Text);
        Assert.Equal("The job web has finished: 4 of its tasks completed.",
            ServiceProblems.Standing(Web with { Mode = "replicated-job", Running = 0, Wanted = 0, Completed = 4 }).Text);
    }

    [Theory]
    [InlineData(3, 3, 0, "replicated", "good", "3 of 3")]
    [InlineData(1, 3, 0, "replicated", "warning", "1 of 3")]
    [InlineData(0, 3, 0, "replicated", "critical", "0 of 3")]
    [InlineData(0, 0, 0, "replicated", "off", "0 of 0")]
    [InlineData(0, 1, 1, "replicated", "off", "1 done")]
    [InlineData(0, 0, 4, "replicated-job", "off", "4 done")]
    [InlineData(2, 2, 4, "replicated-job", "good", "4 done, 2 running")]
    public void What_ended_as_it_should_is_no_fault(long running, long wanted, long completed, string mode, string health, string standing)
    {
        var service = Web with { Running = running, Wanted = wanted, Completed = completed, Mode = mode };
        Assert.Equal((health, standing), (service.Health, service.Standing));
    }

    [Fact]
    public void A_waiting_task_names_what_each_node_lacks()
    {
        NodeObstacle[] both = [Failing("node.labels.disk==ssd"), new(ObstacleKind.Resources, "lacks 200 MiB of memory")];
        var problem = Assert.Single(Of([Group("pending", "no suitable node")], new("w1", both),
            new("w2", [new(ObstacleKind.Resources, "lacks 3 CPUs")]), new("w3", both)));
        Assert.Equal("web.1 is waiting for a node. No node can run it:\n    w1, w3: "
            + "each lacks the label disk=ssd, and lacks 200 MiB of memory\n    w2 lacks 3 CPUs", problem.Text);
        Assert.Equal("add a node, or lower the services' reservations", problem.Remedy.Text);
        Assert.Equal(Now.AddMinutes(-5), problem.Since);
    }

    [Fact]
    public void A_label_that_nobody_has_is_one_command_away() =>
        Assert.Equal("if w1 is suitable: `docker node update --label-add disk=ssd w1`",
            Assert.Single(Of([Group("pending", "")], new("w0", [NodeObstacle.Down]), new("w2", [Failing("node.labels.disk==ssd")]),
            new("w1", [Failing("node.labels.disk==ssd")]))).Remedy.Text);

    [Fact]
    public void The_one_host_that_is_meant_is_the_one_to_change()
    {
        NodeObstacles[] nodes = [new("h1", [Failing("node.hostname==h4")]), new("h4", [NodeObstacle.Drained,
            new(ObstacleKind.Resources, "lacks 3 CPUs")]), new("h5", [Failing("node.hostname==h4"), NodeObstacle.Down])];
        Assert.Equal("", RemedyOf(nodes));
        nodes[1] = new("h4", [NodeObstacle.Drained]);
        Assert.Equal("`docker node update --availability active h4`", RemedyOf(nodes));
        nodes[1] = new("h4", [NodeObstacle.Drained, Failing("node.labels.a==1", "node.labels.b!=2")]);
        Assert.Equal("if h4 is suitable: `docker node update --availability active --label-add a=1 --label-rm b h4`", RemedyOf(nodes));
        nodes[1] = new("h4", [NodeObstacle.Down]);
        Assert.Equal("start h4 again", RemedyOf(nodes));
        Assert.Equal("", RemedyOf(nodes[0], nodes[2]));
    }

    [Fact]
    public void What_a_service_reserves_must_exist_somewhere()
    {
        NodeRow Node(string name, int gigabytes) => new(name, name, NodeState.Ready, "active", ManagerRole.None, "", "",
            new Dictionary<string, string>(), 4, (long)gigabytes << 30, 1, 1L << 30, 1, "");
        var about = Case(Group("pending", "")) with
        {
            Service = Web with { Running = 0, Wanted = 3 },
            Obstacles = () => [new("w1", [new(ObstacleKind.Resources, "lacks 90 GiB of memory")]),
                new("w2", [new(ObstacleKind.Resources, "lacks 90 GiB of memory")])],
            Needs = () => new ServiceNeeds { Memory = 90L << 30 },
            Nodes = [Node("w1", 9), Node("w2", 5)],
        };
        // Two of 4 GB on the larger one, and one on the smaller.
        Assert.Equal("lower the reservation: `docker service update --reserve-memory 2730M web`, or add a node",
            Assert.Single(ServiceProblems.Of(about)).Remedy.Text);
    }

    [Theory]
    [InlineData("updating", 15, 0)]
    [InlineData("updating", 40, 1)]
    [InlineData("", 15, 1)]
    public void A_task_may_wait_for_the_host_port_of_the_one_that_it_replaces(string update, int seconds, int problems)
    {
        var group = Group("pending", "no suitable node (host-mode port already in use on 1 node)") with { Began = Now.AddSeconds(-seconds) };
        Assert.Equal(problems,
            ServiceProblems.Of(Case(group) with { Service = Web with { Update = update }, IsVerbose = false }).Count);
    }

    [Fact]
    public void A_port_that_another_service_has_is_exchanged()
    {
        var about = Case(Group("pending", "")) with
        {
            Service = Web with { Running = 0, Ports = [PublishedPort.Parse("host:80->8080/tcp")] },
            Services = [Web with { Id = "o", Name = "shop", Ports = [PublishedPort.Parse("host:80->80/tcp"), PublishedPort.Parse("*:81->81/tcp")] }],
            Obstacles = () => [new("w1", [new(ObstacleKind.HostPort, "has port 80 in use") { Port = 80 }])],
            TasksOf = _ => [Group("running", "").Newest with { Node = "w1" }],
        };
        var problem = Assert.Single(ServiceProblems.Of(about));
        Assert.EndsWith("w1 has port 80 in use by shop", problem.Text, StringComparison.Ordinal);
        foreach (var (state, node) in new[] { ("running", "w2"), ("pending", "w1"), ("shutdown", "w1") })
        {
            var elsewhere = about with { TasksOf = _ => [Group(state, "").Newest with { Node = node }] };
            Assert.EndsWith("w1 has port 80 in use", Assert.Single(ServiceProblems.Of(elsewhere)).Text, StringComparison.Ordinal);
        }
        Assert.Equal("publish another port: `docker service update --publish-rm mode=host,target=8080 --publish-add "
            + "mode=host,target=8080,published=82 web`", problem.Remedy.Text);
    }

    [Fact]
    public void A_limit_for_each_node_is_named() =>
        Assert.Equal("`docker service update --replicas-max-per-node 2 web`",
            RemedyOf(new("w1", [new(ObstacleKind.MaxReplicas, "is full")]), new("w2", [new(ObstacleKind.MaxReplicas, "is full")])));

    /// <summary>A global service with such a constraint has no tasks that could wait.</summary>
    [Fact]
    public void A_constraint_that_nobody_can_meet_is_the_problem()
    {
        foreach (var groups in new TaskGroup[][] { [Group("pending", "no suitable node")], [] })
        {
            var problem = Assert.Single(
                ServiceProblems.Of(
                Case(groups) with { Service = Web with { Impossible = ["rack==large"] }, Obstacles = () => [new("w1", [Failing("rack==large")])] }));
            Assert.Equal("No node can satisfy the constraint rack==large of web: the key is unknown.", problem.Text);
            Assert.Equal("`docker service update --constraint-rm 'rack==large' --constraint-add 'node.labels.rack==large' web`",
                problem.Remedy.Text);
        }
    }

    [Fact]
    public void A_node_that_has_lost_the_label_for_a_global_service_gets_it_back()
    {
        TaskRow task = new("t", "web.n", "s", "web", "n", "w1", Web.Image, TaskState.Rejected, TaskState.Shutdown, Now,
            "assigned node no longer meets constraints", null, null);
        var problem = Assert.Single(ServiceProblems.Of(Case() with
        {
            Service = Web with { Mode = "global" },
            Tasks = () => [task],
            Needs = () => new() { Constraints = ["node.role==worker", "node.labels.edge == true"] },
        }));
        Assert.Equal("unless this is intended, `docker node update --label-add edge=true w1`", problem.Remedy.Text);
    }

    [Fact]
    public void A_task_that_nobody_starts_again_is_told()
    {
        TaskRow Task(string id, string state, string desired, double hours) => new(id, "web.1", "s", "web", "n", "w1", Web.Image,
            StateOf(state), StateOf(desired), Now.AddHours(-hours), state == "failed" ? "task: non-zero exit (3)" : "", null, "c");
        TaskRow[] tasks = [Task("b", "failed", "shutdown", 3), Task("a", "failed", "shutdown", 4)];
        var problem = Assert.Single(ServiceProblems.Of(Case() with { Tasks = () => tasks }));
        Assert.Equal("web.1 exited 3 h ago and will not be restarted under the restart policy of web: task: non-zero exit (3).",
            problem.Text);
        Assert.Equal("b", problem.LogOf);
        Assert.Single(
            ServiceProblems.Of(Case() with { Service = Web with { Mode = "global", Running = 0, Wanted = 0 }, Tasks = () => tasks }));
        Assert.Empty(ServiceProblems.Of(Case() with { Tasks = () => [Task("c", "ready", "ready", 0), .. tasks] }));
        Assert.Empty(ServiceProblems.Of(Case() with { Service = Web with { Running = 3 }, Tasks = () => tasks }));
        Assert.Empty(ServiceProblems.Of(Case() with { Service = Web with { Running = 0, Wanted = 0 }, Tasks = () => tasks }));
    }

    [Theory]
    [InlineData("task: non-zero exit (3)", "task: non-zero exit (3)", "check the logs: `docker service logs web`")]
    [InlineData("task: non-zero exit (137): dockerexec: unhealthy container", "its health check failed (curl …), so it was stopped", "check the logs: `docker service logs web`. If it only needs more time to start: `docker service update --health-start-period 2m web`")]
    [InlineData("task: non-zero exit (137)", "it was killed, probably for exceeding its memory limit of 20 MB", "`docker service update --limit-memory 40M web`")]
    [InlineData("starting container failed: driver failed programming external connectivity on endpoint web.1.pfrb0ec6ugak39onu2r73kvki (6dff452b8b54347ee96a60d300a94e5799b69b891a8a83dd3b35b7f6e8af4be0): Bind for 0.0.0.0:9443 failed: port is already allocated", "port 9443 on w1 is in use by a process or container outside the cluster", "on w1, find the container with `docker ps --filter publish=9443`, or the process with `ss -lntup`")]
    [InlineData("starting container failed: Error starting userland proxy: listen tcp4 0.0.0.0:80: bind: address already in use", "port 80 on w1 is in use by shop", "on w1, find the container with `docker ps --filter publish=80`, or the process with `ss -lntup`")]
    [InlineData("starting container failed: unable to get secret from secret store: secret o9y3kuwy8slqo9urx64zyxr59 not found", "the secret pw that it uses was removed, and a different one now has that name", "`docker service update --secret-rm pw --secret-add source=pw,target=key web`")]
    [InlineData("No such image: r.example.com/web:1", "No such image: r.example.com/web:1", "`docker service rollback web` returns to r.example.com/web:0; check that the image exists. If its registry needs credentials: `skep image login r.example.com`")]
    [InlineData("invalid mount config for type \"bind\": bind source path does not exist: /srv/data", "the bind mount source /srv/data does not exist on w1", "create it on each node that may run web: `mkdir -p /srv/data`")]
    [InlineData("starting container failed: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: \"/bin/nothere\": stat /bin/nothere: no such file or directory: unknown", "the command /bin/nothere was not found in its image", "`docker service rollback web`")]
    [InlineData("starting container failed: failed to create task for container: OCI runtime create failed: runc create failed: unable to start container process: exec: \"serve\": executable file not found in $PATH: unknown", "the command serve was not found in its image", "`docker service rollback web`")]
    [InlineData("starting container failed: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec /app: exec format error: unknown", "its image does not support the architecture of w1", "`docker service rollback web`")]
    [InlineData("starting container failed: unable to find user www-data: no matching entries in passwd file", "its image has no user www-data", "`docker service update --user root web` runs it as root")]
    [InlineData("mkdir /var/lib/docker/overlay2/x: no space left on device", "the disk of w1 is full",
        "on w1, `docker image prune --force` removes dangling images, "
        + "and `du -hxd2 /var/lib/docker /var/lib/containerd /var/log` shows what else takes space")]
    [InlineData("starting container failed: OCI runtime create failed: something new in 4dcafdc4d04fe08a8c8d1f8b2e1ddb83: unknown", "something new in …", "`docker service rollback web`")]
    [InlineData("No such container: web.1.pfrb0ec6ugak39onu2r73kvki", "its container was removed from w1",
        "look for a job on w1 that removes containers, such as docker system prune")]
    [InlineData("starting container failed: failed to create shim task: OCI runtime create failed: unable to retrieve OCI runtime error "
        + "(open /run/containerd/log.json: no such file or directory): exec: \"runc\": executable file not found in $PATH: unknown",
        "w1 lacks runc, which Docker needs to start containers",
        "on w1, reinstall the package that has it: runc, containerd or containerd.io")]
    [InlineData("error creating overlay mount to /d/overlay2/a-init/merged: no such file or directory",
        "layers of its image are missing from Docker's data on w1 "
            + "(error creating overlay mount to /d/overlay2/a-init/merged: no such file or directory)",
        "on w1, remove that image and its stopped containers, so that it is pulled again. "
        + "Also remove other images that share those layers. "
            + "Look for a cleanup job that deletes files in Docker's data")]
    public void An_error_is_put_into_words(string error, string why, string remedy)
    {
        var about = Case(Group("failed", error, 4)) with
        {
            Service = Web with { UpdatedAt = Now.AddMinutes(-6) },
            Needs = () => Updated with { MemoryLimit = 20 << 20, HealthCheck = "curl http://u:password@localhost", Files = [new("secret", SecretId, "pw", ",target=key", FileState.Replaced)] },
            Services = [Web, Web with { Id = "o", Name = "shop", Ports = [PublishedPort.Parse("*:80->8080/tcp")] }],
        };
        var problem = Assert.Single(ServiceProblems.Of(about));
        Assert.EndsWith($" most recently web.1 on w1 5 min ago: {why}.", problem.Text, StringComparison.Ordinal);
        Assert.Equal(remedy, problem.Remedy.Text);
    }

    [Fact]
    public void What_was_removed_for_good_is_made_again_first()
    {
        var about = Case(Group("failed", $"config {SecretId} not found", 2)) with { Needs = () => new ServiceNeeds { Files = [new("config", SecretId, "site", "", FileState.Removed)] } };
        Assert.Equal("recreate it with `docker config create site FILE`, and then `docker service update --config-rm site "
            + "--config-add site web`", Assert.Single(ServiceProblems.Of(about)).Remedy.Text);
    }

    [Fact]
    public void Errors_that_differ_only_in_ids_are_one_problem()
    {
        var groups = new TaskGroups<TaskRow>(row => row);
        for (var task = 0; task < 20; task++)
        {
            var row = Group("failed", $"endpoint edge.1.{new string((char)('a' + task), 25)}: Bind for 0.0.0.0:9443 failed").Newest with { Since = Now.AddSeconds(-task) };
            groups.Add(row.State, row.Error, row.Since, (1, ""), row);
        }
        var group = Assert.Single(groups.ToList());
        Assert.Equal((20, 1, 20, Now, Now.AddSeconds(-19)), (group.Count, group.Places, group.Repeats, group.Newest.Since, group.Began));
    }

    [Fact]
    public void A_paused_update_and_what_stopped_it_are_one_problem()
    {
        var paused = Web with { Update = "paused", UpdateMessage = $"update paused due to failure or early termination of task {SecretId}" };
        Assert.Equal("The update of web is paused, because a task failed or ended early.",
            Assert.Single(ServiceProblems.Of(Case() with { Service = paused })).Text);
        Assert.Empty(ServiceProblems.Of(Case() with { Service = paused with { Running = 3, Updated = 3 } }));
        var about = Case(Group("failed", "task: non-zero exit (3)", 2)) with { Service = paused, Needs = () => Updated };
        var problem = Assert.Single(ServiceProblems.Of(about));
        Assert.Equal("The update of web is paused. Tasks of web fail repeatedly, most recently web.1 on w1 5 min ago: task: "
            + "non-zero exit (3).", problem.Text);
        Assert.Equal(("`docker service rollback web`; or check the logs: `docker service logs web`. "
            + "After the repair, `docker service update --force web` resumes the update", "t"), (problem.Remedy.Text, problem.LogOf));
        // Managers refuse it while the service names something that is gone.
        var gone = about with { Needs = () => Updated with { Files = [new("secret", SecretId, "pw", "", FileState.Removed)] } };
        Assert.DoesNotContain("rollback", Assert.Single(ServiceProblems.Of(gone)).Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_problem_keeps_its_colour_while_its_tasks_come_and_go()
    {
        var failing = Group("failed", "x", 8) with { Places = 2 };
        failing = failing with { Newest = failing.Newest with { Since = Now.AddSeconds(-3) } };
        foreach (var running in (long[])[0, 1, 2])
            Assert.Equal("critical", Assert.Single(
                ServiceProblems.Of(Case(failing) with { Service = Web with { Running = running, Wanted = 2 } })).Severity.Name());
        Assert.Equal("warning", Assert.Single(ServiceProblems.Of(Case(Group("failed", "x", 4)))).Severity.Name());
    }

    [Fact]
    public void What_mends_itself_is_no_problem()
    {
        var whole = Web with { Running = 3 };
        ServiceCase Failed(double minutes, int times, double began) => Case(Group("failed", "task: "
            + "non-zero exit (137)", times) is var group
            ? group with { Newest = group.Newest with { Since = Now.AddMinutes(-minutes) }, Began = Now.AddMinutes(-began) }
            : null!) with
        { IsVerbose = false, Service = whole };
        // Once, as when an engine restarts; twice within an hour; often, but not any more.
        Assert.Empty(ServiceProblems.Of(Failed(0.1, 1, 0.1)));
        Assert.Empty(ServiceProblems.Of(Failed(1, 2, 50)));
        Assert.Empty(ServiceProblems.Of(Failed(5, 4, 6)));
        Assert.Single(ServiceProblems.Of(Failed(0.1, 4, 1)));
        Assert.Single(ServiceProblems.Of(Failed(5, 4, 50)));
        // A task that has just begun to wait or start.
        foreach (var state in (string[])["new", "pending", "preparing", "ready"])
        {
            var group = Group(state, "") with { Began = Now.AddSeconds(-3) };
            Assert.Empty(ServiceProblems.Of(Case(group) with { IsVerbose = false }));
            Assert.Single(ServiceProblems.Of(Case(group)));
        }
    }

    [Fact]
    public void A_slow_start_says_what_it_waits_for()
    {
        var slow = Assert.Single(Of([Group("preparing", "")]));
        Assert.Equal("web.1 is preparing. w1 is pulling the image or setting up networks.", slow.Text);
        Assert.StartsWith("on w1, `journalctl -u docker", slow.Remedy.Text, StringComparison.Ordinal);
        Assert.Equal("web.1 is starting. Its health check has not passed yet.", Assert.Single(
            ServiceProblems.Of(Case(Group("starting", "")) with { Needs = () => new ServiceNeeds { HealthCheck = "true" } })).Text);
    }

    [Fact]
    public void A_full_network_is_one_problem_for_all_who_wait_for_it()
    {
        NetworkRow[] networks = [new("n", "db", "overlay", "10.0.1.0/29", 5, 5, IsIngress: false) { Options = " --attachable" }, new("m", "db2", "overlay", "10.0.2.0/24", 253, 3, IsIngress: false)];
        var group = Group("new", "network db: no free address in 10.0.1.0/29") with { Count = 7 };
        Assert.Empty(Of([group]));
        var problem = Assert.Single(FullNetworks.Of(networks, [(Web, group)], _ => ["shop", "web"]));
        Assert.Equal("The network db (10.0.1.0/29) is full: 7 tasks of web cannot get an address.", problem.Text);
        Assert.Equal("move its services to a larger network: `docker network create --driver overlay --attachable db3`, then "
            + "`docker service update --network-rm db --network-add db3 shop`, then `docker service update --network-rm db "
            + "--network-add db3 web`", problem.Remedy.Text);
    }

    [Fact]
    public void A_task_that_was_under_way_when_its_service_was_mended_is_no_reason_to_roll_back()
    {
        var group = Group("failed", $"starting container failed: secret {SecretId} not found", times: 4);
        var about = Case(group) with { IsVerbose = false, Needs = () => Updated };
        Assert.Equal("`docker service rollback web`",
            Assert.Single(ServiceProblems.Of(about with { Service = Web with { UpdatedAt = group.Newest.Created } })).Remedy.Text);
        Assert.Empty(ServiceProblems.Of(about with { Service = Web with { UpdatedAt = group.Newest.Since.AddSeconds(-1) } }));
    }

    [Fact]
    public void Failures_before_a_repair_or_a_reboot_come_without_advice()
    {
        var about = Case(Group("rejected", "No such image: r.example.com/web:0", times: 4)) with { Needs = () => Updated };
        foreach (var service in (ServiceRow[])[Web with { UpdatedAt = Now.AddMinutes(-1) }, Web with { Running = 3 }])
        {
            var past = Assert.Single(ServiceProblems.Of(about with { Service = service }));
            Assert.Equal(("good", ""), (past.Severity.Name(), past.Remedy.Text));
        }
    }

    [Fact]
    public void Evictions_are_no_problem_once_all_tasks_run()
    {
        var evicted = Group("rejected", "assigned node no longer meets constraints", times: 3) with { Began = Now.AddMinutes(-20) };
        var about = Case(evicted) with { IsVerbose = false };
        Assert.NotEmpty(ServiceProblems.Of(about));
        Assert.Empty(ServiceProblems.Of(about with { Service = Web with { Running = 3 } }));
    }

    [Fact]
    public void A_global_service_misses_no_task_on_a_drained_node()
    {
        var task = Group("failed", "task: non-zero exit (143)").Newest with { DesiredState = TaskState.Shutdown };
        NodeRow drained = new("n", "w1", NodeState.Ready, "drain", ManagerRole.None, "", "",
            new Dictionary<string, string>(), 4, 0, 0, 0, 0, "");
        Assert.Empty(ServiceProblems.Of(
            Case() with { Service = Web with { Mode = "global", Wanted = 1 }, Tasks = () => [task], Nodes = [drained] }));
    }

    [Fact]
    public void A_port_that_is_taken_on_an_overlay_network_is_one_cause()
    {
        static string Error(string id) => $"driver failed programming external connectivity on endpoint gateway_{id}: "
            + "failed to bind host port for 0.0.0.0:80:172.18.0.3:8080/tcp: address already in use";
        Assert.Equal(ErrorText.WithoutIds(Error("6dff452b8b54")), ErrorText.WithoutIds(Error("347ee96a60d3")));
        Assert.Contains("port 80 on w1 is in use", Assert.Single(Of([Group("failed", Error("6dff452b8b54"), times: 2)])).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Files_are_added_again_as_they_were()
    {
        Assert.Equal("", StoredFile.OptionsOf("secret", "pw", "pw", "0", "0", 0x124));
        Assert.Equal("", StoredFile.OptionsOf("config", "site", "/site", "0", "0", 0x124));
        Assert.Equal(",target=/etc/key,uid=33,mode=0400", StoredFile.OptionsOf("secret", "pw", "/etc/key", "33", "0", 0x100));
    }

    private static string RemedyOf(params NodeObstacles[] nodes) => Assert.Single(Of([Group("pending", "")], nodes)).Remedy.Text;

    private static IReadOnlyList<Problem> Of(TaskGroup[] groups, params NodeObstacles[] obstacles) =>
        ServiceProblems.Of(Case(groups) with { Obstacles = () => obstacles });

    private static ServiceCase Case(params TaskGroup[] groups) => new(Web, groups, Now) { IsVerbose = true };

    private static TaskGroup Group(string state, string error, int times = 1)
    {
        var task = new TaskRow("t", "web.1", "s", "web", "n", "w1", Web.Image,
            StateOf(state), TaskState.Running, Now.AddMinutes(-5), error, null, "c");
        return new(task.State, error, times, task with { Created = Now.AddMinutes(-6) }, task.Since, Places: 1, Repeats: times);
    }

    private static TaskState StateOf(string name) => Enum.Parse<TaskState>(name, ignoreCase: true);

    private static NodeObstacle Failing(params string[] constraints) => NodeObstacle.Of(Constraint.Parse(constraints));
}
