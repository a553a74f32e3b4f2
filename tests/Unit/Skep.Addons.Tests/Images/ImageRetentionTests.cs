using Skep.Docker.Types;
using Skep.Images.Pruning;
using Skep.Planning;
using Skep.Planning.Releases;
using Xunit;

namespace Skep.UnitTests.Images;

public sealed class ImageRetentionTests
{
    [Theory]
    [InlineData("127.0.0.1:9326/shop/web@sha256:0ld", true)]
    [InlineData("postgres@sha256:0ld", true)]
    [InlineData("127.0.0.1:9326/shop/web@sha256:running", false)]
    [InlineData("127.0.0.1:9326/shop/web@sha256:previous", false)]
    [InlineData("127.0.0.1:9326/shop/web:a 127.0.0.1:9326/shop/web@sha256:kept", false)]
    [InlineData("127.0.0.1:9326/tool:latest", false)]
    [InlineData("postgres@sha256:17", false)]
    [InlineData("postgres:16 postgres@sha256:0ld", false)]
    [InlineData("127.0.0.1:9326/shop/web@sha256:0ld mine:1", false)]
    [InlineData("redis@sha256:0ld", false)]
    [InlineData("127.0.0.1:9326/skep:0.2.0", false)]
    [InlineData("", false)]
    public void Only_images_that_skep_has_deployed_and_nothing_needs_expire(string names, bool isExpired)
    {
        Service[] services =
        [
            new() { Spec = Spec("127.0.0.1:9326/shop/web:c@sha256:running"), PreviousSpec = Spec("127.0.0.1:9326/shop/web:b@sha256:previous") },
            new() { Spec = Spec("127.0.0.1:9326/tool") },
        ];
        var release = new Release("shop", 1)
        {
            Content = new()
            {
                Name = "shop",
                Services = [Wanted("127.0.0.1:9326/shop/web:a@sha256:kept"), Wanted("docker.io/library/postgres:17@sha256:17")],
                Configs = [],
                Secrets = [],
                Networks = [],
                Findings = [],
            },
        };
        Assert.Equal(isExpired, ImageRetention.Of(services, [release]).IsExpired(names.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
    }

    private static ServiceSpec Spec(string image) => new() { TaskTemplate = new() { ContainerSpec = new() { Image = image } } };

    private static WantedService Wanted(string image) => new("", Spec(image), new Dictionary<string, Readiness>(), []);
}
