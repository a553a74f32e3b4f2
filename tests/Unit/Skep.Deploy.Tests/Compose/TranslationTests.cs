using System.Text;
using Skep.Compose;
using Skep.Planning;
using Xunit;

namespace Skep.UnitTests.Compose;

/// <summary>What a cluster makes of a project that docker compose has read.</summary>
public sealed class TranslationTests
{
    private readonly FakeProject _project = new();

    [Fact]
    public void Services_start_after_those_that_they_depend_on_and_what_is_waited_for_is_a_job()
    {
        var deployment = Of("""
            "web": { "image": "web:1", "depends_on": { "migrate": { "condition": "service_completed_successfully" }, "db": { "condition": "service_healthy" } } },
            "migrate": { "image": "web:1", "depends_on": { "db": { "condition": "service_started" } } },
            "db": { "image": "db:1", "restart": "always" }
            """);
        Assert.Equal(["db", "migrate", "web"], deployment.Services.Select(service => service.Key));
        Assert.Equal([false, true, false], deployment.Services.Select(service => service.IsJob));
        Assert.Equal((Readiness.Completed, Readiness.Healthy), (deployment.Services[2].After["migrate"], deployment.Services[2].After["db"]));
    }

    [Fact]
    public void A_service_with_an_address_is_reached_by_the_edges()
    {
        var deployment = Of("\"web\": { \"image\": \"web:1\", \"x-ports\": [\"app.example.com:8000/https\", \"www.example.com:8000\"] }");
        var spec = Assert.Single(deployment.Services).Spec;
        Assert.Equal("app.example.com:8000/https www.example.com:8000", spec.Labels!["skep.ports"]);
        Assert.Contains("skep-edge_services", spec.TaskTemplate.Networks!.Select(network => network.Target));
        Assert.True(deployment.HasAddresses);
    }

    [Fact]
    public void A_service_with_a_schedule_is_a_job()
    {
        var service = Assert.Single(Of(""" "mail": { "image": "mail:1", "deploy": { "labels": { "skep.schedule": "@daily" } } }""").Services);
        Assert.True(service is { IsScheduled: true, Spec.Mode.ReplicatedJob: not null });
    }

    [Theory]
    [InlineData("\"restart\": \"always\", \"ports\": [{ \"target\": 80 }]", false)]
    [InlineData("\"x-ports\": [\"app.example.com:8000\"]", false)]
    [InlineData("\"ports\": [{ \"target\": 80 }]", true)] // such as certbot
    [InlineData("\"restart\": \"always\"", true)]
    public void A_schedule_restarts_a_server(string settings, bool isJob)
    {
        var service = Assert.Single(Of($$""" "web": { "image": "web:1", "labels": { "skep.schedule": "@daily" }, {{settings}} }""").Services);
        Assert.Equal((isJob, isJob, isJob ? "on-failure" : "any"), (service.IsJob, service.IsScheduled, service.Spec.TaskTemplate.RestartPolicy!.Condition));
    }

    [Theory]
    [InlineData("\"restart\": \"no\"", true, "none", null)]
    [InlineData("\"restart\": \"no\", \"ports\": [{ \"target\": 80, \"published\": \"80\" }]", false, "none", null)]
    [InlineData("\"restart\": \"on-failure:5\"", false, "on-failure", 5ul)]
    [InlineData("\"restart\": \"on-failure\", \"healthcheck\": { \"test\": [\"CMD\", \"ok\"] }", false, "any", null)]
    [InlineData("\"restart\": \"unless-stopped\"", false, "any", null)]
    [InlineData("\"tty\": true", false, "any", null)]
    public void A_service_is_started_again_as_the_project_says(string settings, bool isJob, string condition, ulong? attempts)
    {
        var service = Assert.Single(Of($$"""
            "web": { "image": "web:1", {{settings}} }
            """).Services);
        var policy = service.Spec.TaskTemplate.RestartPolicy!;
        Assert.Equal((isJob, condition, attempts), (service.IsJob, policy.Condition, policy.MaxAttempts));
    }

    [Fact]
    public void A_port_for_one_address_is_not_opened_to_all()
    {
        var deployment = Of("""
            "web": { "image": "web:1", "ports": [{ "target": 80, "published": "8080", "mode": "ingress" }, { "target": 9000, "published": "9000", "host_ip": "127.0.0.1" }] }
            """);
        var port = Assert.Single(deployment.Services[0].Spec.EndpointSpec!.Ports!);
        Assert.Equal((80u, 8080u, "tcp", "ingress"), (port.TargetPort, port.PublishedPort, port.Protocol, port.PublishMode));
        Assert.Contains(": skep service port-forward shop_web 9000:9000",
            deployment.Findings[0].Text, StringComparison.Ordinal);
        Assert.Contains("x-ports or mode: host", Assert.Single(deployment.Findings.Skip(1)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Files_of_the_project_are_configs_whose_names_change_with_the_content()
    {
        const string Mounted = """
            "web": { "image": "web:1", "volumes": [{ "type": "bind", "source": "/srv/shop/conf", "target": "/etc/web" }, { "type": "bind", "source": "/srv/shop/uploads", "target": "/uploads" }, { "type": "bind", "source": "/etc/localtime", "target": "/etc/localtime", "read_only": true }] }
            """;
        _project.Add("conf/a/site.conf", "one").Add("conf/run.sh", "#!", mode: "755");
        var first = Of(Mounted);
        var container = first.Services[0].Spec.TaskTemplate.ContainerSpec!;
        Assert.Equal([("/etc/web/a/site.conf", 0x1a4u), ("/etc/web/run.sh", 0x1edu)], container.Configs!.Select(config => (config.File!.Name, config.File.Mode)));
        Assert.Equal([("tmpfs", ""), ("volume", "shop_uploads"), ("bind", "/etc/localtime")], container.Mounts!.Select(mount => (mount.Type, mount.Source)));
        Assert.Equal(["shop_uploads"], first.Services[0].Data);
        Assert.Equal(first.Services[0].Spec.Labels![Labels.Version], Of(Mounted).Services[0].Spec.Labels![Labels.Version]);

        _project.Add("conf/a/site.conf", "two");
        var second = Of(Mounted);
        Assert.NotEqual(first.Services[0].Spec.Labels![Labels.Version], second.Services[0].Spec.Labels![Labels.Version]);
        Assert.DoesNotContain(second.Configs[0].Name, first.Configs.Select(config => config.Name));
        Assert.All(first.Configs, config => Assert.InRange(config.Name.Length, 1, 64));
    }

    [Fact]
    public void What_a_cluster_cannot_do_is_refused_by_its_place_and_with_another_way()
    {
        _project.Add("big/").Problems["/srv/shop/big"] = "it is too large";
        var deployment = Of("""
            "web": { "image": "web:1", "pid": "service:db", "devices": [{ "source": "tun" }], "network_mode": "service:db", "mac_address": "", "volumes": [{ "type": "bind", "source": "/srv/shop/big", "target": "/big", "read_only": true }] },
            "built": { "build": { "context": "." } }
            """);
        Assert.Equal(["services.built.build", "services.web.devices", "services.web.mac_address", "services.web.network_mode", "services.web.pid", "services.web.volumes"],
            deployment.Findings.Where(finding => finding.IsRefusal).Select(finding => finding.Place).Order(StringComparer.Ordinal));
        Assert.All(deployment.Findings, finding => Assert.NotEmpty(finding.Text));
    }

    [Fact]
    public void A_container_is_what_it_is_on_one_host()
    {
        var spec = Of("""
            "db": { "image": "db:1", "command": ["-c", "a"], "entrypoint": ["/run"], "environment": { "B": "2", "A": null }, "container_name": "shop-db", "hostname": "h", "user": "70", "stop_grace_period": "1m30s",
                "shm_size": "268435456", "tmpfs": ["/run:size=16M,mode=1750,exec"], "ulimits": { "nofile": { "soft": 1, "hard": 2 }, "nproc": 3 }, "extra_hosts": ["a=10.0.0.1", "b:10.0.0.2"], "security_opt": ["no-new-privileges:true"],
                "healthcheck": { "test": ["CMD", "ok"], "interval": "5s", "retries": 3 }, "cpus": 0.5, "deploy": { "resources": { "limits": { "memory": "1024" } } }, "secrets": [{ "source": "key", "target": "/run/secrets/key" }],
                "networks": { "back": { "aliases": ["database"] } }, "logging": { "driver": "json-file", "options": { "max-size": "5m" } } }
            """, """, "secrets": { "key": { "environment": "TOKEN" } }, "networks": { "back": { "name": "shop_back", "driver": "bridge", "ipam": {} } }""");
        var (template, container) = (spec.Services[0].Spec.TaskTemplate, spec.Services[0].Spec.TaskTemplate.ContainerSpec!);
        Assert.Equal([["/run"], ["-c", "a"], ["A", "B=2"]], new[] { container.Command!, container.Args!, container.Env! });
        Assert.Equal(90_000_000_000, container.StopGracePeriod);
        Assert.Equal([("/run", 16L << 20, 0x3e8u), ("/dev/shm", 268435456, 0x3ffu)], container.Mounts!.Select(mount => (mount.Target, mount.TmpfsOptions!.SizeBytes, mount.TmpfsOptions.Mode)));
        Assert.Equal(["exec"], container.Mounts![0].TmpfsOptions!.Options![0]);
        Assert.Equal([("nofile", 1L, 2L), ("nproc", 3, 3)], container.Ulimits!.Select(limit => (limit.Name, limit.Soft, limit.Hard)));
        Assert.Equal(["10.0.0.1 a", "10.0.0.2 b"], container.Hosts);
        Assert.True(container.Privileges!.NoNewPrivileges);
        Assert.Equal((500_000_000, 1024), (template.Resources!.Limits!.NanoCPUs, template.Resources.Limits.MemoryBytes));
        Assert.Equal(["db", "shop-db", "database"], Assert.Single(template.Networks!).Aliases);
        Assert.Equal("overlay", Assert.Single(spec.Networks).Driver);
        Assert.Equal("key", Assert.Single(container.Secrets!).File!.Name);
        Assert.Equal("t", Encoding.UTF8.GetString(Assert.Single(spec.Secrets).Content));
    }

    [Fact]
    public void Ignored_settings_are_reported()
    {
        _project.Add("/srv/settings/db.conf");
        var deployment = Of("""
            "web": { "image": "web:1", "cpu_shares": 512, "x-team": "a", "healthcheck": { "test": ["CMD", "ok"], "colour": "red" }, "networks": { "default": { "priority": 1000 } },
                "depends_on": { "db": { "condition": "service_started", "restart": true } }, "deploy": { "resources": { "limits": { "cpus": 0.5, "shares": 3 } } } },
            "db": { "image": "db:1", "volumes": [{ "type": "bind", "source": "/srv/media", "target": "/media", "bind": { "create_host_path": true } }, { "type": "bind", "source": "/srv/settings/db.conf", "target": "/db.conf", "read_only": true }] }
            """, """, "networks": { "default": { "name": "shop_default", "driver_opts": { "com.docker.network.bridge.name": "br0" } } }""");
        Assert.DoesNotContain(deployment.Findings, finding => finding.IsRefusal);
        Assert.Equal(
            [
                "networks.default.driver_opts", "services.db.volumes", "services.web.cpu_shares",
                "services.web.deploy.resources.limits.shares", "services.web.healthcheck.colour", "services.web.networks.priority",
            ],
            deployment.Findings.Select(finding => finding.Place).Order(StringComparer.Ordinal));
        Assert.Equal(["db"], deployment.Services.Single(service => service.Key == "web").RestartsWith);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(""", "bind": {}""", null)]
    public void A_long_bind_mount_is_created_unless_that_is_turned_off(string options, bool? isCreated)
    {
        var web = Of($$""" "web": { "image": "w", "volumes": [{ "type": "bind", "source": "/srv/new", "target": "/c"{{options}} }] }""");
        Assert.Equal(isCreated, web.Services[0].Spec.TaskTemplate.ContainerSpec!.Mounts![0].BindOptions?.CreateMountpoint);
    }

    [Theory]
    [InlineData("always", "any")]
    [InlineData("unless-stopped", "any")]
    [InlineData("no", "none")]
    public void Restart_conditions_may_be_those_of_the_restart_key(string given, string condition)
    {
        var web = Of($$""" "web": { "image": "w", "deploy": { "restart_policy": { "condition": "{{given}}" } } }""");
        Assert.Equal(condition, web.Services[0].Spec.TaskTemplate.RestartPolicy!.Condition);
    }

    [Fact]
    public void New_services_get_their_container_name_and_log_options_and_those_of_0_3_are_not_restarted()
    {
        const string Db = """ "db": { "image": "db:1", "logging": { "options": { "max-size": "1m" } } }""";
        (bool, string?) Translate(string services) => _project.Translate(services).Services[0].Spec.TaskTemplate is var task
            ? (task.Networks![0].Aliases!.Contains("shop-db-1"), task.LogDriver?.Options?["max-size"])
            : default;
        var running = _project.Deploy(Db).Services[0].Spec.TaskTemplate;
        Assert.Equal((true, "1m"), Translate(Db));

        (running.Networks![0].Aliases, running.LogDriver) = (["db"], null);
        Assert.Equal((false, null), Translate(Db));
        Assert.Equal((true, null), Translate(Db + """, "web": { "image": "w", "environment": { "DB": "shop-db-1:5432" } }"""));
    }

    [Fact]
    public void A_service_with_the_bridge_mode_gets_a_network_that_is_created()
    {
        var web = Of(""" "web": { "image": "w", "network_mode": "bridge" }""");
        Assert.Equal(Assert.Single(web.Networks).Name, Assert.Single(web.Services[0].Spec.TaskTemplate.Networks!).Target);
    }

    [Fact]
    public void Folders_of_a_host_are_made_and_names_are_such_as_a_cluster_takes()
    {
        var deployment = Of("""
            "app.web": { "image": "web:1", "networks": { "meet.shop": null }, "volumes": [{ "type": "bind", "source": "/srv/media", "target": "/media", "bind": { "create_host_path": true } }, { "type": "bind", "source": "/var/run/docker.sock", "target": "/var/run/docker.sock", "bind": { "create_host_path": true } }] }
            """, """, "networks": { "meet.shop": { "name": "shop_meet.shop" } }""");
        var spec = Assert.Single(deployment.Services).Spec;
        Assert.Equal(("shop_app-web", "shop_meet-shop", "shop_meet-shop"), (spec.Name, Assert.Single(deployment.Networks).Name, Assert.Single(spec.TaskTemplate.Networks!).Target));
        Assert.Equal([true, null], spec.TaskTemplate.ContainerSpec!.Mounts!.Select(mount => mount.BindOptions?.CreateMountpoint));
        Assert.InRange(ClusterName.Of(new string('a', 80)).Length, 60, 63);
    }

    [Theory]
    [InlineData("", "db.{{.Task.ID}}", null)]
    [InlineData("\"container_name\": \"pg\", \"healthcheck\": { \"test\": [\"CMD\", \"pg_isready\", \"-h\", \"pg\"] },", "pg.{{.Task.ID}}", null)]
    [InlineData("\"hostname\": \"main\", \"environment\": { \"LISTEN\": \"tcp://db:1\" },", "main", "0.0.0.0 db")]
    [InlineData("\"ports\": [{ \"target\": 1 }], \"command\": [\"--listen=db:1\"],", "", "0.0.0.0 db")]
    [InlineData("\"scale\": 3, \"deploy\": { \"endpoint_mode\": \"dnsrr\" }, \"command\": [\"--peers=db\"],", "", null)]
    [InlineData("\"network_mode\": \"host\",", "", null)]
    public void A_task_resolves_its_own_name_without_the_clusters_dns(string settings, string hostname, string? host)
    {
        var container = Of($$""" "db": { {{settings}} "image": "db:1" }""").Services[0].Spec.TaskTemplate.ContainerSpec!;
        Assert.Equal((hostname, host), (container.Hostname, container.Hosts?.Single()));
    }

    [Theory]
    [InlineData("Hello {{ title }}", "Hello {{\"{{\"}} title }}")]
    [InlineData("{{.Node.Hostname}}", "{{.Node.Hostname}}")]
    [InlineData("{{`{{`}}", "{{`{{`}}")]
    public void Braces_in_a_variable_stay_text_unless_they_are_for_swarm(string value, string expected) => Assert.Equal(
        [$"A={expected}"], Of($$""" "web": { "image": "web:1", "environment": { "A": "{{value}}" } }""").Services[0].Spec.TaskTemplate.ContainerSpec!.Env);

    [Theory]
    [InlineData("256")]
    [InlineData("\"0400\"")]
    public void Every_version_of_compose_gives_the_same_mode_and_limit(string mode)
    {
        var container = Of($$""" "web": { "image": "web:1", "ulimits": { "core": {} }, "secrets": [{ "source": "key", "mode": {{mode}} }] }""",
            """, "secrets": { "key": { "environment": "TOKEN" } }""").Services[0].Spec.TaskTemplate.ContainerSpec!;
        Assert.Equal((256u, 0, 0), (container.Secrets![0].File!.Mode, container.Ulimits![0].Soft, container.Ulimits[0].Hard));
    }

    [Theory]
    [InlineData("[\"9091\"]", "9091")]
    [InlineData("[\"80/tcp\", \"53/udp\"]", "80")]
    [InlineData("[\"80\", \"443\"]", null)]
    [InlineData("[]", "5678")]
    public void A_Traefik_router_without_a_port_gets_the_only_exposed_one(string expose, string? port)
    {
        var service = $$""" "web": { "image": "web:1", "expose": {{expose}}, "labels": { "traefik.http.routers.a.rule": "Host(`a`)" } } """;
        string? PortOf(Deployment deployment) => deployment.Services[0].Spec.Labels!.GetValueOrDefault("traefik.http.services.a.loadbalancer.server.port");
        var image = new ImageSettings([], [], HasHealthCheck: false, RunsAsRoot: true) { ExposedPorts = ["5678/tcp"] };
        _project.State = _project.State with { Images = new Dictionary<string, ImageSettings?> { ["web:1"] = image } };
        Assert.Equal(port, PortOf(_project.Deploy(service)));

        _project.State = _project.State with { Images = new Dictionary<string, ImageSettings?>() };
        Assert.Equal(port, PortOf(Of(service)));
    }

    [Fact]
    public void An_isolated_project_has_its_own_network_to_the_edges()
    {
        const string Web = """ "web": { "image": "web:1", "labels": { "traefik.http.routers.a.rule": "Host(`a`)" } } """;
        var networks = Of(Web, """, "x-isolate-routes": true""").Services[0].Spec.TaskTemplate.Networks!;
        Assert.Equal(["shop_default", "skep-edge_services-shop"], networks.Select(network => network.Target));
        Assert.Contains(Of(Web, """, "x-isolate-routes": [1]""").Findings, finding => finding.IsRefusal);
        Assert.Contains(Of(Web, """, "x-isolate-route": true""").Findings, finding => finding.Text.Contains("write x-isolate-routes"));
        Assert.Contains(Of(Web, """, "x-isolate-routes": true, "networks": {"proxy": {"name": "skep-edge_services", "external": true}}""").Findings,
            finding => finding is { IsRefusal: true, Place: "networks.proxy" });
    }

    [Theory]
    [InlineData("pihole")]
    [InlineData("10.0.0.2:5353")]
    public void A_name_server_that_is_no_address_is_refused(string server)
    {
        var findings = Of($$""" "web": { "image": "web:1", "dns": ["10.0.0.53", "{{server}}"] }""").Findings;
        var refusal = Assert.Single(findings, finding => finding.IsRefusal);
        Assert.Equal("services.web.dns", refusal.Place);
        Assert.StartsWith($"'{server}' is not an IP address", refusal.Text, StringComparison.Ordinal);
    }

    /// <summary>Older versions of Compose keep the empty value of an unset variable.</summary>
    [Fact]
    public void An_empty_name_server_is_dropped()
    {
        var deployment = Of(""" "web": { "image": "web:1", "dns": ["", "fd00::53"] }""");
        Assert.DoesNotContain(deployment.Findings, finding => finding.IsRefusal);
        Assert.Equal(["fd00::53"], deployment.Services[0].Spec.TaskTemplate.ContainerSpec!.DNSConfig!.Nameservers!);
    }

    private Deployment Of(string services, string rest = "") => _project.Translate(services, rest);
}
