using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Bare machines to HTTPS with the release archive, then pruned images and a broken registry: lab/first-deployment.</summary>
[Trait("Category", "long")]
public sealed class FirstDeploymentTests
{
    [Fact]
    public async Task Two_commands_take_bare_hosts_to_https_and_the_system_image_outlasts_the_registry()
    {
        Machines.SkipUnlessPossible();
        var run = await Command.Run($"{Hosts.Repository}/lab/first-deployment", [], TimeSpan.FromMinutes(20));
        Assert.SkipWhen(run.ExitCode == 3, run.Err.Trim());
        foreach (var line in run.Lines.Where(line => line.StartsWith("first-deployment: ok", StringComparison.Ordinal)))
            Console.WriteLine($"    {line}");
        run.OrFail();
    }
}
