using System.Security.Cryptography;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class SshKeysTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("skep-keys-").FullName;
    private readonly string _key;

    public SshKeysTests()
    {
        _key = Write("my key.pem", "");
        Write(".docker/contexts/meta/damaged/meta.json", "{");
        Write($".docker/contexts/meta/{Convert.ToHexStringLower(SHA256.HashData("prod"u8))}/meta.json",
            """{"Name":"prod","Metadata":{},"Endpoints":{"docker":{"Host":"ssh://admin@h1"}}}""");
        DockerEndpoint.Find(null, Using("prod"), _home).RememberKey(_key, [SshTarget.Parse("admin@h1")]);
    }

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Theory]
    [InlineData("prod")]
    [InlineData("default")]
    public void A_host_gets_its_key_as_long_as_the_file_exists(string context)
    {
        Assert.Equal(["-i", _key, "-o", "IdentitiesOnly=yes"], OptionsFor("admin@h1", context));
        File.Delete(_key);
        Assert.Empty(OptionsFor("admin@h1", context));
    }

    [Fact]
    public void A_new_host_is_offered_the_current_clusters_key_after_the_default_ones()
    {
        var usual = Write(".ssh/id_ed25519", "");
        Assert.Equal(["-i", usual, "-i", _key], OptionsFor("admin@h2", "prod"));
        Assert.Empty(OptionsFor("admin@h2", "default"));
    }

    private static Func<string, string?> Using(string context) => name => name == "DOCKER_CONTEXT" ? context : null;

    private IReadOnlyList<string> OptionsFor(string host, string context) =>
        new SshKeys(Using(context), _home).OptionsFor(SshTarget.Parse(host));

    private string Write(string name, string text)
    {
        var file = Path.Combine(_home, name);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
        return file;
    }
}
