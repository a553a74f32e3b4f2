using System.Text.Json;
using Skep.Compose;
using Skep.Docker;
using Skep.Docker.Json;
using Skep.Docker.Types;
using Skep.Planning;
using Skep.Planning.Specs;
using Xunit;
using static Skep.UnitTests.Compose.FakeProject;

namespace Skep.UnitTests.Compose;

/// <summary>Which mounted paths are code and which are data, and how each reaches the container.</summary>
public sealed class ProjectFoldersTests
{
    private const string UploadsVolume = """, "volumes": { "uploads": { "name": "shop_uploads" } }""";

    private readonly FakeProject _project = new();

    [Theory]
    [InlineData("other")]
    [InlineData("uploads/")]
    [InlineData("uploads/.gitkeep")]
    [InlineData("uploads/avatars/.gitignore")]
    [InlineData("uploads/dump.rdb")]
    [InlineData("uploads/pgdata/PG_VERSION")]
    public void A_writable_folder_that_is_empty_or_a_database_is_a_volume_without_the_local_files(string file)
    {
        var web = Assert.Single(_project.Add(file).Translate(Service("web", "uploads:/up")).Services);
        Assert.Equal(["volume shop_uploads /up"], MountsOf(web));
        Assert.Equal(["shop_uploads"], web.Data);
        Assert.Empty(web.Spec.ConfigNames());
        Assert.Empty(web.Seeds);
    }

    [Fact]
    public void An_absolute_path_that_leaves_the_project_is_the_nodes_unless_it_has_become_a_volume()
    {
        const string Web = """
            "web": { "image": "web:1", "volumes": [{ "type": "bind", "source": "/srv/shop/../../mnt/media", "target": "/m" }] }
            """;
        Assert.Equal(["bind /srv/shop/../../mnt/media /m"], MountsOf(_project.Translate(Web).Services[0]));
        Run("""{ "Mounts": [{ "Type": "volume", "Source": "shop__mnt-media", "Target": "/m" }] }""");
        Assert.StartsWith("volume shop_", Assert.Single(MountsOf(_project.Translate(Web).Services[0])), StringComparison.Ordinal);
    }

    [Fact]
    public void Data_stays_data_whatever_the_local_folder_holds_also_after_a_rename_and_a_removal()
    {
        _project.Deploy(Service("db", "data:/data"));
        _project.Add("data/notes.txt");
        Assert.Equal(["volume shop_data /data"], MountsOf(_project.Deploy(Service("db", "data:/data")).Services[0]));
        Assert.Equal(["volume shop_data /var/data"], MountsOf(_project.Deploy(Service("store", "data:/var/data")).Services[0]));
        _project.State = _project.State with { Running = new Dictionary<string, ServiceSpec>() };
        Assert.Equal(["volume shop_data /data"], MountsOf(_project.Translate(Service("db", "data:/data")).Services[0]));
    }

    [Theory]
    [InlineData("conf:/conf:ro", false)]
    [InlineData("conf:/conf", true)]
    public void A_folder_with_files_is_read_only_and_hides_the_image_and_the_plan_names_a_doubtful_choice(string mount, bool hasNote)
    {
        var first = _project.Add("conf/a/site.conf", "one").Add("conf/run.sh", mode: "750", uid: 70).Deploy(Service("web", mount));
        var container = Assert.Single(first.Services).Spec.TaskTemplate.ContainerSpec!;
        Assert.Equal(["tmpfs  /conf ro"], MountsOf(first.Services[0]));
        Assert.Equal([("/conf/a/site.conf", "0", 0x1a4u)], container.Configs!.Select(use => (use.File!.Name, use.File.UID, use.File.Mode)));
        Assert.Equal([("/conf/run.sh", "70", 0x1e8u)], container.Secrets!.Select(use => (use.File!.Name, use.File.UID, use.File.Mode)));
        Assert.Equal(hasNote, first.Findings.Any(note => note.Text.Contains("x-data-folders: [./conf]", StringComparison.Ordinal)));

        Assert.Equal(VersionOf(first), VersionOf(_project.Translate(Service("web", mount))));
        Assert.NotEqual(VersionOf(first), VersionOf(_project.Add("conf/a/site.conf", "two").Translate(Service("web", mount))));
    }

    [Theory]
    [InlineData("site/empty/", "x", null)]
    [InlineData("site/__init__.py", "", null)]
    [InlineData("site/", "x", 70u)]
    public void What_configs_cannot_show_is_a_volume_named_by_its_content(string path, string content, uint? uid)
    {
        var deployment = _project.Add("site/index.html", "hello").Add(path, content, uid: uid).Translate(Service("web", "site:/www:ro"));
        var (filler, web) = (deployment.Services[0], deployment.Services[1]);
        var mount = Assert.Single(web.Spec.Mounts());
        Assert.True(mount is { ReadOnly: true, VolumeOptions.NoCopy: true } && VolumeLabels.IsFiles(mount.Source));
        Assert.Equal((true, SystemImage, mount.Source), (filler.Spec.IsGlobal(), filler.Spec.Image(), Assert.Single(filler.Spec.Mounts()).Source));
        Assert.Equal(Readiness.Healthy, web.After[filler.Key]);
        Assert.Equal((0, "start-first"), (web.Data.Count, web.Spec.UpdateConfig!.Order));
        Assert.Contains($"{mount.Source}/index.html", filler.Spec.TaskTemplate.ContainerSpec!.Args!);
        Assert.Equal("/www/index.html", Assert.Single(web.Spec.TaskTemplate.ContainerSpec!.Configs!).File!.Name);

        var edited = _project.Add("site/index.html", "goodbye").Translate(Service("web", "site:/www:ro"));
        Assert.NotEqual(mount.Source, edited.Services[1].Spec.Mounts()[0].Source);
    }

    [Fact]
    public void A_large_folder_travels_as_a_layer_and_its_private_files_as_secrets()
    {
        _project.Add("site/big", new string('b', 2 << 20)).Add("site/key", "hunter2", mode: "600").Add("site/.env", "PASSWORD=hunter2");
        var deployment = _project.Translate(Service("web", "site:/www:ro"));
        var layer = deployment.Services[0].Layer!;
        using var archive = new MemoryStream();
        Assert.Single(layer.Files).Value(archive);
        Assert.Equal(layer.Image, deployment.Services[0].Spec.Image());
        Assert.True(archive.Length > 2 << 20);
        Assert.All(deployment.Configs.Select(config => config.Content).Append(archive.ToArray()), open => Assert.Equal(-1, open.AsSpan().IndexOf("hunter2"u8)));
        Assert.NotEmpty(deployment.Services[0].Spec.SecretNames());
    }

    [Fact]
    public void Without_the_system_image_a_small_folder_still_deploys_and_a_large_one_is_refused()
    {
        _project.State = new();
        var small = _project.Add("site/a").Add("site/empty/").Translate(Service("web", "site:/www:ro"));
        Assert.Equal((true, false), (small.WantsSystemImage, Assert.Single(small.Findings).IsRefusal));
        Assert.Single(Assert.Single(small.Services).Spec.ConfigNames());
        Assert.True(Assert.Single(_project.Add("site/big", new string('b', 2 << 20)).Translate(Service("web", "site:/www:ro")).Findings).IsRefusal);
    }

    [Fact]
    public void A_deployed_folder_needs_no_system_image_and_a_colleagues_checkout_changes_nothing()
    {
        _project.Owner = new(1000, 1000, IsGroupWritable: true);
        var first = _project.Add("init/01.sql").Deploy(Service("db", "init:/init:ro"));
        var colleague = new FakeProject { Owner = new(501, 20, IsGroupWritable: false), State = _project.State with { SystemImage = null } };
        Assert.Equal(VersionOf(first), VersionOf(colleague.Add("init/01.sql").Translate(Service("db", "init:/init:ro"))));
        Assert.NotEqual(VersionOf(first), VersionOf(colleague.Add("init/01.sql", uid: 70).Translate(Service("db", "init:/init:ro"))));
    }

    [Fact]
    public void A_listed_folder_or_one_on_a_volume_of_the_image_is_data_that_starts_with_its_files()
    {
        _project.Add("config/app.ini");
        var listed = _project.Translate(Service("git", "config:/etc/gitea"), """, "x-data-folders": ["./config"]""").Services;
        _project.Declare("git:1", "/etc/gitea");
        foreach (var service in (WantedService[])[Assert.Single(listed), Assert.Single(_project.Deploy(Service("git", "config:/etc/gitea")).Services)])
        {
            Assert.Equal(["volume shop_config /etc/gitea"], MountsOf(service));
            Assert.Contains("--if-empty", Assert.Single(service.Seeds).Job.TaskTemplate.ContainerSpec!.Args!);
        }
        Assert.Empty(_project.Translate(Service("git", "config:/etc/gitea")).Services[0].Seeds);

        // As after a first deployment that has failed.
        _project.State = _project.State with { Running = new Dictionary<string, ServiceSpec>() };
        Assert.Single(_project.Translate(Service("git", "config:/etc/gitea")).Services[0].Seeds);
    }

    [Fact]
    public void An_empty_folder_gives_its_chosen_owner_to_the_new_volume()
    {
        var service = _project.Add("out/", uid: 1000).Deploy(Service("web", "out:/out")).Services[0];
        Assert.Equal(("shop_out", true), (Assert.Single(service.Seeds).Volume, service.Spec.Mounts()[0].VolumeOptions!.NoCopy));
        Assert.Equal(Labels.VersionOf(service.Spec), VersionOf(_project.Translate(Service("web", "out:/out"))));
    }

    [Fact]
    public void An_unreadable_folder_is_data_if_it_is_writable_and_refused_if_it_is_not()
    {
        _project.Add("pg/").Problems["/srv/shop/pg"] = "it cannot be read";
        Assert.Contains("skep volume import shop_pg pg", Assert.Single(_project.Translate(Service("db", "pg:/pg")).Findings).Text, StringComparison.Ordinal);
        Assert.True(Assert.Single(_project.Translate(Service("db", "pg:/pg:ro")).Findings).IsRefusal);
    }

    [Fact]
    public void Each_folder_has_a_valid_volume_of_its_own()
    {
        const string Named = """ "db": { "image": "db:1", "volumes": [{ "type": "volume", "source": "data", "target": "/data" }] }""";
        var deployment = _project.Translate($"{Named}, {Service("web", "data:/a", ".data:/b", "my docs:/c", "a/b:/d", "a_b:/e")}",
            """, "volumes": { "data": { "name": "shop_data" } }""");
        var names = deployment.Services.SelectMany(service => service.Data).ToList();
        Assert.Equal(6, names.Distinct().Count());
        Assert.All(names, name => Assert.Matches("^[a-zA-Z0-9][a-zA-Z0-9_.-]+$", name));
        Assert.Contains("shop_a_b", names);
    }

    [Fact]
    public void A_service_sees_the_data_folders_below_its_own()
    {
        var services = _project.Add("static/logo.svg").Translate(
            $"{Service("app", "st:/st", "static/up:/up")}, {Service("web", "st/pub:/pub:ro", "static:/www:ro")}").Services;
        Assert.Contains("volume shop_st_pub /st/pub", MountsOf(services[0]));
        Assert.Equal(["volume shop_st_pub /pub ro", "tmpfs  /www ro", "volume shop_static_up /www/up ro"], MountsOf(services[1]));
    }

    [Fact]
    public void A_folder_that_a_stack_writes_to_on_its_node_stays_there()
    {
        Run("""{ "Mounts": [{ "Type": "bind", "Source": "/home/ann/shop/data", "Target": "/data" }] }""");
        var service = _project.Add("data/rows").Translate(Service("web", "data:/data")).Services[0];
        Assert.Equal(["bind /home/ann/shop/data /data"], MountsOf(service));
        Assert.Equal(["/home/ann/shop/data"], service.Data);
    }

    [Fact]
    public void A_folder_on_the_node_stays_there_when_another_checkout_renames_its_service_or_target()
    {
        Run("""{ "Mounts": [{ "Type": "bind", "Source": "/home/ann/shop/data", "Target": "/data" }] }""");
        Assert.Equal(["bind /home/ann/shop/data /data"], MountsOf(_project.Translate(Service("app", "data:/data")).Services[0]));
        Assert.Equal(["bind /home/ann/shop/data /var/data"], MountsOf(_project.Translate(Service("web", "data:/var/data")).Services[0]));

        foreach (var kept in (string[])["/home/ann/shop/data:/data", "shop/data:/data"])
            Assert.Contains("volume shop_data /new", MountsOf(_project.Translate(Service("web", kept, "data:/new")).Services[0]));
    }

    [Fact]
    public void An_empty_folder_elsewhere_in_the_repository_is_a_volume_unless_it_is_on_the_node_already()
    {
        const string Mount = "../settings/uploads:/up";
        Assert.Equal(["volume shop__settings_uploads /up"], MountsOf(_project.Translate(Service("web", Mount)).Services[0]));
        Run("""{ "Mounts": [{ "Type": "bind", "Source": "/home/ann/settings/uploads", "Target": "/up" }] }""");
        Assert.Equal(["bind /home/ann/settings/uploads /up"], MountsOf(_project.Translate(Service("web", Mount)).Services[0]));
    }

    [Theory]
    [InlineData("dist/index.html", "dist:/www")]
    [InlineData("dist/index.html", "dist:/www:ro")]
    [InlineData(".env", ".env:/app/.env")]
    public void A_checkout_that_lacks_deployed_code_is_refused(string file, string mount)
    {
        _project.Add(file).Deploy(Service("web", mount));
        var colleague = new FakeProject { State = _project.State };
        Assert.Contains(colleague.Translate(Service("web", mount)).Findings, finding => finding.IsRefusal);
    }

    [Fact]
    public void A_missing_read_only_path_gets_a_note_at_every_deployment()
    {
        var web = Service("web", "conf:/conf:ro", "site.conf:/conf/site.conf:ro");
        _project.Add("site.conf").Deploy(web);
        var note = Assert.Single(_project.Translate(web).Findings);
        Assert.Equal(("conf does not exist here, so /conf is an empty folder", false), (note.Text, note.IsRefusal));
    }

    [Fact]
    public void A_missing_path_that_must_not_be_created_is_refused()
    {
        var web = $$"""
            "web": { "image": "web:1", "volumes": [{ "type": "bind", "source": "{{_project.Folder}}/data", "target": "/d", "bind": {} }] }
            """;
        Assert.Contains(_project.Translate(web).Findings, finding => finding.IsRefusal);
        Assert.DoesNotContain(_project.Add("data/").Translate(web).Findings, finding => finding.IsRefusal);
    }

    [Fact]
    public void Files_in_a_data_folder_get_a_note_until_it_is_listed()
    {
        var web = Service("web", "dist:/www");
        _project.Deploy(web);
        Assert.Empty(_project.Translate(web).Findings);
        Assert.Contains("not deployed", Assert.Single(_project.Add("dist/app.js").Translate(web).Findings).Text, StringComparison.Ordinal);
        Assert.Empty(_project.Translate(web, """, "x-data-folders": ["dist"]""").Findings);
    }

    [Fact]
    public void A_service_of_the_first_release_keeps_its_form_until_it_changes_and_then_its_update_order()
    {
        _project.Add("conf/site.conf", "one").Declare("web:1", "/cache");
        Run($$"""
            { "Configs": [{ "ConfigName": "{{ContentName.OfConfig("shop_conf/site.conf", "one"u8)}}", "File": { "Name": "/conf/site.conf", "UID": "0", "GID": "0", "Mode": 292 } }] }
            """);
        var same = _project.Translate(Service("web", "conf:/conf")).Services[0];
        Assert.Equal((0, ""), (same.Spec.Mounts().Count, same.Spec.TaskTemplate.ContainerSpec!.Hostname));

        var edited = _project.Add("conf/site.conf", "two").Translate(Service("web", "conf:/conf"));
        Assert.Equal(["tmpfs  /conf ro"], MountsOf(edited.Services[0]));
        Assert.Equal("start-first", edited.Services[0].Spec.UpdateConfig!.Order);
        Assert.Contains(edited.Findings, note => note.Text.StartsWith("each update empties /cache", StringComparison.Ordinal));
    }

    [Fact]
    public void A_volume_of_the_image_is_named_for_one_replica_and_pins_nothing()
    {
        _project.Declare("redis:1", "/data");
        var first = _project.Deploy(Service("redis"));
        Assert.True(VolumeLabels.IsUnprotected(Assert.Single(first.Services[0].Spec.Mounts())));
        Assert.Equal((0, "stop-first"), (first.Services[0].Data.Count, first.Services[0].Spec.UpdateConfig!.Order));
        Assert.Contains("has no named volume", Assert.Single(first.Findings).Text, StringComparison.Ordinal);

        var scaled = _project.Translate(""" "redis": { "image": "redis:1", "scale": 2 }""");
        Assert.Equal((0, "start-first"), (scaled.Services[0].Spec.Mounts().Count, scaled.Services[0].Spec.UpdateConfig!.Order));
        _project.State = _project.State with { Images = new Dictionary<string, ImageSettings?>() };
        Assert.Equal(VersionOf(first), VersionOf(_project.Translate(Service("redis"))));
    }

    [Fact]
    public void A_named_volume_and_a_folder_of_its_name_are_two_volumes()
    {
        var both = _project.Deploy(WithFolderAndVolume("/named"), UploadsVolume);
        Assert.DoesNotContain(both.Findings, finding => finding.IsRefusal);
        Assert.Collection(MountsOf(both.Services[0]),
            folder => Assert.Matches("^volume shop_uploads.+ /folder$", folder),
            named => Assert.Equal("volume shop_uploads /named", named));
    }

    [Fact]
    public void A_new_named_volume_that_would_be_a_deployed_folder_is_refused()
    {
        _project.Deploy(Service("web", "uploads:/folder"));
        var refusal = Assert.Single(_project.Translate(WithFolderAndVolume("/named"), UploadsVolume).Findings, one => one.IsRefusal);
        Assert.Equal("the volume uploads and the folder uploads are both shop_uploads in the cluster. Rename the volume", refusal.Text);
    }

    [Theory]
    [InlineData("/named")]
    [InlineData("/moved")]
    public void A_volume_that_an_earlier_release_made_of_both_stays_one(string target)
    {
        Run("""
            { "Mounts": [{ "Type": "volume", "Source": "shop_uploads", "Target": "/folder" },
                { "Type": "volume", "Source": "shop_uploads", "Target": "/named" }] }
            """);
        var deployment = _project.Translate(WithFolderAndVolume(target), UploadsVolume);
        Assert.Equal(["volume shop_uploads /folder", $"volume shop_uploads {target}"], MountsOf(deployment.Services[0]));
        Assert.False(Assert.Single(deployment.Findings).IsRefusal);
    }

    /// <summary>The first two are what Compose makes of d:/data and d:/data:ro.</summary>
    [Theory]
    [InlineData("""{ "type": "volume", "target": "d:/data" }""", "Compose takes d: for a Windows drive. Give the volume d a longer name")]
    [InlineData("""{ "type": "bind", "source": "d:/data", "target": "ro" }""", "Compose takes d: for a Windows drive. Give the volume d a longer name")]
    [InlineData("""{ "type": "volume", "source": "data", "target": "/data" }""", "Docker needs at least two characters in a volume's name. Rename d")]
    public void A_volume_name_of_one_letter_is_refused(string mount, string refusal)
    {
        var deployment = _project.Translate(
            $$""" "web": { "image": "web:1", "volumes": [{{mount}}] }""", """, "volumes": { "data": { "name": "d" } }""");
        Assert.Equal(refusal, Assert.Single(deployment.Findings).Text);
        Assert.True(deployment.Findings[0].IsRefusal);
    }

    private static string WithFolderAndVolume(string target) => $$"""
        "web": { "image": "web:1",
            "volumes": [{{Bind("uploads:/folder")}}, { "type": "volume", "source": "uploads", "target": "{{target}}" }] }
        """;

    private static IEnumerable<string> MountsOf(WantedService service) =>
        service.Spec.Mounts().Select(mount => $"{mount.Type} {mount.Source} {mount.Target}{(mount.ReadOnly ? " ro" : "")}");

    private static string VersionOf(Deployment deployment) =>
        string.Join(' ', deployment.Services.Select(service => Labels.VersionOf(service.Spec)));

    /// <summary>Lets the cluster run shop_web as release 0.2.0 or docker stack deploy made it.</summary>
    private void Run(string containerJson)
    {
        var container = JsonSerializer.Deserialize(containerJson, GoJson.TypeOf<ContainerSpec>())!;
        (container.Image, container.Labels) = ("web:1", Labels.Of("shop"));
        var spec = new ServiceSpec { Name = "shop_web", TaskTemplate = new() { ContainerSpec = container }, UpdateConfig = new() { Order = "start-first" } };
        _project.State = _project.State with { Running = new Dictionary<string, ServiceSpec> { [spec.Name] = spec } };
    }
}
