using Skep.Compose;
using Skep.Planning.Databases;
using Skep.Planning.Specs;
using Xunit;
using static Skep.UnitTests.Compose.FakeProject;

namespace Skep.UnitTests.Compose;

/// <summary>Files of a project that are databases.</summary>
public sealed class DatabaseFilesTests
{
    private const string Sqlite = "SQLite format 3\0rows";

    private readonly FakeProject _project = new();

    [Theory]
    [InlineData("app.db", "/d/app.db", "")]
    [InlineData("store", "/d/db.SQLITE3", "")]
    [InlineData("store", "/d/store", Sqlite)]
    [InlineData("store", "/d/store", "checksumDUCK")]
    public void A_new_database_is_refused_with_the_advice_to_mount_its_folder(string name, string target, string content)
    {
        var deployment = _project.Add(name, content)
            .Translate(Service("web", $"{name}:{target}"), $$""", "x-data-folders": ["{{name}}"]""");
        var refusal = Assert.Single(deployment.Findings, finding => finding.IsRefusal);
        Assert.Contains("Mount its folder instead, such as a volume at /d.", refusal.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void BoltDB_is_a_single_file_whatever_its_name() =>
        Assert.False(DatabaseFiles.IsDatabase([.. new byte[16], 0xED, 0xDA, 0x0C, 0xED], "filebrowser.db"));

    [Theory]
    [InlineData("app.db:/app.db:ro")]
    [InlineData("app.db:/app.db")]
    public void A_database_that_is_shipped_read_only_is_not_refused(string mount)
    {
        var deployment = _project.Add("app.db", Sqlite).Translate(Service("web", mount));
        Assert.Single(deployment.Services[0].Spec.ConfigNames());
        Assert.DoesNotContain(deployment.Findings,
            note => note.IsRefusal || note.Text.Contains(Translation.DataFoldersKey, StringComparison.Ordinal));
    }

    [Fact]
    public void A_deployed_database_keeps_deploying()
    {
        var web = Service("web", "app.db:/d/app.db");
        _project.Add("app.db", "").State = _project.State with { Volumes = new HashSet<string> { "shop_app.db" } };
        Assert.DoesNotContain(_project.Deploy(web).Findings, finding => finding.IsRefusal);

        _project.State = _project.State with { Volumes = new HashSet<string>() };
        Assert.Empty(_project.Translate(web).Findings);
        Assert.Single(DatabaseFiles.Of(_project.Translate(web).Services[0].Spec));
    }

    [Fact]
    public void A_folder_with_only_a_database_is_data_and_one_with_code_is_not()
    {
        var web = _project.Add("data/app.db", Sqlite).Add("data/app.db-wal").Translate(Service("web", "data:/d")).Services[0];
        Assert.Equal(["shop_data"], web.Data);
        Assert.Single(web.Seeds);
        Assert.Empty(_project.Add("data/main.py").Translate(Service("web", "data:/d")).Services[0].Data);
    }
}
