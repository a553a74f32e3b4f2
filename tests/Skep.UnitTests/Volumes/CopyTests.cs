using System.Net;
using System.Net.Sockets;
using System.Text;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>Two folders, each with one side of a copy.</summary>
public sealed class CopyTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-copy-");
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<IDisposable> _connections = [];
    private readonly CopyTarget _target;

    public CopyTests()
    {
        Directory.CreateDirectory($"{From}/data");
        Directory.CreateDirectory($"{To}/data");
        _listener.Start();
        var near = new TcpClient();
        near.Connect((IPEndPoint)_listener.LocalEndpoint);
        var far = _listener.AcceptTcpClient();
        _connections.AddRange([near, far]);
        _ = Task.Factory.StartNew(new CopySource(Folders(From), Reader(far), Writer(far)).Run, TaskCreationOptions.LongRunning);
        _target = new CopyTarget(Folders(To), Reader(near), Writer(near));
    }

    private string From => $"{_folder}/from";

    private string To => $"{_folder}/to";

    public void Dispose()
    {
        _connections.ForEach(connection => connection.Dispose());
        _listener.Dispose();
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

        // One block, and what is behind the last whole one.
        Assert.Equal(Blocks.Size + (content.Length % Blocks.Size), second.Sent);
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
            _target.Pass(isLast: true, (_, _) => { }, isLasting: false);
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
        Disk.SetAttribute($"{From}/data", CopyMark.Attribute, [1]);
        Pass();
        Assert.Equal((true, false), (CopyMark.Has($"{From}/data"), CopyMark.Has($"{To}/data")));

        Disk.RemoveAttribute($"{From}/data", CopyMark.Attribute);
        Disk.SetAttribute($"{To}/data", CopyMark.Attribute, [1]);
        Pass();
        Assert.Equal((false, true), (CopyMark.Has($"{From}/data"), CopyMark.Has($"{To}/data")));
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

    [Fact]
    public void A_fault_of_the_other_side_is_told()
    {
        Directory.Delete(From, recursive: true);
        Assert.Contains("No such file", Assert.Throws<IOException>(() => Pass()).Message, StringComparison.Ordinal);
    }

    private PassResult Pass(bool isLast = true) => _target.Pass(isLast, (_, _) => { });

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

    private static Dictionary<string, string> Folders(string root) => new() { ["volume"] = $"{root}/data" };

    private static BinaryReader Reader(TcpClient client) => new(new BufferedStream(client.GetStream()));

    private static BinaryWriter Writer(TcpClient client) => new(new BufferedStream(client.GetStream()));
}
