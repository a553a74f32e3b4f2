using System.Text;
using Skep.Client;
using Skep.Operations.Sources;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>The encoding of Compose files and .env files.</summary>
public sealed class SourceTextTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-sources-");

    private string DotEnv => Path.Combine(_folder.FullName, ".env");

    [Theory]
    [InlineData("")]
    [InlineData("\ufeff")]
    public void The_replacement_character_is_valid_UTF8(string start)
    {
        File.WriteAllBytes(DotEnv, Encoding.UTF8.GetBytes($"{start}A=1\r\nB=\ufffd\r\n"));
        List<string> options = [];

        using var files = VariableFiles.Of(options, _folder.FullName);

        Assert.Empty(options);
        Assert.Equal("A=1\nB=\ufffd\n", ProjectSources.ReadText(DotEnv));
    }

    [Theory]
    [InlineData("\n", new byte[] { 0xe9, 0x0a })]
    [InlineData("\r\n", new byte[] { 0xc3 })]
    [InlineData("\r", new byte[] { 0xed, 0xa0, 0x80 })]
    [InlineData("\n", new byte[] { 0x00, 0x0a, 0xe9 })]
    public void The_line_of_the_first_invalid_byte_is_named(string lineEnd, byte[] invalid)
    {
        File.WriteAllBytes(DotEnv, [.. Encoding.UTF8.GetBytes($"A=\ufffd{lineEnd}B=é{lineEnd}C="), .. invalid]);
        Assert.StartsWith(".env:3: invalid UTF-8", Assert.Throws<CommandException>(() => ProjectSources.ReadText(DotEnv)).Message);
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
