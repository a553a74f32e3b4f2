using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>From 29.7 on, a task has the error of its pull. The first two groups are what 29.7.2 reports, with each image store.</summary>
public sealed class PullErrorTests
{
    [Theory]
    [InlineData("""failed to resolve reference "r.test/web:1": r.test/web:1: not found""")]
    [InlineData("""failed to resolve reference "r.test/web:1": failed to do request: Head "https://r.test/v2/web/manifests/1": EOF""")]
    [InlineData("""failed to resolve reference "r.test/web:1": pull access denied, repository does not exist or may require""")]
    [InlineData("""unknown: failed to resolve reference "r.test/web:1": unexpected status from HEAD request to http://r.test/v2/: 429""")]
    [InlineData("error from registry: denied\ndenied")]
    [InlineData("""failed commit on ref "layer-sha256:b1dd": commit failed: unexpected commit digest sha256:e7ef""")]

    [InlineData("""Get "http://127.0.0.1:5001/v2/": dial tcp 127.0.0.1:5001: connect: connection refused""")]
    [InlineData("manifest unknown")]
    [InlineData("name unknown")]
    [InlineData("unauthorized")]
    [InlineData("denied")]
    [InlineData("toomanyrequests: You have reached your pull rate limit")]
    [InlineData("received unexpected HTTP status: 503 Service Unavailable")]
    [InlineData("pull access denied for r.test/web, repository does not exist or may require 'docker login': denied")]
    [InlineData("error pulling image configuration: download failed after attempts=1: unknown blob")]
    [InlineData("unknown blob")]

    [InlineData("No such image: r.test/web:1")]
    [InlineData("""Head "https://r.test/v2/web/manifests/1": unauthorized: authentication required""")]
    [InlineData("manifest for r.test/web:1 not found: manifest unknown: manifest unknown")]
    public void A_failed_pull_is_a_missing_image(string error) =>
        Assert.Equal((TaskError.MissingImage, true), (TaskErrors.Classify(error), TaskErrors.LacksImage(error)));

    [Theory]
    [InlineData("no matching manifest for linux/amd64 in the manifest list entries", TaskError.WrongArchitecture)]
    [InlineData("failed to register layer: write /usr/bin/app: no space left on device", TaskError.DiskFull)]
    public void A_cause_on_the_node_is_named_and_the_image_is_still_missing(string error, TaskError kind) =>
        Assert.Equal((kind, true), (TaskErrors.Classify(error), TaskErrors.LacksImage(error)));

    [Theory]
    [InlineData("starting container failed: error while mounting volume 'data': VolumeDriver.Mount: unauthorized")]
    [InlineData("starting container failed: exec: \"/app\": permission denied")]
    [InlineData("mkdir /var/lib/docker/overlay2/x: no space left on device")]
    [InlineData("")]
    public void Other_failures_are_not(string error) => Assert.False(TaskErrors.LacksImage(error));
}
