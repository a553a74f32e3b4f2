using System.Text.Json;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class ServiceSettingsTests
{
    private const string Service = """
        {
          "UpdatedAt": "2026-05-12T09:41:00Z",
          "Spec": {
            "Name": "shop_web", "Labels": { "traefik.http.middlewares.auth.basicauth.users": "admin:$apr1$sesame" },
            "TaskTemplate": {
              "ContainerSpec": {
                "Image": "shop/web:2@sha256:b2", "Args": ["nginx", "-psesame", "--token=sesame", "sesame", "sesame"],
                "Env": ["DB=postgres://web:sesame@db", "MODE=new", "EMPTY"],
                "Secrets": [{ "SecretID": "x1", "SecretName": "key", "File": { "Name": "key" } }, { "SecretID": "x2", "SecretName": "cert.2", "File": { "Name": "/tls/cert" } }],
                "Mounts": [{ "Type": "volume", "Source": "data", "Target": "/data" }, { "Type": "bind", "Source": "/srv", "Target": "/srv", "ReadOnly": true }, { "Type": "tmpfs", "Target": "/tmp", "TmpfsOptions": { "SizeBytes": 67108864 } }],
                "Healthcheck": { "Test": ["CMD-SHELL", "curl -f http://web:sesame@localhost/"], "Interval": 30000000000, "Retries": 3 }
              },
              "Resources": { "Limits": { "NanoCPUs": 1500000000, "MemoryBytes": 536870912, "Pids": 100 }, "Reservations": { "MemoryBytes": 268435456 } },
              "RestartPolicy": { "Condition": "on-failure", "Delay": 5000000000, "MaxAttempts": 3 },
              "Placement": { "Constraints": ["node.labels.disk==ssd"], "Preferences": [{ "Spread": { "SpreadDescriptor": "node.labels.zone" } }], "MaxReplicas": 2 },
              "Networks": [{ "Target": "n1", "Aliases": ["web"] }],
              "ForceUpdate": 0
            },
            "Mode": { "Replicated": { "Replicas": 4 } },
            "UpdateConfig": { "Parallelism": 2, "Delay": 10000000000, "FailureAction": "rollback", "Order": "start-first" },
            "EndpointSpec": { "Ports": [{ "Protocol": "tcp", "TargetPort": 8080, "PublishedPort": 80, "PublishMode": "ingress" }] }
          },
          "PreviousSpec": {
            "Name": "shop_web",
            "TaskTemplate": {
              "ContainerSpec": { "Image": "shop/web:1", "Args": ["nginx", "-psesame", "--token=sesame", "sesame", "sesame"], "Env": ["DB=postgres://web:older@db", "MODE=new", "GONE=sesame"] }
            },
            "Mode": { "Replicated": { "Replicas": 4 } }
          }
        }
        """;

    private readonly ServiceVersion _version = ServiceVersion.Of(DockerObject.Parse<Docker.Types.Service>(Service), id => id == "n1" ? "shop_default" : id);

    [Theory]
    [InlineData("Image", "shop/web:2")]
    [InlineData("Tasks", "4")]
    [InlineData("Command", "nginx -p… --token=… …")]
    [InlineData("Environment", "DB", "MODE", "EMPTY")]
    [InlineData("Secrets", "key", "cert.2 as /tls/cert")]
    [InlineData("Mounts", "volume data at /data", "host path /srv at /srv, read-only", "memory, 64 MB, at /tmp")]
    [InlineData("Networks", "shop_default as web")]
    [InlineData("Ports", "80 → 8080/tcp on every node")]
    [InlineData("Limits", "1.5 CPUs", "512 MB of memory", "100 processes")]
    [InlineData("Reserved", "256 MB of memory")]
    [InlineData("Placement", "node.labels.disk==ssd", "spread over node.labels.zone", "at most 2 per node")]
    [InlineData("Health check", "curl -f … every 30 s, retries 3")]
    [InlineData("Restarts", "on failure, after 5 s, at most 3 times")]
    [InlineData("Updates", "2 at a time, 10 s apart, start-first; roll back on failure")]
    [InlineData("Labels", "traefik.http.middlewares.auth.basicauth.users")]
    public void Settings_are_words(string name, params string[] values) => Assert.Equal(values, Assert.Single(_version.Settings, setting => setting.Name == name).Values);

    [Fact]
    public void What_the_last_update_changed_is_told_without_values()
    {
        Assert.Equal(["shop/web:1"], Change("Image").Before);
        Assert.Equal(["shop/web:2"], Change("Image").Now);
        Assert.Equal(["DB", "GONE"], Change("Environment").Before);
        Assert.Equal(["DB (changed)", "EMPTY"], Change("Environment").Now);
        Assert.DoesNotContain(_version.Changes, change => change.Name is "Tasks" or "Command");
    }

    [Fact]
    public void Nothing_that_may_be_secret_is_told() => Assert.DoesNotContain("sesame", JsonSerializer.Serialize(_version, ViewJson.Default.ServiceVersion), StringComparison.Ordinal);

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"TaskTemplate":{"ContainerSpec":null,"RestartPolicy":{},"Networks":null},"Mode":{"Global":{}},"EndpointSpec":{}}""")]
    public void A_spec_may_lack_anything(string spec) => Assert.Empty(ServiceVersion.Of(new() { Spec = DockerObject.Parse<Docker.Types.ServiceSpec>(spec) }, id => id).Changes);

    [Theory]
    [InlineData("sh -c …", "sh", "-c", "mysql -psesame")]
    [InlineData("/docker-entrypoint.sh …", "/docker-entrypoint.sh", "sesame")]
    [InlineData("…", "Xk29-vQ81-77aa")]
    [InlineData("--requirepass …", "--requirepass", "sesame")]
    public void Of_a_command_the_program_and_its_options_are_told(string words, params string[] command) => Assert.Equal(words, CommandWords.Of(command));

    private SettingChange Change(string name) => Assert.Single(_version.Changes, change => change.Name == name);
}
