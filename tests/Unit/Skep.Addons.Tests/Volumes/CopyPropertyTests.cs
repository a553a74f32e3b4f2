using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Skep.Volumes.Worker;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>Random trees, judged by rsync. SKEP_COPY_SEEDS=500 tries more of them.</summary>
public sealed class CopyPropertyTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skep-copy-").FullName;

    public CopyPropertyTests()
    {
        Directory.CreateDirectory(Here);
        Directory.CreateDirectory(There);
    }

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.TryParse(Environment.GetEnvironmentVariable("SKEP_COPY_SEEDS"), out var count) ? count : 6)];

    private string Here => $"{_folder}/here";

    private string There => $"{_folder}/there";

    public void Dispose() => Disk.Remove(_folder);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_tree_survives_a_move_and_a_move_back_into_its_old_copy(int seed)
    {
        var tree = new RandomTree(seed, Here);
        tree.Fill(60);
        Move(tree, Here, There);

        // The old copy has not stayed as it was either.
        tree.Mutate(5);
        var moved = new RandomTree(seed + 1_000_000, There);
        moved.Mutate(20);
        Move(moved, There, Here);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Changes_during_a_pass_arrive_with_the_next_one(int seed)
    {
        var (tree, random) = (new RandomTree(seed, Here), new Random(seed));
        tree.Fill(60);
        CopyPair.Settle();
        using var copy = new CopyPair(Here, There);
        copy.SourceWrites = _ => tree.Mutate(random.Next(30) == 0 ? 1 : 0);
        copy.Pass(isLast: false);
        copy.Pass(isLast: false);

        copy.SourceWrites = null;
        copy.Pass();

        Assert.Equal("", Rsync.Differences(Here, There));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_move_back_leaves_the_old_copy_whole_until_the_swap(int seed)
    {
        var (tree, random) = (new RandomTree(seed, Here), new Random(seed));
        tree.Fill(80);
        Move(tree, Here, There);
        var (moved, volume) = (new RandomTree(seed + 1_000_000, There), new VolumeDirectory(CopyPair.Volume, Here));
        var (before, old) = (volume.Inspect().Fingerprint, new OldCopy());

        // Every second move is interrupted once, and finds a partial copy.
        for (var attempt = seed % 2; attempt < 2; attempt++)
        {
            old = new OldCopy { Folders = { [volume.Name] = Here }, MaxPatchBytes = seed % 3 == 0 ? 50_000 : long.MaxValue };
            using var copy = new CopyPair(There, volume.EnsureIncoming(), old);
            for (var pass = 0; pass < 3; pass++)
            {
                moved.Mutate(6);
                CopyPair.Settle();
                copy.SourceWrites = pass == 2 ? null : _ => moved.Mutate(random.Next(300) == 0 ? 1 : 0);
                copy.Pass(isLast: pass == 2);
            }
        }
        Assert.Equal(before, volume.Inspect().Fingerprint);
        VolumeDirectory.Swap([(volume, null)], old);

        Assert.Equal("", Rsync.Differences(There, Here));
        Assert.Null(Disk.Look($"{Here}/{VolumeLayout.Incoming}"));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Large_files_are_patched_through_any_edits(int seed)
    {
        var random = new Random(seed);
        foreach (var name in (string[])["a", "b", "c", "d"])
        {
            var content = new byte[(1 << 20) + (random.Next(3) * random.Next(1 << 20))];
            content.AsSpan().Fill((byte)name[0]);
            File.WriteAllBytes($"{Here}/{name}", content);
        }
        using (var first = new CopyPair(Here, There))
            first.Pass();
        var (tree, volume) = (new RandomTree(seed, There), new VolumeDirectory(CopyPair.Volume, Here));
        var old = new OldCopy { Folders = { [volume.Name] = Here }, MaxPatchBytes = random.Next(4 << 20) };

        using var copy = new CopyPair(There, volume.EnsureIncoming(), old);
        for (var pass = 0; pass < 5; pass++)
        {
            tree.Edit(5);
            tree.Mutate(1);
            CopyPair.Settle();
            copy.SourceWrites = pass == 4 ? null : _ => tree.Edit(random.Next(40) == 0 ? 1 : 0);
            copy.Pass(isLast: pass == 4);
        }
        VolumeDirectory.Swap([(volume, null)], old);

        Assert.Equal("", Rsync.Differences(There, Here));
    }

    [Fact]
    public void A_move_back_sends_only_changed_blocks_and_leaves_unchanged_files_in_place()
    {
        var content = new byte[4 << 20];
        new Random(1).NextBytes(content);
        Directory.CreateDirectory($"{Here}/folder");
        File.WriteAllBytes($"{Here}/folder/same", content);
        File.WriteAllBytes($"{Here}/folder/edited", content);
        using (var first = new CopyPair(Here, There))
            first.Pass();
        var (same, edited) = (Disk.Look($"{Here}/folder/same")!.Value, Disk.Look($"{There}/folder/edited")!.Value);
        using (var file = Disk.OpenToWrite($"{There}/folder/edited"))
            RandomAccess.Write(file, "new"u8, 100);
        Disk.SetDate($"{There}/folder/edited", edited);

        var volume = new VolumeDirectory(CopyPair.Volume, Here);
        using (var interrupted = new CopyPair(There, volume.EnsureIncoming(), new() { Folders = { [volume.Name] = Here } }))
            interrupted.Pass();
        var old = new OldCopy { Folders = { [volume.Name] = Here } };
        using var copy = new CopyPair(There, volume.EnsureIncoming(), old);
        Assert.Equal(Blocks.Size, copy.Pass().Sent);
        Assert.InRange(volume.Inspect().Incoming, Blocks.Size, 4 * Blocks.Size);
        VolumeDirectory.Swap([(volume, null)], old);

        Assert.Equal(same, Disk.Look($"{Here}/folder/same"));
        Assert.Equal("", Rsync.Differences(There, Here));
    }

    private static void Move(RandomTree tree, string from, string to)
    {
        using var copy = new CopyPair(from, to);
        for (var pass = 0; pass < 3; pass++)
        {
            tree.Mutate(15);
            CopyPair.Settle();
            copy.Pass(isLast: pass == 2);
            Assert.Equal("", Rsync.Differences(from, to));
        }
    }
}
