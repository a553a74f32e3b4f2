using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Builds with buildx through a manager that is reached by ssh or TLS. See also <see cref="BuildKitTests"/>.</summary>
[Long(Part.Deployments)]
public sealed class RemoteBuildTests
{
    [Fact]
    public async Task Buildx_and_Compose_build_over_ssh_and_TLS()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(1, hasEngines: true);
        var plugins = Directory.CreateDirectory($"{machines.Home}/.docker/cli-plugins").FullName;
        File.CreateSymbolicLink($"{plugins}/docker-buildx", await TestPrograms.BuildxAsync());
        File.CreateSymbolicLink($"{plugins}/docker-compose", await TestPrograms.ComposeAsync("5"));
        var app = Directory.CreateDirectory($"{machines.Home}/app").FullName;
        await File.WriteAllTextAsync($"{app}/Dockerfile", BuildKitTests.Dockerfile);
        await File.WriteAllTextAsync($"{app}/compose.yaml", BuildKitTests.Project);
        await File.WriteAllTextAsync($"{app}/word", "world");

        (await machines.Skep($"up --accept-new-hosts root@{machines.Address("m1")}")).OrFail();
        (await machines.Lab("image", "m1")).OrFail();
        (await machines.Skep("access grant tls")).OrFail();
        await machines.Docker("context import tls tls.dockercontext");
        await machines.Docker($"context create ssh --docker host=ssh://root@{machines.Address("m1")}");
        foreach (var context in (string[])["ssh", "tls"])
        {
            Assert.Contains("Skep", (await machines.Docker($"--context {context} version")).Out, StringComparison.Ordinal);
            foreach (var build in (string[])["buildx build --secret id=word,src=app/word -t built-by-compose:1 app", "compose -f app/compose.yaml build"])
            {
                var greeting = $"{context} {build.Split(' ')[0]} ";
                await File.WriteAllTextAsync($"{app}/greeting", greeting);
                await machines.Docker($"--context {context} {build}");
                var run = await machines.Docker($"--context {context} run --rm --network none built-by-compose:1 cat /greeting");
                Assert.Equal($"{greeting}world", run.Out);
            }
        }
    }
}
