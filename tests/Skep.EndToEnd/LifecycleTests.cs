using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A cluster on whole machines, from the first hour to the worst day.</summary>
/// <remarks>The tests of the tutorial and of macOS both write to artifacts/packages, so they stay in one class.</remarks>
public sealed class LifecycleTests
{
    [Fact]
    [Long(Part.Tutorial)]
    public Task The_tutorial_works_as_printed() => LabScript.RunAsync("tutorial", minutes: 40);

    [Fact]
    [Long(Part.Tutorial)]
    public Task Host_firewalls_get_the_clusters_rules_and_lose_them_again() => LabScript.RunAsync("host-firewalls", minutes: 30);

    [Fact]
    [Long(Part.Tutorial)]
    public Task The_engine_is_installed_from_a_repository_like_Dockers() => LabScript.RunAsync("engine-source", minutes: 20);

    [Fact]
    [Long(Part.Tutorial)]
    public Task The_macos_archives_install_and_the_workflows_are_valid() => LabScript.RunAsync("macos", minutes: 30);

    [Fact]
    [Long(Part.Upgrade2)]
    public Task Release_0_2_is_upgraded_with_its_addons_under_load() =>
        LabScript.RunAsync("upgrade", minutes: 40, "0.2.0");

    [Fact]
    [Long(Part.Upgrade3)]
    public Task Release_0_3_is_upgraded_with_its_addons_users_and_backups_under_load() =>
        LabScript.RunAsync("upgrade", minutes: 40, "0.3.0");

    [Fact]
    [Long(Part.Upgrade3)]
    public Task Json_output_has_all_fields_of_release_0_3() => LabScript.RunAsync("json", minutes: 30, "0.3.0");

    [Fact]
    [Long(Part.Upgrade4)]
    public Task Release_0_4_is_upgraded_with_its_addons_users_and_backups_under_load() =>
        LabScript.RunAsync("upgrade", minutes: 40, "0.4.0");

    [Fact]
    [Long(Part.Upgrade4)]
    public Task Json_output_has_all_fields_of_release_0_4() => LabScript.RunAsync("json", minutes: 30, "0.4.0");

    [Fact]
    [Long(Part.Disaster)]
    public Task One_command_recovers_a_destroyed_cluster_and_can_be_killed() =>
        LabScript.RunAsync("disaster", minutes: 40);

    [Fact]
    [Long(Part.Upkeep)]
    public Task Logs_and_images_are_bounded_and_uninstalling_keeps_the_data() =>
        LabScript.RunAsync("upkeep", minutes: 30);

    [Fact]
    [Long(Part.Upkeep)]
    public Task Receivers_get_the_beginning_and_the_end_of_each_problem() =>
        LabScript.RunAsync("alerts", minutes: 30);
}
