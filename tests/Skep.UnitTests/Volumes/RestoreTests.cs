using Skep.Volumes.Saving;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class RestoreTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-restore-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("restored", ".skep-aside restored")]
    [InlineData("", "")]
    public void An_exchange_is_taken_back_by_another(string fetched, string after)
    {
        var volume = _folder.CreateSubdirectory("volumes/present");
        var exchange = new VolumeExchange(volume.Parent!.FullName, _folder.CreateSubdirectory("copies").FullName, volume.Name);
        File.WriteAllText($"{volume}/former", "rows");
        Directory.CreateDirectory($"{exchange.Aside}/{volume.Name}/{fetched}");
        exchange.Run();
        Assert.Equal(after, Names());
        exchange.Run();
        Assert.Equal((".skep-aside former", "rows"), (Names(), File.ReadAllText($"{volume}/former")));

        string Names() => string.Join(' ', volume.GetFileSystemInfos().Select(file => file.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Volumes_come_back_from_one_moment_where_they_have_one()
    {
        Assert.Equal(["2", "2"], LedRestic.Choose([Days(1, 2, 3), Days(1, 2)]).Select(snapshot => snapshot.Id));
        Assert.Equal(["3", "4"], LedRestic.Choose([Days(1, 3), Days(2, 4)]).Select(snapshot => snapshot.Id));

        static List<(DateTimeOffset, string)> Days(params int[] days) => [.. days.Select(day => (DateTimeOffset.UnixEpoch.AddDays(day), $"{day}"))];
    }

    [Fact]
    public void The_reason_of_restic_is_told_without_passwords() =>
        Assert.Equal("unable to open http://host/data: refused", Restic.ReasonIn(["Fatal: unable to open http://me:secret@host/data: refused", "Is there a repository at the following location?", "rest:http://host/data"]));
}
