using System.Formats.Tar;
using System.Text;
using Skep.Client;
using Skep.Stacks;
using Xunit;

namespace Skep.UnitTests.Stacks;

/// <summary>Which archive of the system image goes to which host.</summary>
public sealed class SystemImageTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-system-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Each_host_gets_its_own_architecture_from_the_sources_of_this_skep()
    {
        Write("own/share/skep", "1.0.0-aaa", "arm64");
        Write("stale", "1.0.0-bbb", "amd64");
        Write("unpacked/usr/share/skep", "1.0.0-aaa", "amd64");
        var image = Find("own", "missing", "stale", "unpacked");
        Assert.Equal(("1.0.0-aaa", "amd64"), (image.For("x86_64")!.Tag, image.For("x86_64")!.Architecture));
        Assert.Equal("arm64", image.For("aarch64")!.Architecture);
        Assert.Null(image.For("armv7l"));
        Assert.Equal(["arm64", "amd64"], image.WithTag("1.0.0-aaa").Select(archive => archive.Architecture));
    }

    [Fact]
    public void Another_build_of_the_version_will_do_but_no_other_version()
    {
        Write("own", "1.0.0-aaa", "arm64");
        Write("older", "0.9.0-ccc", "amd64");
        Assert.Null(Find("own", "older").For("x86_64"));
        Write("other", "1.0.0-bbb", "amd64");
        Assert.Equal("127.0.0.1:9326/skep:1.0.0-bbb", Find("own", "older", "other").For("x86_64")!.Name);
    }

    [Fact]
    public void An_archive_that_is_cut_off_anywhere_is_refused_by_name()
    {
        var file = Write("own", "1.0.0-aaa", "amd64");
        var whole = File.ReadAllBytes(file);
        for (var length = 0; length < whole.AsSpan().TrimEnd((byte)0).Length; length += 97)
        {
            File.WriteAllBytes(file, whole[..length]);
            Assert.Contains(file, Assert.Throws<CommandException>(() => Find("own")).Message);
        }
    }

    [Theory]
    [InlineData("127.0.0.1:9326/skep:1.0.0-aaa", "linux", "aarch64", true)]
    [InlineData("127.0.0.1:9326/skep:1.0.0-aaa", "linux", "armv7l", false)]
    [InlineData("127.0.0.1:9326/skep:1.0.0-aaa", "windows", "x86_64", false)]
    [InlineData("registry.example.com/skep:1", "linux", "armv7l", true)]
    public void The_system_image_runs_only_on_its_platforms(string name, string system, string architecture, bool runs)
    {
        var platforms = new ServiceImage(name).Platforms;
        Assert.Equal(runs, platforms?.Exists(platform => platform.OS == system && platform.Architecture == architecture) ?? true);
    }

    private SystemImage Find(params string[] folders) =>
        SystemImage.In(folders.Select(folder => Path.Combine(_folder.FullName, folder)), "1.0.0");

    private string Write(string folder, string tag, string architecture)
    {
        var file = $"{_folder.CreateSubdirectory(folder)}/skep-system-{tag.Split('-')[0]}-linux-{architecture}.image.tar";
        using var tar = new TarWriter(File.Create(file));
        (string Name, string Content)[] entries =
        [
            ("base.tar.gz", new string('x', 2000)),
            ("config.json", $$"""{"architecture":"{{architecture}}"}"""),
            ("manifest.json", $$"""[{"Config":"config.json","RepoTags":["{{SystemImage.NameOf(tag)}}"]}]"""),
        ];
        foreach (var (name, content) in entries)
            tar.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(content)) });
        return file;
    }
}
