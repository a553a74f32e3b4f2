using System.Formats.Tar;
using System.IO.Compression;
using Skep.Docker.Types;
using Skep.Planning;
using Skep.Planning.Specs;
using Xunit;
using static Skep.UnitTests.Compose.FakeProject;

namespace Skep.UnitTests.Compose;

/// <summary>Single files that a service writes to.</summary>
public sealed class DataFilesTests
{
    private const string Listed = """, "x-data-folders": ["./acme.json"]""";

    private static readonly string s_web = Service("web", "acme.json:/acme.json");

    private readonly FakeProject _project = new();

    [Theory]
    [InlineData("", "")]
    [InlineData("rows", Listed)]
    public void An_empty_or_listed_file_is_a_volume_that_starts_with_it(string content, string rest)
    {
        var web = Assert.Single(_project.Add("acme.json", content, mode: "600", uid: 70).Translate(s_web, rest).Services);
        AssertIsData(web);
        Assert.Equal((content, 70, UnixFileMode.UserRead | UnixFileMode.UserWrite), SeedOf(web));
    }

    [Fact]
    public void It_stays_data_whatever_a_checkout_has_and_only_an_empty_file_travels_again()
    {
        var version = Labels.VersionOf(_project.Add("acme.json", "").Deploy(s_web).Services[0].Spec);

        var colleague = new FakeProject { State = _project.State }.Translate(s_web);
        Assert.Empty(colleague.Findings);
        Assert.Equal(version, Labels.VersionOf(colleague.Services[0].Spec));

        var filled = _project.Add("acme.json", "local rows").Translate(s_web);
        Assert.Contains("the local file is not deployed", Assert.Single(filled.Findings).Text);
        Assert.Equal((version, ""), (Labels.VersionOf(filled.Services[0].Spec), SeedOf(filled.Services[0]).Content));

        AssertIsData(_project.Deploy(Service("renamed", "acme.json:/acme.json")).Services[0]);
        _project.State = _project.State with { Running = new Dictionary<string, ServiceSpec>() };
        AssertIsData(_project.Translate(s_web).Services[0]);
    }

    [Theory]
    [InlineData("acme.json")]
    [InlineData("acme.json/settings")]
    public void The_seed_job_of_a_killed_deployment_changes_nothing(string file)
    {
        var first = _project.Add(file, "rows").Translate(s_web, Listed).Services[0];
        var job = Assert.Single(first.Seeds).Job;
        _project.State = _project.State with
        {
            Running = new Dictionary<string, ServiceSpec> { [job.Name] = job },
            Volumes = first.Data.ToHashSet(),
        };
        var second = _project.Translate(s_web, Listed).Services[0];
        Assert.Equal(Labels.VersionOf(first.Spec), Labels.VersionOf(second.Spec));
        Assert.Equal(first.Seeds[0].Secrets[0].Name, Assert.Single(second.Seeds).Secrets[0].Name);
    }

    [Fact]
    public void A_listed_file_is_data_although_the_last_release_had_a_folder_there()
    {
        _project.Deploy(s_web, Listed);
        _project.State = _project.State with { Released = _project.State.Running, Running = new Dictionary<string, ServiceSpec>() };
        AssertIsData(_project.Add("acme.json", "rows").Translate(s_web, Listed).Services[0]);
    }

    [Fact]
    public void A_user_without_the_system_image_can_update_its_service()
    {
        _project.Add("acme.json", "");
        var version = Labels.VersionOf(_project.Deploy(s_web).Services[0].Spec);
        _project.State = _project.State with { SystemImage = null };
        var update = _project.Translate(s_web);
        Assert.Empty(update.Findings);
        Assert.Equal(version, Labels.VersionOf(update.Services[0].Spec));
    }

    [Fact]
    public void A_file_that_is_deployed_as_code_stays_code_until_it_is_listed()
    {
        _project.Add("acme.json", "").Deploy(Service("web", "acme.json:/acme.json:ro"));
        Assert.Single(_project.Translate(s_web).Services[0].Spec.ConfigNames());
        AssertIsData(_project.Translate(s_web, Listed).Services[0]);
    }

    [Fact]
    public void A_service_that_mounts_the_folder_around_it_sees_it_too()
    {
        var services = _project.Add("conf/acme.json", "").Add("conf/site.conf")
            .Translate($"{Service("reader", "conf:/conf:ro")}, {Service("web", "conf/acme.json:/acme.json")}").Services;
        var mount = Assert.Single(services[0].Spec.Mounts(), mount => mount.Target == "/conf/acme.json");
        Assert.Equal(("shop_conf_acme.json", "file", true), (mount.Source, mount.VolumeOptions!.Subpath, mount.ReadOnly));
    }

    private static void AssertIsData(WantedService service)
    {
        var mount = Assert.Single(service.Spec.Mounts());
        Assert.Equal(("shop_acme.json", "file", false), (mount.Source, mount.VolumeOptions!.Subpath, mount.ReadOnly));
        Assert.Equal(["shop_acme.json"], service.Data);
    }

    private static (string Content, int Uid, UnixFileMode Mode) SeedOf(WantedService service)
    {
        var archive = Assert.Single(Assert.Single(service.Seeds).Secrets).Content;
        using var tar = new TarReader(new GZipStream(new MemoryStream(archive), CompressionMode.Decompress));
        Assert.Equal(TarEntryType.Directory, tar.GetNextEntry()!.EntryType);
        var file = tar.GetNextEntry()!;
        Assert.Equal("./file", file.Name);
        using var reader = new StreamReader(file.DataStream ?? Stream.Null);
        return (reader.ReadToEnd(), file.Uid, file.Mode);
    }
}
