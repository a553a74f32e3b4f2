using System.Formats.Tar;
using System.Text;
using Skep.Volumes.Worker;
using Xunit;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.UnitTests.Volumes;

/// <summary>A helper takes a data file into a folder, on real files and a fake engine.</summary>
public sealed class FileMoveWorkerTests : IDisposable
{
    private static readonly FilePlace s_place = new("old", "new", "sql/app.db");

    private readonly string _root = Directory.CreateTempSubdirectory("skep-file-move-").FullName;
    private readonly FakeEngine _engine = new();

    public FileMoveWorkerTests()
    {
        Directory.CreateDirectory($"{_root}/new");
        Write("old/file", "main");
        _engine.Start("first", "rows");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void A_repeat_continues_after_any_step_with_what_was_written_meanwhile(int steps)
    {
        Move(steps);
        Assert.All(_engine.Users.Values, user => Assert.False(user.IsFrozen));
        Assert.Equal(_engine.Users.Count > 0, File.Exists($"{_root}/old/file"));
        if (_engine.Users.Count > 0)
            _engine.Journals["first"] = "more rows";

        Assert.Equal("", Move());
        Assert.Equal(("main", _engine.Journals["first"]), (Read("new/sql/app.db"), Read("new/sql/app.db-wal")));
        Assert.Equal(("main", _engine.Journals["first"]), (Read("old/moved/file"), Read("old/moved/file-wal")));
        Assert.Empty(_engine.Users);
    }

    [Fact]
    public void A_container_that_has_survived_the_rename_gives_its_journals_again()
    {
        _engine.IgnoresKills = true;
        Move(4);
        Assert.True(_engine.Users["first"].IsFrozen);
        _engine.SetFrozen("first", false);
        (_engine.IgnoresKills, _engine.Journals["first"]) = (false, "more rows");
        Move();
        Assert.Equal("more rows", Read("new/sql/app.db-wal"));
    }

    [Fact]
    public void What_a_service_has_written_to_the_folder_stays()
    {
        Move();
        Write("new/sql/app.db", "newer");
        File.Delete($"{_root}/new/sql/app.db-wal");
        Move();
        Assert.Equal("newer", Read(Path.GetRelativePath(_root, Assert.Single(Directory.GetFiles($"{_root}/new/sql")))));
    }

    [Fact]
    public void Another_database_at_the_place_is_set_aside_with_its_journals()
    {
        Write("new/sql/app.db", "other");
        Write("new/sql/app.db-journal", "other journal");
        Assert.Equal("replaced-1-app.db", Move());
        Assert.Equal(("other", "other journal"), (Read("new/sql/replaced-1-app.db"), Read("new/sql/replaced-1-app.db-journal")));
        Assert.False(File.Exists($"{_root}/new/sql/app.db-journal"));
    }

    [Fact]
    public void Two_containers_with_journals_are_refused_and_go_on()
    {
        _engine.Start("second", "other rows");
        Assert.Contains("cannot be merged", Assert.Throws<IOException>(() => Move()).Message, StringComparison.Ordinal);
        Assert.Equal(("main", 2), (Read("old/file"), _engine.Users.Values.Count(user => !user.IsFrozen)));
    }

    [Fact]
    public void A_container_that_starts_after_the_freeze_keeps_its_file()
    {
        var worker = new FileMoveWorker(_root, _engine);
        worker.Freeze(["old"]);
        worker.SaveJournals("old");
        _engine.Start("second", "");
        Assert.Throws<IOException>(() => worker.Retire(["old"]));
        Assert.Equal(("main", 2), (Read("old/file"), _engine.Users.Count));
    }

    [Fact]
    public void A_symlink_in_the_folder_is_not_followed()
    {
        Directory.CreateSymbolicLink($"{_root}/new/sql", Directory.CreateDirectory($"{_root}/outside").FullName);
        Assert.Throws<IOException>(() => Move());
        Assert.Empty(Directory.GetFiles($"{_root}/outside"));
    }

    /// <param name="steps">After so many, the command disconnects.</param>
    private string Move(int steps = 5)
    {
        var (worker, aside) = (new FileMoveWorker(_root, _engine), "");
        Action[] all =
        [
            () => worker.Prepare(new(s_place, Image: null, "/d")), () => worker.Freeze(["old"]), () => worker.SaveJournals("old"),
            () => worker.Retire(["old"]), () => aside = worker.Deliver(s_place),
        ];
        try
        {
            Array.ForEach(all[..steps], step => step());
        }
        finally
        {
            worker.Thaw();
        }
        return aside;
    }

    private string Read(string path) => File.ReadAllText($"{_root}/{path}");

    private void Write(string path, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_root}/{path}")!);
        File.WriteAllText($"{_root}/{path}", content);
    }

    private sealed class FakeEngine : IFileMoveEngine
    {
        public Dictionary<string, VolumeUser> Users { get; } = [];

        public Dictionary<string, string> Journals { get; } = [];

        public bool IgnoresKills { get; set; }

        public void Start(string name, string journal) => (Users[name], Journals[name]) = (new(name, name, "/d/app.db", false), journal);

        public IReadOnlyList<VolumeUser> UsersOf(string volume) => volume == "old" ? [.. Users.Values] : [];

        public void SetFrozen(string container, bool isFrozen) => Users[container] = Users[container] with { IsFrozen = isFrozen };

        public void Kill(string container) => Users.Remove(IgnoresKills ? "" : container);

        public bool Read(string container, string path, Action<TarEntry> take)
        {
            Assert.True(Users[container].IsFrozen);
            if (path != "/d/app.db-wal")
                return false;
            var own = Skep.Volumes.Files.Disk.Look("/proc/self/.")!.Value;
            take(new PaxTarEntry(TarEntryType.RegularFile, "app.db-wal")
            {
                DataStream = new MemoryStream(Encoding.UTF8.GetBytes(Journals[container])),
                Uid = (int)own.Owner,
                Gid = (int)own.Group,
            });
            return true;
        }

        public void Populate(string volume, string image, string target) => throw new NotSupportedException();
    }
}
