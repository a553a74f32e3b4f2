using Skep.Volumes.Files;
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
