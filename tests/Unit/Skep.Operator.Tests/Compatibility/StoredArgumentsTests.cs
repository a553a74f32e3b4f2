using Skep.Client;
using Skep.Operations.GitOps;
using Xunit;

namespace Skep.UnitTests.Compatibility;

/// <summary>GitOps stores the arguments of skep deploy, and leaders of every version read them.</summary>
public sealed class StoredArgumentsTests
{
    [Theory]
    [InlineData("--timeout=300 --build=False")]
    [InlineData("-f a.yaml -f b=c.yaml --env-file prod.env --profile web -p shop --timeout=60 --build=True")]
    [InlineData("--timeout=300 --build=False --no-route-check=True")]
    [InlineData("--email=ops@example.com --staging --timeout=300 --build=False --keep-releases=3")]
    [InlineData("--authority=https://ca.example/acme?a=b --email= --timeout=300 --build=False")]
    public void They_are_written_as_they_are_read(string stored) =>
        Assert.Equal(stored, string.Join(' ', StoredArguments.Of(StoredArguments.Parse(stored.Split(' ')))));

    [Fact]
    public void Each_one_reaches_the_request()
    {
        var request = StoredArguments.Parse(
            "-f a.yaml --profile web -p shop --staging --timeout=60 --build=True --keep-releases=3".Split(' '));
        Assert.Equal(("a.yaml", "web", "shop"),
            (request.Project.Files.Single(), request.Project.Profiles.Single(), request.Project.Name));
        Assert.Equal(
            (true, true, TimeSpan.FromMinutes(1), 3),
            (request.Authority.IsStaging, request.BuildsAll, request.Options.Timeout, request.Options.KeepReleases));
    }

    [Theory]
    [InlineData("--canary=10%")]
    [InlineData("--timeout=soon")]
    [InlineData("-f")]
    public void An_unknown_one_is_named(string argument) =>
        Assert.Contains(argument, Assert.Throws<CommandException>(() => StoredArguments.Parse([argument])).Message,
            StringComparison.Ordinal);
}
