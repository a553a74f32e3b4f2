using System.Text;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class TextFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-test-");

    private string Path => System.IO.Path.Combine(_folder.FullName, "cluster.yaml");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("utf-8", false, "\n")]
    [InlineData("utf-8", true, "\r\n")]
    [InlineData("utf-16", true, "\r\n")]
    [InlineData("utf-16BE", true, "\n")]
    public void A_file_stays_as_its_editor_saves_it(string name, bool hasMark, string newLine)
    {
        var encoding = Encoding.GetEncoding(name);
        byte[] Bytes(string text) => [.. hasMark ? encoding.GetPreamble() : [], .. encoding.GetBytes(text.ReplaceLineEndings(newLine))];
        File.WriteAllBytes(Path, Bytes("name: köln\nhosts:\n"));
        File.SetUnixFileMode(Path, UnixFileMode.UserRead | UnixFileMode.UserWrite);

        Assert.Equal("name: köln\nhosts:\n", TextFile.Read(Path));
        TextFile.Write(Path, "name: bonn\nhosts:\n");

        Assert.Equal(Bytes("name: bonn\nhosts:\n"), File.ReadAllBytes(Path));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path));
        Assert.Single(_folder.GetFiles());
    }

    [Fact]
    public void The_file_behind_a_link_is_replaced()
    {
        var link = System.IO.Path.Combine(_folder.FullName, "link.yaml");
        File.WriteAllText(Path, "old");
        File.CreateSymbolicLink(link, Path);
        TextFile.Write(link, "new");
        Assert.Equal(("new", true), (File.ReadAllText(Path), new FileInfo(link).LinkTarget is not null));
    }

    [Fact]
    public void Other_encodings_are_refused_and_not_damaged()
    {
        foreach (var text in new[] { Encoding.Latin1.GetBytes("name: köln"), new UnicodeEncoding(false, false).GetBytes("name: a") })
        {
            File.WriteAllBytes(Path, text);
            Assert.Contains("UTF-8", Assert.Throws<CommandException>(() => TextFile.Read(Path)).Message);
            Assert.Throws<CommandException>(() => TextFile.Write(Path, "name: b"));
            Assert.Equal(text, File.ReadAllBytes(Path));
        }
    }
}
