using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>What a small change costs, and what a failed one shows. bench/everyday measures the times.</summary>
[Long(Part.Deployments)]
public sealed class EverydayLoopTests(SecondCluster second) : SecondClusterTest(second)
{
    private const string Quick = """
        x-quick: &quick
          stop_signal: KILL
          deploy: { endpoint_mode: dnsrr, update_config: { monitor: 3s }, placement: { constraints: [node.hostname==h1] } }
        """;

    [Fact]
    public async Task A_changed_file_is_built_once_and_only_its_layer_leaves_the_engine()
    {
        using var ann = new Workstation(Cluster) { Builder = "h2", HasBuildx = true };
        ann.Write("compose.yaml", $$"""
            {{Quick}}
            services:
              web: { <<: *quick, build: ., cpu_shares: 2 }
              worker: { <<: *quick, build: . }
            """);
        ann.Write("Dockerfile", "FROM box:1\nCOPY large /\nCOPY page /\nCMD [\"sleep\", \"1d\"]");
        await ann.RunAsync($"skep image up --every-node --image {await Monitoring.LoadAgentAsync(Cluster.Hosts)}");
        var first = await ann.RunAsync("head -c 5M /dev/urandom >large; echo one >page; skep deploy -y");
        Assert.Contains("cpu_shares", first, StringComparison.Ordinal);

        await ann.RunAsync("for name in skep-export 127.0.0.1:9330/skep-export; do docker tag box:1 $name:1-0123456789abcdef; done");
        var next = await ann.RunAsync("echo two >page; skep deploy -y");
        Assert.Matches(@"push    shop/web:(\w{12}), shop/worker:\1  \(at most \d{1,2} kB", next);
        Assert.DoesNotContain("note:", next, StringComparison.Ordinal);
        Assert.Equal("shop is up to date: nothing to do\n", await ann.RunAsync("skep deploy -y"));
        Assert.DoesNotContain("skep-export", await ann.RunAsync("docker images --digests"), StringComparison.Ordinal);
        Assert.Equal("two\n", await ann.RunAsync("rm ../.docker/cli-plugins/docker-compose; skep exec worker cat /page </dev/null"));
        await Cluster.MakeAnew();
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("2.26", false)]
    [InlineData("5", true)]
    public async Task Another_build_that_takes_the_name_of_an_image_is_not_deployed(string? compose, bool hasBuildx)
    {
        using var ann = new Workstation(Cluster) { Compose = compose, HasBuildx = hasBuildx };
        ann.Write("compose.yaml", $"{Quick}\nservices: {{ web: {{ <<: *quick, build: ./app }} }}");
        ann.Write("compose.override.yaml", "services: { web: { build: { args: [WHO] } } }");
        ann.Write(".env", $"WHO=ann{compose}");
        ann.Write("app/Dockerfile", "FROM box:1\nARG WHO\nENV WHO=$WHO\nCMD [\"sleep\", \"1d\"]");
        ann.Write("bin/docker", """
            #!/bin/sh
            PATH=${PATH#*:}
            case " $* " in *' build '*) docker "$@" && docker tag box:1 shop-web ;; *) exec docker "$@" ;; esac
            """);
        await ann.RunAsync($"skep image up --every-node --image {await Monitoring.LoadAgentAsync(Cluster.Hosts)}");
        await ann.RunAsync("chmod +x bin/docker; PATH=$PWD/bin:$PATH; cd app; skep deploy -y");
        Assert.Equal($"ann{compose}\n", await ann.RunAsync("skep exec web sh -c 'echo $WHO' </dev/null"));
        await Cluster.MakeAnew();
    }

    [Fact]
    public async Task A_failure_shows_its_log_its_health_check_and_a_closed_port()
    {
        using var ann = new Workstation(Cluster);
        Task<CommandResult> DeployAsync(string web, string more = "")
        {
            ann.Write("compose.yaml", $"{Quick}\nservices:\n  web: {{ <<: *quick, image: 'box:1', {web} }}\n  {more}");
            return ann.TryAsync("skep deploy -y --timeout 20s");
        }
        static string Checks(string host) => $"command: httpd -f, healthcheck: {{ test: nc {host} 80, interval: 1s }}";

        var peers = await DeployAsync(Checks("web2"), $"web2: {{ <<: *quick, image: 'box:1', {Checks("web")} }}");
        Assert.Matches("(?s)resolves only once it is healthy.*health check: nc web2 80.*exit code 1: nc: bad address", peers.Err);

        var closed = await DeployAsync("command: sleep 1d, ports: [{ target: 80, published: 8099, mode: host }]");
        Assert.Contains("port 8099 of h1 refuses connections", closed.OrFail().Out, StringComparison.Ordinal);

        var crash = await DeployAsync("restart: always, command: sh -c 'echo Error the cause; seq 70; exit 3'");
        Assert.Matches("(?s)the cause.* 51.* 70.*skep logs shop_web", crash.Err);
        await Cluster.MakeAnew();
    }
}
