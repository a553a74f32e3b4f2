using Skep.History;
using Xunit;

namespace Skep.UnitTests.History;

/// <summary>The files keep the newest entries, within their limits.</summary>
public sealed class HistoryFilesTests : IDisposable
{
    private static readonly DateTimeOffset Start = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-history");

    private string Path => System.IO.Path.Combine(_folder.FullName, "history");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Old_files_make_room_and_only_root_reads_them()
    {
        using var files = new HistoryFiles(Path, maxFileBytes: 1_000, maxFiles: 3);
        for (var i = 0; i < 200; i++)
            files.Append(Entry(i));
        files.Flush();
        var onDisk = new DirectoryInfo(Path).GetFiles();
        Assert.Equal(3, onDisk.Length);
        Assert.InRange(onDisk.Sum(file => file.Length), 1_000, 3 * 1_200);
        Assert.All(onDisk, file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, file.UnixFileMode));
        var kept = files.Read(new HistoryQuery()).Select(entry => entry.Name).Reverse().ToList();
        Assert.Equal(Enumerable.Range(200 - kept.Count, kept.Count).Select(i => $"s{i}"), kept);
    }

    [Fact]
    public void A_line_that_a_crash_cut_off_spoils_no_other()
    {
        using (var files = new HistoryFiles(Path))
            files.Append(Entry(1));
        File.AppendAllText(Directory.GetFiles(Path).Single(), """{"at":"2026-12-01T12:00""");
        using (var files = new HistoryFiles(Path))
        {
            files.Append(Entry(2));
            files.Flush();
            Assert.Equal(["s2", "s1"], files.Read(new HistoryQuery()).Select(entry => entry.Name));
        }
    }

    [Fact]
    public void All_that_is_kept_is_read_in_parts_however_small()
    {
        using var files = new HistoryFiles(Path, maxFileBytes: 1_000, maxFiles: 5);
        for (var i = 0; i < 40; i++)
            files.Append(Entry(i));
        files.Flush();
        var query = new HistoryQuery { Limit = 7, Filter = "-s13" };
        var read = new List<HistoryEntry>();
        while (query.Choose(files.Read(query)) is { Count: > 0 } part)
        {
            read.InsertRange(0, part);
            query = query with { Before = part[0].Position!.Value };
        }
        Assert.Equal(Enumerable.Range(0, 40).Where(i => i != 13).Select(i => $"s{i}"), read.Select(entry => entry.Name));

        files.Append(Entry(40));
        files.Flush();
        Assert.Equal(["s40"], files.Read(new HistoryQuery { After = read[^1].Position!.Value }).Select(entry => entry.Name));
    }

    [Theory]
    [InlineData("web", "", "", "", "service web updated", "task web.1 moved from h1 to h2", "ada: update service web: done")]
    [InlineData("", "h2", "", "", "node h2 down", "task web.1 moved from h1 to h2", "ada: update node h2: done")]
    [InlineData("", "", "ADA", "", "ada: update service web: done", "ada: update node h2: done")]
    [InlineData("", "", "", "request", "ada: update service web: done", "ada: update node h2: done", "bob: remove secret key: done")]
    [InlineData("", "h2", "", "node", "node h2 down", "ada: update node h2: done")]
    public void It_is_filtered_by_service_node_person_and_kind(string service, string node, string by, string kind, params string[] expected)
    {
        HistoryEntry[] entries =
        [
            new() { At = Start, Kind = "service", Name = "web", What = "updated", Service = "web" },
            new() { At = Start, Kind = "node", Name = "h2", What = "down", Node = "h2" },
            new() { At = Start, Kind = "task", Name = "web.1", What = "moved", Service = "web", Node = "h1", To = "h2" },
            new() { At = Start, Kind = "service", Name = "web", What = "update", Service = "web", By = "ada", Why = "done" },
            new() { At = Start, Kind = "node", Name = "h2", What = "update", By = "ada", Why = "done" },
            new() { At = Start, Kind = "secret", Name = "key", What = "remove", By = "bob", Why = "done" },
        ];
        var query = new HistoryQuery { Service = service, Node = node, By = by, Kind = kind };
        Assert.Equal(expected, query.Choose(entries.Reverse()).Select(entry => entry.Describe()));
    }

    [Fact]
    public void A_full_disk_is_told_to_the_writer_and_to_nobody_who_closes_the_files()
    {
        Directory.CreateDirectory(Path);
        File.CreateSymbolicLink($"{Path}/00000001.jsonl", "/dev/full");
        using var files = new HistoryFiles(Path);
        files.Append(Entry(1));
        Assert.Throws<IOException>(files.Flush);
    }

    private static HistoryEntry Entry(int second) => new() { At = Start.AddSeconds(second), Kind = "service", Name = $"s{second}", What = "created" };
}
