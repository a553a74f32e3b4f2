using Skep.Volumes.Files;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>An application renames files, or replaces them with symlinks, at each moment of a pass.</summary>
public sealed class CopyRaceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skep-copy-").FullName;

    private string From => $"{_folder}/from";

    private string To => $"{_folder}/to";

    private string Outside => $"{_folder}/outside";

    public void Dispose() => Disk.Remove(_folder);

    [Theory]
    [InlineData("dir")]
    [InlineData("dir/inner")]
    [InlineData("dir/inner/file")]
    public void No_symlink_leads_the_source_outside(string swapped)
    {
        for (var (moment, writes) = (0, 1); moment < writes; moment++)
        {
            Reset();
            using var copy = new CopyPair(From, To);
            var wire = new List<byte>();
            writes = 0;
            copy.SourceWrites = bytes =>
            {
                wire.AddRange(bytes);
                if (writes++ == moment)
                    SwapForLink(From, swapped);
            };

            copy.Pass();
            copy.SourceWrites = wire.AddRange;
            copy.Pass();

            Assert.True(wire.ToArray().AsSpan().IndexOf("secret"u8) < 0, $"sent after a swap at write {moment}");
            Assert.True(moment >= writes || Disk.Look($"{To}/{swapped}")?.Kind == FileKind.Link);
        }
    }

    [Theory]
    [InlineData("dir")]
    [InlineData("dir/inner")]
    [InlineData("dir/inner/file")]
    public void No_symlink_leads_the_target_outside(string swapped)
    {
        for (var (moment, writes) = (0, 1); moment < writes; moment++)
        {
            Reset();
            Fill(To, "former");
            var before = Describe(Outside);
            using var copy = new CopyPair(From, To);
            writes = 0;
            copy.TargetWrites = _ =>
            {
                if (writes++ == moment)
                    SwapForLink(To, swapped);
            };

            var failure = Record.Exception(() => copy.Pass());

            Assert.True(failure is null or IOException, $"{failure}");
            Assert.Equal(before, Describe(Outside));
        }
    }

    [Theory]
    [InlineData(VolumeLayout.Incoming)]
    [InlineData(VolumeLayout.Aside + "/dir")]
    public void A_symlink_in_the_place_of_a_reserved_directory_is_not_followed(string path)
    {
        Reset();
        var before = Describe(Outside);
        Disk.MakeLink($"{To}/{path.Split('/')[0]}", Outside);
        using var into = new CopyPair(From, $"{To}/{path}");
        using var outOf = new CopyPair($"{To}/{path}", From);

        Assert.Throws<IOException>(() => into.Pass());
        Assert.Throws<IOException>(() => outOf.Pass());
        Assert.Equal(before, Describe(Outside));
    }

    /// <summary>Renaming a directory does not change the ctime of its files.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_file_whose_directory_was_away_while_it_was_read_is_read_again(bool isReplaced)
    {
        Reset();
        Directory.CreateDirectory($"{From}/later");
        File.WriteAllText($"{From}/later/file", "later");
        CopyPair.Settle();
        using var copy = new CopyPair(From, To);
        var isListed = false;
        copy.SourceWrites = _ => isListed = true;
        copy.TargetWrites = _ =>
        {
            if (!isListed || Directory.Exists($"{From}/away"))
                return;
            Disk.Rename($"{From}/dir", $"{From}/away");
            if (isReplaced)
                Fill(From, "impostor");
        };
        copy.Pass(isLast: false);

        copy.TargetWrites = null;
        Disk.Remove($"{From}/dir");
        Disk.Rename($"{From}/away", $"{From}/dir");
        copy.Pass();

        Assert.Equal("", Rsync.Differences(From, To));
    }

    private void Reset()
    {
        Array.ForEach([From, To, Outside], Disk.Remove);
        Fill(From, "public");
        Fill(Outside, "secret");
        Directory.CreateDirectory(To);
    }

    private void SwapForLink(string root, string path)
    {
        Disk.Rename($"{root}/{path}", $"{root}/moved");
        Disk.MakeLink($"{root}/{path}", $"{Outside}/{path}");
    }

    /// <summary>The word is in contents, names, attributes and link targets.</summary>
    private static void Fill(string root, string word)
    {
        var inner = Directory.CreateDirectory($"{root}/dir/inner").FullName;
        File.WriteAllText($"{inner}/file", word);
        File.WriteAllText($"{inner}/{word}", "");
        File.SetUnixFileMode($"{inner}/file", (UnixFileMode)(word == "public" ? 0x1FF : 0x180));
        Disk.MakeLink($"{inner}/link", word);
        foreach (var path in new[] { $"{root}/dir", inner, $"{inner}/file" })
            Disk.SetAttribute(path, $"user.{word}", [1]);
    }

    /// <summary>Any change shows in a ctime, a size, a mode or the names.</summary>
    private static string Describe(string path)
    {
        var facts = Disk.Look(path)!.Value;
        var below = facts.Kind == FileKind.Folder ? Disk.Names(path).Select(name => Describe($"{path}/{name}")) : [];
        return $"{path} {facts}\n{string.Concat(below)}";
    }
}
