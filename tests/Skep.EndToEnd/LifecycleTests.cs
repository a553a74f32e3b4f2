using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A cluster on whole machines, from the first hour to the worst day.</summary>
[Trait("Category", "long")]
public sealed class LifecycleTests
{
    [Fact]
    public Task The_tutorial_works_as_printed() => LabScript.RunAsync("tutorial", minutes: 40);

    [Fact]
    public Task The_last_release_is_upgraded_with_its_addons_under_load() => LabScript.RunAsync("upgrade", minutes: 40);

    [Fact]
    public Task One_command_recovers_a_destroyed_cluster_and_can_be_killed() => LabScript.RunAsync("disaster", minutes: 40);

    [Fact]
    public Task Logs_and_images_are_bounded_and_uninstalling_keeps_the_data() => LabScript.RunAsync("upkeep", minutes: 30);

    [Fact]
    public Task The_macos_archives_install_and_the_release_workflow_is_valid() => LabScript.RunAsync("macos", minutes: 30);
}
