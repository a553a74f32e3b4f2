using System.Globalization;
using System.Text;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>Two folders, each with one side of a copy.</summary>
public sealed class CopyTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-copy-");
    private readonly CopyPair _copy;

    public CopyTests()
    {
        Directory.CreateDirectory($"{From}/data");
        Directory.CreateDirectory($"{To}/data");
        _copy = new CopyPair($"{From}/data", $"{To}/data");
    }

    private string From => $"{_folder}/from";

    private string To => $"{_folder}/to";

    public void Dispose()
    {
        _copy.Dispose();
        Disk.Remove(_folder.FullName);
    }

    [Fact]
    public void Everything_arrives_as_it_is()
    {
        File.WriteAllText($"{From}/data/text", "hello");
        File.WriteAllText($"{From}/data/empty", "");
        File.SetUnixFileMode($"{From}/data/text", UnixFileMode.UserRead | UnixFileMode.GroupWrite);
        Directory.CreateDirectory($"{From}/data/folder/inner");
        File.WriteAllText($"{From}/data/folder/inner/file", new string('x', 100_000));
        Disk.MakeName($"{From}/data/folder/second name", $"{From}/data/text");
        Disk.MakeLink($"{From}/data/link", "nowhere/at all");
        // A name in Latin-1, as old servers have them.
        Disk.MakeLink($"{From}/data/caf\u00e9", "x");
        Disk.SetAttribute($"{From}/data/text", "user.colour", "blue"u8.ToArray());
        using (var sparse = File.Create($"{From}/data/sparse"))
        {
            sparse.Position = 50 << 20;
            sparse.WriteByte(1);
        }
        File.SetLastWriteTimeUtc($"{From}/data/folder", new DateTime(2001, 2, 3, 4, 5, 6, DateTimeKind.Utc));
        File.WriteAllText($"{To}/data/stale", "goes");

        var result = Pass();

        Assert.Equal(List(From), List(To));
        Assert.Equal(10, result.Files);
        Assert.True(Disk.Look($"{To}/data/sparse")!.Value.Allocated < 1 << 20);
        Assert.Equal(Disk.Look($"{To}/data/text")!.Value.Inode, Disk.Look($"{To}/data/folder/second name")!.Value.Inode);
    }

    [Fact]
    public void Only_changed_blocks_travel_again()
    {
        var content = new byte[(3 << 20) + 5000];
        new Random(1).NextBytes(content);
        File.WriteAllBytes($"{From}/data/table", content);
        File.WriteAllText($"{From}/data/log", "one");
        Assert.Equal(content.Length + 3, Pass(isLast: false).Sent);

        using (var table = File.OpenWrite($"{From}/data/table"))
        {
            table.Position = 1_000_000;
            table.WriteByte(7);
        }
        File.Delete($"{From}/data/log");
        var second = Pass();

        Assert.Equal(Blocks.Size, second.Sent);
        Assert.Equal(List(From), List(To));
        Assert.Equal(File.ReadAllBytes($"{From}/data/table"), File.ReadAllBytes($"{To}/data/table"));
    }

    [Fact]
    public void Hashes_of_earlier_passes_never_hide_a_change()
    {
        var random = new Random(1);
        for (var pass = 0; pass < 60; pass++)
        {
            // With few values at few places, blocks often become again what they were.
            using (var table = File.OpenWrite($"{From}/data/table"))
            {
                table.SetLength(random.Next(2, 8) * 400_000);
                for (table.Position = 0; table.Position < table.Length; table.Position += 100_000)
                    table.WriteByte((byte)random.Next(2));
            }
            Pass();
            Assert.True(File.ReadAllBytes($"{From}/data/table").AsSpan().SequenceEqual(File.ReadAllBytes($"{To}/data/table")), $"pass {pass}");
        }
    }

    [Fact]
    public void Files_change_their_kind_their_names_and_their_size()
    {
        File.WriteAllText($"{From}/data/a", "file");
        Directory.CreateDirectory($"{From}/data/b");
        File.WriteAllText($"{From}/data/b/x", "below");
        File.WriteAllText($"{From}/data/c", new string('c', 40_000));
        File.WriteAllText($"{From}/data/d", "d");
        Disk.MakeName($"{From}/data/e", $"{From}/data/d");
        Pass(isLast: false);

        File.Delete($"{From}/data/a");
        Directory.Move($"{From}/data/b", $"{From}/data/a");
        File.WriteAllText($"{From}/data/b", "now a file");
        File.WriteAllText($"{From}/data/c", "short");
        // It is another file now.
        File.Delete($"{From}/data/e");
        File.WriteAllText($"{From}/data/e", "e");
        Pass();

        Assert.Equal(List(From), List(To));
        Assert.Equal("d", File.ReadAllText($"{To}/data/d"));
    }

    [Fact]
    public void Marks_are_neither_copied_nor_changed()
    {
        static bool IsMarked(string root) => Disk.AttributeOf($"{root}/data", CopyMark.Attribute) is not null;
        Disk.SetAttribute($"{From}/data", CopyMark.Attribute, [1]);
        Pass();
        Assert.Equal((true, false), (IsMarked(From), IsMarked(To)));

        Disk.RemoveAttribute($"{From}/data", CopyMark.Attribute);
        Disk.SetAttribute($"{To}/data", CopyMark.Attribute, [1]);
        Pass();
        Assert.Equal((false, true), (IsMarked(From), IsMarked(To)));
    }

    [Theory]
    [InlineData(VolumeLayout.Incoming)]
    [InlineData(VolumeLayout.Aside)]
    public void Reserved_names_are_left_alone_only_at_the_top(string name)
    {
        Directory.CreateDirectory($"{From}/data/{name}/theirs");
        Directory.CreateDirectory($"{From}/data/nested/{name}");
        Directory.CreateDirectory($"{To}/data/{name}/ours");
        Directory.CreateDirectory($"{To}/data/nested/{name}/stale");

        Pass();

        Assert.Equal(["ours"], Disk.Names($"{To}/data/{name}"));
        Assert.Empty(Disk.Names($"{To}/data/nested/{name}"));
    }

    [Fact]
    public void Free_space_and_birth_times_are_read()
    {
        var free = new DriveInfo(From).AvailableFreeSpace;
        Assert.InRange(Disk.FreeSpace(From), free / 2, free * 2);
        var facts = Disk.Look(From)!.Value;
        Assert.True(facts.Birth == 0 || Math.Abs(facts.Changed - facts.Birth) < 60_000_000_000);
    }

    [Theory]
    [InlineData("2300-01-01T00:00:00Z")]
    [InlineData("1969-07-20T20:17:40.5Z")]
    public void Odd_dates_arrive(string date)
    {
        File.WriteAllText($"{From}/data/file", "x");
        File.SetLastWriteTimeUtc($"{From}/data/file", DateTimeOffset.Parse(date, CultureInfo.InvariantCulture).UtcDateTime);
        Pass();
        Assert.Equal(File.GetLastWriteTimeUtc($"{From}/data/file"), File.GetLastWriteTimeUtc($"{To}/data/file"));
    }

    [Fact]
    public void Hard_links_between_fifos_arrive()
    {
        Disk.Make($"{From}/data/a", default(FileFacts) with { Mode = (uint)FileKind.Pipe | 0x180 });
        Disk.MakeName($"{From}/data/b", $"{From}/data/a");
        Pass();
        Assert.Equal(Disk.Look($"{To}/data/a")?.Inode, Disk.Look($"{To}/data/b")?.Inode);
    }

    [Fact]
    public void Trusted_attributes_arrive()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "trusted attributes need root");
        Disk.SetAttribute($"{From}/data", "trusted.overlay.opaque", "y"u8.ToArray());
        Pass();
        Assert.Equal("y"u8.ToArray(), Disk.AttributeOf($"{To}/data", "trusted.overlay.opaque"));
    }

    [Fact]
    public void A_default_acl_of_the_target_is_not_inherited()
    {
        Disk.SetAttribute($"{To}/data", "system.posix_acl_default", RandomTree.Acl(77));
        Directory.CreateDirectory($"{From}/data/folder");
        File.WriteAllText($"{From}/data/folder/file", "x");
        File.WriteAllText($"{From}/data/empty", "");
        Pass();
        Assert.Equal("", Rsync.Differences($"{From}/data", $"{To}/data"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_change_that_keeps_size_and_date_arrives(bool isSameCopy)
    {
        Write("before");
        CopyPair.Settle();
        Pass(isLast: false);
        Write("after!");

        using var another = new CopyPair($"{From}/data", $"{To}/data");
        (isSameCopy ? _copy : another).Pass();

        Assert.Equal("after!", File.ReadAllText($"{To}/data/file"));

        void Write(string text)
        {
            File.WriteAllText($"{From}/data/file", text);
            File.SetLastWriteTimeUtc($"{From}/data/file", DateTime.UnixEpoch);
        }
    }

    [Fact]
    public void An_old_copy_costs_a_few_bytes_for_each_file_and_is_not_written()
    {
        for (var index = 0; index < 200; index++)
            File.WriteAllText($"{From}/data/{index}", new string('x', index == 0 ? 20 << 20 : 20_000));
        Disk.MakeName($"{From}/data/link", $"{From}/data/1");
        Pass();
        CopyPair.Settle();
        var before = Disk.Look($"{To}/data/1");
        using var again = new CopyPair($"{From}/data", $"{To}/data");

        Assert.Equal(0, again.Pass(isLast: false).Sent);
        var first = again.WireBytes;
        var last = again.Pass();

        Assert.InRange(first, 0, 200 * 60);
        Assert.InRange(again.WireBytes - first, 0, 200 * 10);
        Assert.Equal(new PassResult(202, (20 << 20) + (200 * 20_000), 0), last);
        Assert.Equal(before, Disk.Look($"{To}/data/1"));
    }

    [Fact]
    public void Only_the_new_end_of_a_log_travels()
    {
        File.WriteAllText($"{From}/data/log", new string('x', 20_000));
        Pass();
        File.AppendAllText($"{From}/data/log", "more");
        Assert.Equal(4, Pass().Sent);
    }

    [Fact]
    public void A_new_hole_arrives_as_a_hole()
    {
        File.WriteAllText($"{From}/data/image", new string('x', 8 << 20));
        Pass();
        using (var image = File.Create($"{From}/data/image"))
            image.SetLength(8 << 20);

        Assert.Equal(0, Pass().Sent);
        Assert.InRange(Disk.Look($"{To}/data/image")!.Value.Allocated, 0, 1 << 20);
        Assert.Equal("", Rsync.Differences($"{From}/data", $"{To}/data"));
    }

    [Fact]
    public void A_file_with_a_hard_link_outside_the_copy_is_replaced_and_not_overwritten()
    {
        File.WriteAllText($"{From}/data/file", "new");
        File.WriteAllText($"{To}/data/file", "old");
        Directory.CreateDirectory($"{To}/data/{VolumeLayout.Aside}");
        Disk.MakeName($"{To}/data/{VolumeLayout.Aside}/file", $"{To}/data/file");
        Pass();
        Assert.Equal("new", File.ReadAllText($"{To}/data/file"));
        Assert.Equal("old", File.ReadAllText($"{To}/data/{VolumeLayout.Aside}/file"));
    }

    [Fact]
    public void A_local_copy_takes_several_volumes_at_any_paths()
    {
        Dictionary<string, string> Folders(params string[] paths) => paths.Index().ToDictionary(
            path => $"volume{path.Index}", path => Directory.CreateDirectory(path.Item).FullName);
        var from = Folders($"{From}/data", $"{From}/other");
        var to = Folders($"{From}/data/{VolumeLayout.Incoming}", $"{To}/some/where");
        new RandomTree(1, from["volume0"]).Fill(10);
        new RandomTree(2, from["volume1"]).Fill(10);
        using var copy = new LocalCopy(from, to);
        var (done, total) = (0L, 0L);

        copy.Target.Pass(isLast: true, (bytes, of) => (done, total) = (bytes, of));

        Assert.All(from.Keys, volume => Assert.Equal("", Rsync.Differences(from[volume], to[volume])));
        Assert.InRange(done, 1, total);
    }

    [Fact]
    public void Sides_with_different_volumes_change_nothing()
    {
        File.WriteAllText($"{To}/data/file", "stays");
        using var copy = new LocalCopy(
            new Dictionary<string, string> { ["a"] = $"{From}/data" }, new Dictionary<string, string> { ["b"] = $"{To}/data" });
        Assert.Throws<IOException>(() => copy.Target.Pass(isLast: true, (_, _) => { }));
        Assert.Equal(["file"], Disk.Names($"{To}/data"));
    }

    [Fact]
    public void A_fault_of_the_other_side_is_told()
    {
        Directory.Delete(From, recursive: true);
        Assert.Contains("No such file", Assert.Throws<IOException>(() => Pass()).Message, StringComparison.Ordinal);
    }

    private PassResult Pass(bool isLast = true) => _copy.Pass(isLast);

    /// <summary>All that must be the same.</summary>
    private static string List(string root)
    {
        var text = new StringBuilder();
        Add("data");
        return text.ToString();

        void Add(string path)
        {
            var full = $"{root}/{path}";
            var facts = Disk.Look(full)!.Value;
            text.Append(path).Append(' ').Append(Convert.ToString(facts.Mode, 8)).Append(' ').Append(facts.Owner).Append(' ').Append(facts.Links).Append(' ').Append(facts.Modified)
                .Append(' ').Append(facts.Kind switch { FileKind.File => $"{facts.Size}", FileKind.Link => Disk.TargetOf(full), _ => "" })
                .AppendJoin(',', Disk.AttributesOf(full).Select(attribute => $" {attribute.Key}={Convert.ToHexString(attribute.Value)}")).Append('\n');
            foreach (var name in facts.Kind == FileKind.Folder ? Disk.Names(full).Order(StringComparer.Ordinal) : Enumerable.Empty<string>())
                Add($"{path}/{name}");
        }
    }
}
