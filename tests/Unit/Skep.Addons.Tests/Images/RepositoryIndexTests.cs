using Skep.Images;
using Xunit;

namespace Skep.UnitTests.Images;

public sealed class RepositoryIndexTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skep-index-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_flood_of_uploads_displaces_only_the_oldest_of_its_own_scope()
    {
        var index = new RepositoryIndex(new StoreFiles(_folder));
        index.NoteUpload("bank/", "layer");
        index.NoteUpload("shop/", "old");
        index.NoteUpload("shop/", "repeated");
        for (var number = 0; number < RepositoryIndex.MaxUploadsOfScope; number++)
        {
            index.NoteUpload("shop/", $"{number}");
            index.NoteUpload("shop/", "repeated");
        }
        index.Trim();

        Assert.True(index.IsInScope("bank/", "layer"));
        Assert.Equal([false, false, true, true],
            ((string[])["old", "0", "1", "repeated"]).Select(digest => index.IsInScope("shop/", digest)));
    }
}
