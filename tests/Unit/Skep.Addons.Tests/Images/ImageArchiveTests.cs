using Skep.Images;
using Xunit;

namespace Skep.UnitTests.Images;

/// <summary>What engines of several versions save becomes the same kind of image.</summary>
public sealed class ImageArchiveTests
{
    [Fact]
    public async Task An_older_engines_archive_gets_a_manifest()
    {
        using var archive = await SampleArchive.OpenAsync(SampleArchive.Docker("below", "above", "below"));
        Assert.Equal(Manifest.ImageType, archive.Root.Type);
        Assert.Equal(3, archive.Parts.Count);
        Assert.Equal([archive.Parts[0].Digest, Manifest.DigestOf("below"u8), Manifest.DigestOf("above"u8), Manifest.DigestOf("below"u8)], archive.Root.Needs);
        using var reader = new StreamReader(archive.Open(archive.Parts[2]));
        Assert.Equal("above", await reader.ReadToEndAsync());
    }

    [Fact]
    public async Task The_only_whole_image_of_an_index_is_the_image()
    {
        using var archive = await SampleArchive.OpenAsync(
            SampleArchive.Layout(("linux/amd64", "mine"), ("linux/arm64", null), ("unknown/unknown", "notes of the builder")));
        Assert.False(archive.Root.IsIndex);
        Assert.Contains(Manifest.DigestOf("mine"u8), archive.Root.Needs);
        Assert.Equal(2, archive.Parts.Count);
    }

    [Fact]
    public async Task Images_for_several_processors_stay_together()
    {
        using var archive = await SampleArchive.OpenAsync(SampleArchive.Layout(("linux/amd64", "one"), ("linux/arm64", "other")));
        Assert.Equal(["amd64", "arm64"], archive.Root.Images.Select(image => image["platform"]!["architecture"]!.GetValue<string>()));
        Assert.Equal(archive.Images.Select(image => image.Digest), archive.Root.Needs);
    }

    [Fact]
    public async Task An_archive_without_its_layers_is_refused_with_the_cause()
    {
        var failure = await Assert.ThrowsAsync<InvalidDataException>(
            () => SampleArchive.OpenAsync(SampleArchive.Layout(("linux/amd64", null))));
        Assert.Contains("containerd image store", failure.Message, StringComparison.Ordinal);
        Assert.Contains("from its own registry", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("no archive")]
    public async Task What_is_no_image_is_refused(string content)
    {
        var file = Stream.Null;
        await Assert.ThrowsAsync<InvalidDataException>(() => ImageArchive.SaveAsync(
            output => (file = output).WriteAsync(System.Text.Encoding.ASCII.GetBytes(content)).AsTask(),
            TestContext.Current.CancellationToken));
        Assert.False(file.CanRead);
    }
}
