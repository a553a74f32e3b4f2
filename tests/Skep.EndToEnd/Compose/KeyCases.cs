using static Skep.EndToEnd.Compose.Support;

namespace Skep.EndToEnd.Compose;

/// <summary>Every service key of the Compose Specification, and what Skep makes of it.</summary>
public static class KeyCases
{
    /// <summary>The keys of the project beside its services.</summary>
    public const string TopLevel = """
        x-data-folders: [./seeded, ./app.ini]
        networks: { back: {} }
        volumes: { named: {} }
        configs: { site: { content: "a $$ b" } }
        secrets: { key: { environment: FROM_DOTENV } }
        """;

    /// <summary>Makes the project's other files. $1 is the round.</summary>
    public const string Files = """
        set -e
        mkdir -p conf/sub site/empty site/private uploads seeded out outer/inner "my docs" build
        echo "version $1" | tee conf/shop.conf conf/sub/more.conf site/index.html single.conf >/dev/null
        printf '#!/bin/sh\necho ran\n' >conf/run.sh; chmod 755 conf/run.sh
        echo hidden >site/private/key; chmod 600 site/private/key; chmod 750 site/private; chown -R 70:71 site/private
        : >site/__init__.py; ln -sf index.html site/link; ln -sf /nowhere site/dangling; echo ü >site/größe
        [ "$1" = 1 ] && echo old >site/removed || rm site/removed
        chown 70:71 single.conf; chmod 640 single.conf
        : >uploads/.gitkeep; chown 1000:1000 out
        [ -e seeded/app.ini ] || { echo first >seeded/app.ini; chown -R 70:71 seeded; }
        [ -e acme.json ] || { : >acme.json; echo first >app.ini; chown 70:71 acme.json app.ini; chmod 600 app.ini; }
        echo FROM_DOTENV=s3cret >.env; echo "FROM_FILE=$1" >web.env; echo from.file=yes >web.labels
        printf 'services: { base: { environment: { EXTENDED: "yes" } } }' >base.yaml
        """;

    public static IReadOnlyList<KeyCase> All { get; } =
    [
        new("annotations", "{ a: b }", Refused),
        new("attach", "false"),
        new("blkio_config", "{ weight: 300 }", Noted),
        new("cap_add", "[NET_ADMIN]"),
        new("cap_drop", "[CHOWN, NET_RAW]"),
        new("cgroup", "host", Granted, Variant: "host"),
        new("cgroup_parent", "other", Refused),
        new("command", "[sh, -c, 'sleep 1d # $$A', '', 'two words']"),
        new("configs", "[{ source: site, target: /etc/site.conf, uid: '70', mode: 0440 }]", Probe: Tree("/etc/site.conf")),
        new("container_name", "named-box", Probe: "nslookup -type=a named-box. | grep -c '^Name:'"),
        new("cpu_count", "1", Noted),
        new("cpu_percent", "50", Noted),
        new("cpu_period", "100000", Noted),
        new("cpu_quota", "50000", Noted),
        new("cpu_rt_period", "1000000", Noted),
        new("cpu_rt_runtime", "950000", Noted),
        new("cpu_shares", "512", Noted),
        new("cpus", "0.5", Probe: "inspect {{.HostConfig.NanoCpus}}"),
        new("cpuset", "'0'", Noted),
        new("credential_spec", "{ file: spec.json }", Refused),
        new("depends_on", "{ healthcheck: { condition: service_healthy } }", Probe: "nslookup -type=a healthcheck. | grep -c '^Name:'"),
        new("depends_on", "{ attach: { condition: service_started, restart: true } }", Variant: "restart"),
        new("deploy", "{ resources: { limits: { memory: 64M, pids: 50 } } }", Probe: "inspect {{.HostConfig.Memory}} {{.HostConfig.PidsLimit}}"),
        new("develop", "{ watch: [{ action: restart, path: ./conf }] }"),
        new("device_cgroup_rules", "['c 1:3 mr']", Granted),
        new("devices", "[/dev/null]", Granted),
        new("dns", "[192.0.2.53]", Probe: "inspect {{.HostConfig.Dns}}"),
        new("dns_opt", "[use-vc]", Probe: "grep -c use-vc /etc/resolv.conf"),
        new("dns_search", "[example.test]", Probe: "grep ^search /etc/resolv.conf"),
        new("domainname", "example.test", Refused),
        new("entrypoint", "[sleep, 2d]"),
        new("entrypoint", "[]", Variant: "empty"),
        new("env_file", "web.env"),
        new("environment", """{ A: "{{ title }}", B: "$$x 'y' \"z\"\nü", C: "", D: null, FROM_IMAGE: other }"""),
        new("expose", "['80']"),
        new("extends", "{ file: base.yaml, service: base }"),
        new("external_links", "[other]", Refused),
        new("extra_hosts", "['old=192.0.2.1', 'six=2001:db8::1']", Probe: "grep -E 'old|six' /etc/hosts | sort"),
        new("gpus", "all", Granted),
        new("group_add", "['70']"),
        new("healthcheck", "{ test: [CMD, nc, -w1, healthcheck, '80'], interval: 1s, start_period: 10m, start_interval: 1s }",
            Probe: "inspect {{json .Config.Healthcheck}} {{.State.Health.Status}}") { With = "command: [httpd, -f]" },
        new("hostname", "fixed", Probe: "hostname; echo $HOSTNAME"),
        new("image", "box:1") { With = "command: [sleep, 1d]" },
        new("image", "store:1", Probe: Tree("/data"), Variant: "with VOLUME") { Write = "echo kept >/data/rows" },
        new("init", "true"),
        new("ipc", "host", Granted, Variant: "host"),
        new("ipc", "'service:attach'", Refused, Variant: "service"),
        new("isolation", "default"),
        new("label_file", "web.labels", Probe: """inspect {{index .Config.Labels "from.file"}}"""),
        new("labels", "{ team: a }", Probe: "inspect {{.Config.Labels.team}}"),
        new("links", "['attach:nickname']", Probe: "nslookup -type=a nickname. | grep -c '^Name:'"),
        new("logging", "{ driver: local, options: { max-size: 1m } }", Probe: "inspect {{.HostConfig.LogConfig}}"),
        new("logging", "{ options: { max-size: 1m } }", Probe: "inspect {{.HostConfig.LogConfig}}", Variant: "no driver"),
        new("mac_address", "02:42:ac:11:65:43", Refused),
        new("mem_limit", "64m", Probe: "inspect {{.HostConfig.Memory}}"),
        new("mem_reservation", "32m", Noted),
        new("mem_swappiness", "10", Noted),
        new("memswap_limit", "128m", Noted) { With = "mem_limit: 64m" },
        new("models", "[llm]", Refused),
        new("network_mode", "host", Probe: "ls /sys/class/net | grep -x docker0", Variant: "host"),
        new("network_mode", "none", Noted, Variant: "none"),
        new("network_mode", "'service:attach'", Refused, Variant: "service"),
        new("networks", "{ back: { aliases: [hidden] } }", Probe: "for n in hidden attach; do nslookup -type=a $n. | grep -c '^Name:'; done"),
        new("networks", "{ back: { ipv4_address: 192.0.2.9 } }", Noted, Variant: "fixed address"),
        new("oom_kill_disable", "true", Noted),
        new("oom_score_adj", "100", Probe: "cat /proc/1/oom_score_adj"),
        new("pid", "host", Granted, Variant: "host"),
        new("pid", "'service:attach'", Refused, Variant: "service"),
        new("pids_limit", "40", Probe: "inspect {{.HostConfig.PidsLimit}}"),
        new("platform", "linux"),
        new("ports", "[{ target: 80, published: 8099, mode: host }]", Probe: "inspect {{range .NetworkSettings.Ports}}{{(index . 0).HostPort}}{{end}}", Variant: "mode: host"),
        new("ports", "['8098:80']", Noted, Variant: "routing mesh"),
        new("ports", "['127.0.0.1:8097:80']", Noted, Variant: "one address"),
        new("post_start", "[{ command: 'true' }]", Refused),
        new("pre_start", "[{ command: 'true' }]", Refused),
        new("pre_stop", "[{ command: 'true' }]", Refused),
        new("privileged", "true", Granted),
        new("profiles", "[on]"),
        new("provider", "{ type: cloud }", Refused),
        new("pull_policy", "never"),
        new("pull_refresh_after", "1h"),
        new("read_only", "true", Probe: "touch /x 2>&1"),
        new("restart", "always", Probe: "test -e /ran && echo once"),
        new("runtime", "nvidia", Granted, Variant: "nvidia"),
        new("runtime", "runc", Refused, Variant: "other"),
        new("scale", "2"),
        new("secrets", "[{ source: key, uid: '70', gid: '71', mode: 0400 }]", Probe: Tree("/run/secrets/key")),
        new("security_opt", "['no-new-privileges:true', 'seccomp=unconfined']"),
        new("shm_size", "32m", Probe: "df -k /dev/shm | awk 'END { print $2 }'; stat -c %a /dev/shm"),
        new("stdin_open", "true", Probe: "inspect {{.Config.OpenStdin}}"),
        // An engine applies it when it stops the task, and the container cannot see it.
        new("stop_grace_period", "3s"),
        new("stop_signal", "SIGUSR1", Probe: "inspect {{.Config.StopSignal}}") { With = "stop_grace_period: 1s" },
        new("storage_opt", "{ size: 1G }", Noted),
        new("sysctls", "{ net.core.somaxconn: 77 }", Probe: "cat /proc/sys/net/core/somaxconn"),
        new("tmpfs", "['/scratch:size=4m,mode=750,exec']", Probe: "grep ' /scratch ' /proc/mounts"),
        new("tty", "true", Probe: "readlink /proc/1/fd/0"),
        new("ulimits", "{ core: 0, nofile: { soft: 100, hard: 200 } }"),
        new("use_api_socket", "true", Refused),
        new("user", "'70:71'"),
        new("userns_mode", "host", Refused),
        new("uts", "host", Granted),
        new("volumes", "['named:/data']", Probe: Tree("/data"), Variant: "named") { Write = "echo kept >/data/rows" },
        new("volumes", "[/cache]", Probe: Tree("/cache"), Variant: "anonymous") { Write = "echo kept >/cache/rows" },
        new("volumes", "['./conf:/etc/web:ro']", Probe: $"{Tree("/etc/web")}; /etc/web/run.sh; touch /etc/web/new 2>&1", Variant: "small folder"),
        new("volumes", "['./site:/etc/web:ro']", Probe: $"{Tree("/etc/web")}; touch /etc/web/new 2>&1", Variant: "any folder"),
        new("volumes", "['./single.conf:/etc/web/default.conf:ro']", Probe: Tree("/etc/web"), Variant: "file"),
        new("volumes", "['./conf:/etc/web']", Noted, Variant: "code without :ro"),
        new("volumes", "['./uploads:/up', './my docs:/docs']", Probe: "cat /up/photo /docs/letter", Variant: "empty folder")
        {
            Write = "echo kept | tee /up/photo /docs/letter",
        },
        new("volumes", "['./out:/etc/web']", Probe: Tree("/etc/web"), Variant: "owned folder") { With = "user: '1000'", Write = "echo kept >/etc/web/report" },
        new("volumes", "['./seeded:/config']", Probe: Tree("/config"), Variant: "x-data-folders") { With = "user: '70'", Write = "echo saved >>/config/app.ini" },
        new("volumes", "['./acme.json:/var/acme.json', './app.ini:/etc/app.ini']",
            Probe: Tree("/var/acme.json /etc/app.ini"), Variant: "data file")
        {
            With = "user: '70'",
            Write = "echo saved | tee -a /var/acme.json /etc/app.ini",
        },
        new("volumes", "['./outer:/outer', './outer/inner:/inner']", Probe: "cat /inner/rows", Variant: "nested") { Write = "echo shared >/outer/inner/rows" },
        new("volumes_from", "[attach]", Refused),
        new("working_dir", "/etc"),
    ];

    /// <summary>Prints owner, mode and content of everything at a path.</summary>
    private static string Tree(string path) =>
        $"find {path} | sort | while read -r f; do stat -c '%N %F %u:%g %a' \"$f\"; [ -L \"$f\" ] || [ -d \"$f\" ] || cat \"$f\"; done";
}
