using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>What skep deploy builds, and what that restarts.</summary>
[Long(Part.Deployments)]
public sealed class BuildTests(SecondCluster second) : SecondClusterTest(second)
{
    private const string Quick = "x-quick: &quick { stop_signal: KILL, deploy: { update_config: { monitor: 1s } } }";

    private const string Project = $$"""
        {{Quick}}
        services:
          db: { <<: *quick, build: { context: ., target: db } }
          web: { <<: *quick, build: { context: ., target: web }, image: app }
          worker: { <<: *quick, image: "app:latest" }
        """;

    /// <summary>No two builds of it are the same.</summary>
    private const string Dockerfile = """
        FROM box:1 AS db
        COPY schema /file
        RUN head -c 16 /dev/urandom >/random
        CMD ["sleep", "1d"]
        FROM box:1 AS web
        COPY page /file
        CMD ["sleep", "1d"]
        """;

    [Fact]
    public async Task Unchanged_sources_restart_nothing_whoever_builds_them()
    {
        using var ann = new Workstation(Cluster);
        using var bob = new Workstation(Cluster) { Builder = "h2", Compose = "5", HasBuildx = true };
        foreach (var workstation in new[] { ann, bob })
        {
            workstation.Write("compose.yaml", Project);
            workstation.Write("Dockerfile", Dockerfile);
            await workstation.RunAsync("echo one >schema; echo one >page; git init -q; date +%N >.git/description");
        }
        await StartRegistryAsync(ann);
        Assert.Matches(@"building db, web for linux/\w+ on h1", await ann.RunAsync("skep deploy -y"));
        var db = await TasksAsync("shop_db");

        Assert.Empty(await ChangesAsync(bob, "touch -d 2001-01-01 schema; chmod g+w page; skep deploy -y --json"));
        Assert.Equal(["shop_web", "shop_worker"], await ChangesAsync(bob, "echo two >page; skep deploy -y --json"));
        Assert.Equal("two", await FileAsync("shop_worker"));
        Assert.Empty(await ChangesAsync(ann, "echo two >page; docker builder prune -af >&2; docker rmi shop-db >&2; skep deploy -y --json"));
        Assert.Equal(db, await TasksAsync("shop_db"));

        Assert.Equal(["shop_db"], await ChangesAsync(bob, "skep deploy db --rebuild -y --json"));
        Assert.Empty(await ChangesAsync(ann, "skep deploy -y --json"));
        Assert.Equal(["shop_db"], await ChangesAsync(ann, "echo two >schema; skep deploy -y --json -f - <compose.yaml"));
        Assert.Equal("two", await FileAsync("shop_db"));
        await Cluster.MakeAnew();
    }

    [Fact]
    public async Task An_image_whose_tag_has_no_hash_is_kept_and_others_find_it_from_then_on()
    {
        using var ann = new Workstation(Cluster);
        using var bob = new Workstation(Cluster) { Builder = "h2" };
        foreach (var workstation in new[] { ann, bob })
        {
            workstation.Write("compose.yaml", $"{Quick}\nservices: {{ web: {{ <<: *quick, build: . }} }}");
            workstation.Write("Dockerfile", "FROM box:1\nCMD [\"sleep\", \"1d\"]");
        }
        await StartRegistryAsync(ann);
        // This is the tag that release 0.2.0 gives it.
        var pushed = await ann.RunAsync("""
            BUILDX_NO_DEFAULT_ATTESTATIONS=1 docker compose build >&2
            id=$(docker image inspect shop-web -f '{{.Id}}' | cut -c8-19)
            docker tag shop-web shop/web:$id; skep image push shop/web:$id --json
            """);

        await ann.RunAsync("skep deploy -y");
        var image = await Cluster.Docker("service inspect shop_web -f {{.Spec.TaskTemplate.ContainerSpec.Image}}");
        Assert.Equal((string?)JsonNode.Parse(pushed)!["image"], image.Out.Trim());
        Assert.Empty(await ChangesAsync(bob, "skep deploy -y --json"));
        await Cluster.MakeAnew();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_changed_base_image_leads_to_a_new_build(bool hasBuildx)
    {
        using var ann = new Workstation(Cluster) { HasBuildx = hasBuildx };
        ann.Write("compose.yaml", $$"""
            {{Quick}}
            services:
              app: { <<: *quick, build: app }
              base: { build: base, image: shop-base, deploy: { replicas: 0 } }
            """);
        ann.Write("app/Dockerfile", "FROM shop-base\nCMD [\"sleep\", \"1d\"]");
        ann.Write("base/Dockerfile", "FROM by-hand\nRUN echo one >>/file");
        const string ByHand = "printf 'FROM box:1\\nRUN echo %s >/file' $word | docker build -qt by-hand - >&2";
        await StartRegistryAsync(ann);
        await ann.RunAsync($"word=a; {ByHand}; skep deploy -y");
        await ann.RunAsync("sed -i s/one/two/ base/Dockerfile; skep deploy -y app");
        Assert.Equal("a\ntwo", await FileAsync("shop_app"));
        await ann.RunAsync($"word=b; {ByHand}; skep deploy -y app");
        Assert.Equal("b\ntwo", await FileAsync("shop_app"));
        await Cluster.MakeAnew();
    }

    [Fact]
    public async Task Only_rebuild_pulls_a_newer_base_image()
    {
        const string Base = "127.0.0.1:5000/base:1";
        using var ann = new Workstation(Cluster);
        ann.Write("../registry.yml", "{ version: 0.1, storage: { inmemory: {} }, http: { addr: \"127.0.0.1:5000\" } }");
        ann.Write("compose.yaml", $"{Quick}\nservices: {{ web: {{ <<: *quick, build: . }} }}");
        ann.Write("Dockerfile", $"FROM {Base}\nCMD [\"sleep\", \"1d\"]");
        var registry = await Monitoring.ProgramAsync("docker-registry", "docker-registry");
        await Cluster.Hosts.Start("h1", "registry", registry, "serve", $"{ann.Folder}/../registry.yml");
        await StartRegistryAsync(ann);
        const string Publish = $"printf 'FROM box:1\\nRUN echo %s >/file' $word | docker build -qt {Base} -; docker push -q {Base}";

        await ann.RunAsync($"word=old; {Publish}; skep deploy -y; docker tag {Base} old");
        await ann.RunAsync($"word=new; {Publish}; docker tag old {Base}");
        Assert.Empty(await ChangesAsync(ann, "skep deploy -y --json"));
        await ann.RunAsync("skep deploy -y --rebuild");
        Assert.Equal("new", await FileAsync("shop_web"));
        await Cluster.MakeAnew();
    }

    [Fact]
    public async Task The_plan_says_what_is_not_built_and_what_no_node_can_run()
    {
        using var ann = new Workstation(Cluster) { HasBuildx = true };
        ann.Write("compose.yaml", """
            services:
              api: { build: ., image: "127.0.0.1:1/acme/api" }
              web: { build: ., platform: linux/s390x }
            """);
        ann.Write("Dockerfile", "FROM scratch\nCOPY compose.yaml /");
        var plan = await ann.RunAsync("skep deploy --dry-run");
        Assert.Contains("note: services.api.build: it is not built", plan, StringComparison.Ordinal);
        Assert.Contains("warning: web is built for linux/s390x, but its nodes are linux/", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_image_is_built_for_the_architecture_of_its_nodes()
    {
        using var ann = new Workstation(Cluster) { HasBuildx = true };
        await StartRegistryAsync(ann);
        await using var pi = new SimulatedNode();
        await pi.JoinAsync(Cluster, "pi", "aarch64");
        await Cluster.Docker("node update --label-add kind=small pi");
        ann.Write("compose.yaml", """
            services:
              web: { build: ., command: /app, deploy: { placement: { constraints: [node.labels.kind==small] } } }
            """);
        ann.Write("Dockerfile", """
            FROM --platform=$BUILDPLATFORM box:1 AS build
            ARG TARGETARCH
            RUN echo $TARGETARCH >/app
            FROM scratch
            COPY --from=build /app /
            """);

        Assert.Contains("building web for linux/arm64 on h1", await ann.RunAsync("skep deploy -y"), StringComparison.Ordinal);
        Assert.Equal(["pi"], (await Cluster.Docker("service ps shop_web --format {{.Node}}")).Lines);
        const string Platforms = "{{range.Spec.TaskTemplate.Placement.Platforms}}{{.Architecture}}{{end}}";
        Assert.Equal(["arm64"], (await Cluster.Docker($"service inspect shop_web -f {Platforms}")).Lines);

        // Without the constraint, it stays on the nodes that can run that image.
        ann.Write("compose.yaml", "services: { web: { build: ., command: /app, deploy: { replicas: 3 } } }");
        Assert.Contains("nodes with linux/amd64 do not run it", await ann.RunAsync("skep deploy -y"), StringComparison.Ordinal);
        Assert.Equal(["pi", "pi", "pi"], (await Cluster.Docker("service ps shop_web -f desired-state=running --format {{.Node}}")).Lines);
        await Cluster.MakeAnew();
    }

    /// <summary>The lab's kernel has no routing mesh.</summary>
    private async Task StartRegistryAsync(Workstation workstation) =>
        await workstation.RunAsync($"skep image up --every-node --image {await Monitoring.LoadAgentAsync(Cluster.Hosts)}");

    private static async Task<string[]> ChangesAsync(Workstation workstation, string script) =>
    [
        .. JsonNode.Parse(await workstation.RunAsync(script))!["services"]!.AsArray()
            .Where(service => (string?)service!["change"] != "none")
            .Select(service => (string)service!["name"]!),
    ];

    private async Task<string> TasksAsync(string service) => (await Cluster.Docker($"service ps -q {service}")).Out;

    /// <summary>The content of /file in the service's running task.</summary>
    private async Task<string> FileAsync(string service)
    {
        var task = (await Cluster.Docker($"service ps -q -f desired-state=running {service}")).Lines[0];
        var node = (await Cluster.Docker($"service ps -f id={task} --format {{{{.Node}}}} {service}")).Lines[0];
        var container = await Cluster.Docker($"inspect -f {{{{.Status.ContainerStatus.ContainerID}}}} {task}");
        return (await Cluster.Engine(node, $"exec {container.Out.Trim()} cat /file")).Out.Trim();
    }
}
