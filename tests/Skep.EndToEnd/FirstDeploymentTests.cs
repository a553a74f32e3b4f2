using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Bare machines to HTTPS with the release archive, then pruned images and a broken registry: lab/first-deployment.</summary>
[Long(Part.Tutorial)]
public sealed class FirstDeploymentTests
{
    [Fact]
    public Task Two_commands_take_bare_hosts_to_https_and_the_system_image_outlasts_the_registry() =>
        LabScript.RunAsync("first-deployment", minutes: 30);
}
