using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>Changes of a mount that would show a service other data than expected.</summary>
public sealed class MountPlanTests : PlanFixture
{
    private static readonly WantedService s_db = Wanted("db", "data");

    [Fact]
    public void A_new_volume_at_the_same_path_needs_the_flag_though_a_sidecar_keeps_the_old_one()
    {
        var (sidecar, renamed) = (Wanted("backup", "data"), With(Wanted("db", "pgdata"), spec => spec.Mounts()[0].Target = "/data"));
        Deploy(s_db, sidecar);
        Assert.EndsWith("--abandon-volume data", Refusal(Plan(renamed, sidecar)), StringComparison.Ordinal);
        Abandoned.Add("data");
        Assert.Empty(Plan(renamed, sidecar).Findings);
    }

    [Fact]
    public void A_removed_service_returns_to_the_node_with_its_bind_mount()
    {
        Deploy(Bound("db", "/srv/pg") with { Home = "n2" });
        var stored = new Docker.Types.ConfigSpec { Labels = Releases[0].ToLabels(), Data = ReleaseContent.Write(Releases[0].Content!) };
        Releases[0] = Release.Parse(stored)!;
        Assert.False(Plan(Bound("db", "/srv/pg")).HasRecords);

        Remove("db");
        Assert.Equal("n2", Plan(Bound("postgres", "/srv/pg")).Services[0].Node?.Id);
        Assert.Equal("n2", PlanRollback(1).Services[0].Node?.Id);

        Nodes[1].Status.State = NodeState.Down;
        Assert.EndsWith("--abandon-volume /srv/pg", Refusal(Plan(Bound("db", "/srv/pg"))), StringComparison.Ordinal);
        Abandoned.Add("/srv/pg");
        Assert.Equal("n1", Plan(Bound("db", "/srv/pg")).Services[0].Node?.Id);
    }

    [Theory]
    [InlineData("db")]
    [InlineData("postgres")]
    public void A_new_volume_in_place_of_a_bind_mount_needs_the_flag_or_an_import(string name)
    {
        Deploy(Bound("db", "/srv/pg"));
        Assert.Contains("skep volume import data /srv/pg", Refusal(Plan(Wanted(name, "data"))), StringComparison.Ordinal);
        Abandoned.Add("/srv/pg");
        Assert.Empty(Plan(Wanted(name, "data")).Findings);

        Abandoned.Clear();
        Records["data"] = new("data", "id", "n1", "w1");
        Assert.Empty(Plan(Wanted(name, "data")).Findings);
    }

    [Fact]
    public void Another_host_folder_at_the_same_path_gets_a_note()
    {
        Deploy(Bound("db", "/home/ann/pg"));
        var note = Assert.Single(Plan(Bound("db", "/home/bob/pg")).Findings);
        Assert.Equal(("/data would be /home/bob/pg instead of /home/ann/pg, whose data stays on w1", false), (note.Text, note.IsRefusal));
    }

    [Fact]
    public void An_unprotected_volume_that_a_rename_or_a_removal_leaves_behind_is_named()
    {
        static WantedService Cache(string name) => With(Wanted(name, $"{name}-1") with { Data = [] }, spec =>
            (spec.Mounts()[0].Target, spec.Mounts()[0].VolumeOptions!.Labels![Docker.VolumeLabels.Unprotected]) = ("/data", "true"));
        Deploy(Cache("cache"));
        Assert.Empty(Plan(WithVariable(Cache("cache"), "2")).Findings);
        Assert.Contains("'name: cache-1'", Assert.Single(Plan(Cache("redis")).Findings).Text, StringComparison.Ordinal);
        Remove("cache");
        Assert.Contains("former node", Assert.Single(Plan(Cache("cache")).Findings).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Swapped_volumes_get_notes()
    {
        static WantedService Mounting(string name, string volume) =>
            With(Wanted(name, volume), spec => spec.Mounts()[0].Target = "/data");
        Deploy(Mounting("a", "one"), Mounting("b", "two"));
        Assert.Equal(
            ["/data would mount two instead of the volume one", "/data would mount one instead of the volume two"],
            Plan(Mounting("a", "two"), Mounting("b", "one")).Findings.Select(finding => finding.Text));
    }

    [Fact]
    public void Driver_options_for_a_volume_that_exists_are_refused_or_noted()
    {
        static WantedService Shared(string server) => With(s_db with { Data = [] }, spec =>
            spec.Mounts()[0].VolumeOptions!.DriverConfig = new() { Options = new() { ["o"] = $"addr={server}" } });
        Deploy(s_db);
        Assert.StartsWith("data exists as a local volume", Refusal(Plan(Shared("a"))), StringComparison.Ordinal);
        Remove("db");
        Assert.StartsWith("data exists as a local volume", Refusal(Plan(Shared("a"))), StringComparison.Ordinal);

        Records.Clear();
        Deploy(Shared("a"));
        Assert.Empty(Plan(WithVariable(Shared("a"), "2")).Findings);
        Assert.False(Assert.Single(Plan(Shared("b")).Findings).IsRefusal);
    }

    [Theory]
    [InlineData("20.10.24", 1)]
    [InlineData("26.1.5", 0)]
    public void A_subpath_is_refused_on_an_engine_that_ignores_it(string version, int refusals)
    {
        Nodes.ForEach(node => node.Description.Engine.EngineVersion = version);
        Deploy(s_db);
        var plan = Plan(With(s_db, spec => spec.Mounts()[0].VolumeOptions!.Subpath = "x"));
        Assert.Equal(refusals, plan.Refusals.Count());
        Assert.Equal("volumes./data: data -> data/x", Assert.Single(plan.Services[0].Changes).ToString());
    }

    [Fact]
    public void A_new_data_file_goes_to_an_engine_that_can_mount_it_and_needs_a_seed()
    {
        (Nodes[0].Description.Engine.EngineVersion, Nodes[1].Description.Engine.EngineVersion) = ("20.10.24", "26.1.5");
        var unseeded = With(s_db, spec => spec.Mounts()[0].VolumeOptions = new() { Subpath = "file", NoCopy = true });
        Assert.Contains("would lack the file", Refusal(Plan(unseeded)), StringComparison.Ordinal);

        var plan = Plan(unseeded with { Seeds = [new(s_db.Data[0], new(), [], null)] });
        Assert.Equal("w2", plan.Services[0].Node?.Hostname);
        Apply(plan);
        Remove(s_db.Name);
        Assert.Empty(Plan(unseeded).Refusals);
    }

    [Fact]
    public void A_constraint_that_points_to_another_copy_is_told_so()
    {
        Deploy(s_db);
        Answer("data", ["n1", "n2"]);
        var refusal = Assert.Single(Plan(Placed(s_db, "node.hostname==w2")).Findings);
        Assert.Contains("w2 has another copy", refusal.Text, StringComparison.Ordinal);
    }

    private static WantedService Bound(string name, string path) => With(Wanted(name) with { Data = [path] }, spec =>
        spec.TaskTemplate.ContainerSpec!.Mounts = [new() { Type = "bind", Source = path, Target = "/data" }]);
}
