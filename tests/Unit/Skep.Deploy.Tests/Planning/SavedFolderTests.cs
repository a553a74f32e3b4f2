using Skep.Docker;
using Skep.Docker.Types;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>The names of saved host folders, and the plans of their projects.</summary>
public sealed class SavedFolderTests : PlanFixture
{
    private const string Volume = "shop_skep-folder.srv.pg";

    private static readonly WantedService s_db = Placed(Saving("db", "/srv/pg"), "node.hostname==w1");

    [Theory]
    [InlineData("/srv/pg", Volume)]
    [InlineData("/DATA/App_1/db-2", "shop_skep-folder.DATA.App_1.db-2")]
    [InlineData("/srv/example.com/.cache", "shop_skep-folder.srv.example..2ecom...2ecache")]
    [InlineData("/srv/my fotös/2e", "shop_skep-folder.srv.my..20fot..c3..b6s.2e")]
    public void The_name_of_a_folder_contains_its_path(string path, string volume)
    {
        Assert.Equal(volume, new SavedFolder("shop", path).Volume);
        Assert.Equal(new SavedFolder("shop", path), SavedFolder.Parse(volume));
    }

    [Theory]
    [InlineData("shop_data")]
    [InlineData($"{VolumeLabels.StagingPrefix}{Volume}")]
    [InlineData($"skep-volumes_trial-{Volume}")]
    [InlineData("shop_skep-folder.srv...2e..2e.etc")]
    [InlineData("shop_skep-folder.srv..2fpg")]
    [InlineData("shop_skep-folder.srv.")]
    [InlineData($"ns.team.{Volume}")]
    public void No_other_name_leads_to_a_folder(string volume) => Assert.Null(SavedFolder.Parse(volume));

    [Fact]
    public void A_real_volume_does_not_pass_for_a_folder()
    {
        Assert.Empty(SavedFolder.WithVolumes(Wanted("thief", Volume).Spec));
        Assert.Contains("is reserved", Refusal(Plan(Wanted("thief", Volume))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/etc/nginx")]
    [InlineData("/srv/../etc")]
    [InlineData("/var/lib")]
    [InlineData("/var/lib/docker/volumes/x/_data")]
    [InlineData("/root")]
    [InlineData("/home/ann")]
    [InlineData("/home/ann/.ssh")]
    public void A_system_folder_is_refused(string path) =>
        Assert.Contains("is a system folder", Refusal(Plan(Saving("db", path))), StringComparison.Ordinal);

    [Theory]
    [InlineData("/srv/pg/")]
    [InlineData("/var/lib/postgresql")]
    [InlineData("/home/ann/wiki")]
    public void A_folder_with_data_is_accepted_and_its_name_is_shown(string path)
    {
        var plan = Plan(Saving("db", path));
        Assert.Empty(plan.Refusals);
        Assert.Contains(plan.Findings,
            note => note.Text.EndsWith(SavedFolder.AllOf(plan.Services[0].Spec).Single().Volume, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(SavedFolder.Label, "/srv/other", "does not mount /srv/other")]
    [InlineData(SavedFolder.Label, "./pg", "is not an absolute path")]
    [InlineData(MountStorage.Label, "/srv", "is listed under x-shared")]
    public void A_folder_that_cannot_be_saved_is_refused(string label, string value, string reason) =>
        Assert.Contains(reason, Refusal(Plan(With(s_db, spec => spec.Labels![label] = value))), StringComparison.Ordinal);

    [Fact]
    public void The_folders_of_a_global_service_are_refused() => Assert.Contains("has its own /srv/pg",
        Refusal(Plan(With(Saving("db", "/srv/pg"), spec => spec.Mode = new() { Global = new() }))), StringComparison.Ordinal);

    [Theory]
    [InlineData("/srv/pg", "n1", true)]
    [InlineData("/srv", "n1", true)]
    [InlineData("/srv/pg/wal", "n1", true)]
    [InlineData("/srv/pg2", "n1", false)]
    [InlineData("/srv/pg", "n2", false)]
    [InlineData("/", "n1", false)]
    public void A_folder_that_another_project_reads_on_its_node_is_refused(string path, string node, bool isRefused)
    {
        Run(Foreign(With(Mounting("blog_web", path), spec => spec.Mounts()[0].ReadOnly = true), node), node);
        Assert.Equal(isRefused,
            Plan(s_db).Refusals.Any(refusal => refusal.Text.Contains("blog_web of another project", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_new_mount_of_another_projects_saved_folder_is_refused()
    {
        Run(Foreign(Saving("blog_db", "/srv/pg"), "n1"));
        Assert.Contains("blog cannot back up",
            Refusal(Plan(Placed(Mounting("files", "/srv"), "node.hostname==w1"))), StringComparison.Ordinal);
        Assert.Empty(Plan(Placed(Mounting("files", "/srv"), "node.hostname==w2")).Refusals);
    }

    [Fact]
    public void The_plan_names_the_writable_folders_that_a_service_with_backups_does_not_save()
    {
        var service = With(s_db, spec => spec.TaskTemplate.ContainerSpec!.Mounts!.AddRange(
            Bind("/srv/media"), Bind("/var/run/docker.sock"),
            new() { Type = "bind", Source = "/srv/music", Target = "/m", ReadOnly = true }));
        Assert.Contains(Plan(service).Findings, note => note is { IsRefusal: false }
            && note.Text.StartsWith("db writes to /srv/media, which is not backed up", StringComparison.Ordinal));
        Assert.DoesNotContain(Plan(Mounting("db", "/srv/media")).Findings,
            note => note.Text.Contains("backed up", StringComparison.Ordinal));
    }

    [Fact]
    public void A_recovered_folder_keeps_its_service_until_it_is_abandoned()
    {
        Deploy(s_db);
        Remove("db");
        Records[Volume] = new(Volume, "id", "n2", "w2");
        Assert.Equal("n2", Plan(s_db).Services[0].Node?.Id);
        Assert.Equal("n2", PlanRollback(1).Services[0].Node?.Id);

        var elsewhere = Placed(s_db, "node.id==n1");
        Assert.Contains($"skep volume restore {Volume} --to NODE", Refusal(Plan(elsewhere)), StringComparison.Ordinal);
        Abandoned.UnionWith(FolderRules.WithNames(new HashSet<string> { "/srv/pg" }, Project(elsewhere)));
        Assert.Equal("n1", Assert.Single(Plan(elsewhere).Volumes).NewRecord?.NodeId);
    }

    [Theory]
    [InlineData(Volume)]
    [InlineData("former_skep-folder.srv.pg")]
    public void A_recovered_folder_keeps_its_node_when_it_is_no_longer_listed_or_its_project_is_renamed(string recorded)
    {
        Records[recorded] = new(recorded, "id", "n2", "w2") { Generation = 2 };
        Records["first_skep-folder.srv.pg"] = new("first_skep-folder.srv.pg", "id", "n1", "w1") { Generation = 1 };
        var db = recorded == Volume ? Mounting("db", "/srv/pg/") : Saving("db", "/srv/pg");
        Assert.Equal("n2", Plan(db).Services[0].Node?.Id);

        var stale = Placed(db, "node.hostname==w1");
        Assert.Contains("the current data of /srv/pg is on w2", Refusal(Plan(stale)), StringComparison.Ordinal);
        Abandoned.Add("/srv/pg");
        Deploy(stale);
        Abandoned.Clear();
        Assert.Empty(Plan(WithVariable(stale, "2")).Refusals);
    }

    [Fact]
    public void The_same_path_of_another_deployed_project_does_not_decide_the_node()
    {
        Run(Foreign(Saving("blog_db", "/srv/pg"), "n2"), "n2");
        Records["blog_skep-folder.srv.pg"] = new("blog_skep-folder.srv.pg", "id", "n2", "w2");
        Assert.Empty(Plan(s_db).Refusals);
    }

    [Theory]
    [InlineData("/srv/x", "/srv/x/")]
    [InlineData("/srv/x/", "/srv/x")]
    [InlineData("/srv//x", "/srv/y/../x")]
    public void Another_spelling_of_a_path_is_the_same_storage(string first, string second)
    {
        static WantedService On(string path) => With(Mounting("db", path), spec => spec.Mounts()[0].Target = "/data");
        Deploy(On(first));
        Assert.Empty(Plan(On(second)).StorageChanges);
        Assert.DoesNotContain(Plan(On(second)).Findings, note => note.Text.Contains("instead of", StringComparison.Ordinal));
        Assert.Contains("/srv/x", Skep.Planning.Volumes.FolderRules.WithNames(new HashSet<string> { second }, Plan(On(second)).Release));

        var leaving = Plan(On("/srv/y"));
        Assert.Equal(Departure.NameOf("shop", second), Assert.Single(leaving.Departures).Record.Volume);
        Apply(leaving);
        Assert.Contains("has its current data in /srv/y", Refusal(Plan(On(second))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rollback_keeps_the_present_choice_of_folders(bool isSavedNow)
    {
        var unsaved = Placed(Mounting("db", "/srv/pg"), "node.hostname==w1");
        Deploy(isSavedNow ? unsaved : s_db);
        Deploy(isSavedNow ? s_db : unsaved);
        var spec = PlanRollback(1).Services[0].Spec;
        Assert.Equal(isSavedNow, SavedFolder.AllOf(spec).Any());
        Assert.True(!isSavedNow || VolumeLabels.HasSchedule(spec.Labels));
    }

    private static Mount Bind(string path) => new() { Type = "bind", Source = path, Target = $"/host{path}" };

    private static WantedService Mounting(string name, string path) =>
        With(Wanted(name), spec => spec.TaskTemplate.ContainerSpec!.Mounts = [Bind(path)]) with { Data = [path] };

    private static WantedService Saving(string name, string path) =>
        With(Mounting(name, path), spec => (spec.Labels![VolumeLabels.Policy], spec.Labels[SavedFolder.Label]) = ("daily", path));

    private static ServiceSpec Foreign(WantedService service, string node) =>
        With(Placed(service, NodeConstraint.Pin(node)), spec => spec.Labels![DockerLabels.Stack] = "blog").Spec;
}
