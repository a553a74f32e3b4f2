using System.Text.Json.Nodes;
using Skep.Images.Builds;
using Xunit;

namespace Skep.UnitTests.Images;

public sealed class LocalImageTests
{
    [Theory]
    [InlineData(""" "RepoDigests": [] """, false)]
    [InlineData(""" "RepoDigests": ["base@sha256:bb"] """, true)]
    [InlineData(""" "RepoDigests": ["base@sha256:aa"] """, null)]
    [InlineData(""" "RepoDigests": ["base@sha256:aa"], "Identity": { "Build": [{ "Ref": "x" }] } """, false)]
    [InlineData(""" "RepoDigests": ["base@sha256:aa"], "Identity": { "Pull": [{ "Repository": "base" }] } """, null)]
    // What Docker 29.7 says of an image that was built by hand, once BuildKit has used it as a base.
    [InlineData(""" "Identity": { "Pull": [{ "Repository": "docker.io/library/by-hand" }], "Build": [{ "Ref": "x" }] } """, null)]
    [InlineData(""" "Identity": { "Pull": [{ "Repository": "127.0.0.1:9330/skep-export" }] } """, false)]
    [InlineData(""" "Identity": { "Pull": [{ "Repository": "127.0.0.1:9330/skep-export" }, { "Repository": "base" }] } """, null)]
    [InlineData(""" "RepoDigests": ["127.0.0.1:9330/skep-export@sha256:bb"] """, false)]
    [InlineData(""" "RepoDigests": ["127.0.0.1:9330/skep-export@sha256:bb", "base@sha256:cc"] """, true)]
    public void Only_a_digest_that_is_not_the_ID_shows_a_registry(string fields, bool? expected) =>
        Assert.Equal(expected, LocalImage.Parse(JsonNode.Parse($$"""{ "Id": "sha256:aa", {{fields}} }""")!).IsFromRegistry);
}
