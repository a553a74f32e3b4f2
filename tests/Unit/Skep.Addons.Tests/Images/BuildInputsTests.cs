using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Images;
using Skep.Images.Builds;
using Xunit;

namespace Skep.UnitTests.Images;

/// <summary>Which changes lead to a new build, and which image a deployment then takes.</summary>
public sealed class BuildInputsTests : IDisposable
{
    private const string Stages = "FROM box AS base\nCOPY a /\nFROM base AS db\nCOPY db /\nFROM box AS web\nCOPY web /\n";

    private static readonly string[] s_files = ["a", "a.json", "db/init.sql", "web/lib/x.js", "web/main.js", ".git/HEAD"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-inputs-");

    public BuildInputsTests() => Array.ForEach(s_files, file => Write(file, "1"));

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("FROM box\nRUN date >/built", "", "")]
    [InlineData("FROM box\nCOPY . /app", "", "a a.json db/init.sql web/lib/x.js web/main.js")]
    [InlineData("FROM box\ncopy --chown=1 ./a \\\n # comment\n /db/ /app/", "", "a db/init.sql")]
    [InlineData("FROM box\nADD [\"*.json\", \"web/*/x.js\", \"/a b/\"]", "", "a.json web/lib/x.js")]
    [InlineData("FROM box\nCOPY .git/HEAD /", "", ".git/HEAD")]
    [InlineData("FROM box\nARG D=db\nCOPY $D /", "", "a a.json db/init.sql web/lib/x.js web/main.js")]
    [InlineData("FROM box\nRUN --mount=type=cache,target=/c --mount=source=db,target=/db true", "", "db/init.sql")]
    [InlineData("FROM box\nCOPY a /\nRUN python <<'END'\nfrom os import path\nEND\nCOPY db /", "", "a db/init.sql")]
    [InlineData("# escape=`\nFROM box\nCOPY a `\n db /", "", "a db/init.sql")]
    [InlineData(Stages, "\"target\": \"db\"", "a db/init.sql")]
    [InlineData(Stages, "", "web/lib/x.js web/main.js")]
    [InlineData(Stages + "COPY --from=0 /a /", "", "a web/lib/x.js web/main.js")]
    [InlineData(Stages + "RUN --mount=from=DB,target=/db true", "", "a db/init.sql web/lib/x.js web/main.js")]
    [InlineData("ARG KIND=web\n" + Stages + "FROM ${KIND}", "\"args\": { \"KIND\": \"base\" }", "a")]
    [InlineData(Stages + "FROM $TARGETARCH", "", "a db/init.sql web/lib/x.js web/main.js")]
    [InlineData("FROM box\nCOPY --from=more lib /", "\"additional_contexts\": { \"more\": \"HERE/web\" }", "web/lib/x.js")]
    public void Only_the_files_that_the_build_reads_count(string dockerfile, string settings, string expected)
    {
        Write("Dockerfile", dockerfile);
        Assert.Equal(expected, FilesThatCount(settings));
    }

    [Theory]
    [InlineData("web\n# a\n/db/", "a a.json")]
    [InlineData("*.js\n*.json", "a db/init.sql web/lib/x.js web/main.js")]
    [InlineData("**/*.js\r\n?\r\n", "a.json db/init.sql")]
    [InlineData("*\n!web/lib\n![a-c]", "a web/lib/x.js")]
    [InlineData("web\n!**/x.js", "a a.json db/init.sql web/lib/x.js")]
    [InlineData("!web/main.js\nweb/**", "a a.json db/init.sql")]
    public void Ignored_files_do_not_count(string rules, string expected)
    {
        Write("Dockerfile", "FROM box\nCOPY . /app");
        Write(".dockerignore", rules);
        Assert.Equal(expected, FilesThatCount(""));
    }

    [Fact]
    public void A_source_that_is_a_link_counts_with_its_target()
    {
        Write("Dockerfile", "FROM box\nCOPY current/main.js /");
        File.CreateSymbolicLink(PathOf("current"), "web");
        Assert.Contains("web/main.js", FilesThatCount(""), StringComparison.Ordinal);
    }

    [Fact]
    public void Times_and_the_umask_do_not_count_but_settings_and_permissions_do()
    {
        Write("Dockerfile", "FROM box AS app\nCOPY a /");
        File.SetUnixFileMode(PathOf("a"), (UnixFileMode)0b110_100_100);
        var first = Hash("");
        File.SetLastWriteTimeUtc(PathOf("a"), DateTime.UnixEpoch);
        File.SetUnixFileMode(PathOf("a"), (UnixFileMode)0b110_110_100);
        Assert.Equal(first, Hash("\"args\": { \"UNSET\": null }"));

        List<string?> hashes = [first, Hash("\"args\": { \"A\": \"1\" }"), Hash("\"target\": \"app\""), Hash("", "linux/arm64")];
        foreach (var mode in new[] { 0b111_101_101, 0b110_000_000 })
        {
            File.SetUnixFileMode(PathOf("a"), (UnixFileMode)mode);
            hashes.Add(Hash(""));
        }
        Assert.Distinct(hashes);
    }

    [Theory]
    [InlineData("FROM box\nADD https://example.com/latest /", "")]
    [InlineData("FROM box", "\"pull\": true")]
    [InlineData("FROM box", "\"no_cache\": true")]
    [InlineData("FROM box", "\"dockerfile\": \"absent\"")]
    [InlineData("FROM box", "\"additional_contexts\": { \"lib\": \"https://example.com/lib.git\" }")]
    public void What_may_change_elsewhere_has_no_hash(string dockerfile, string settings)
    {
        Write("Dockerfile", dockerfile);
        Assert.Null(Hash(settings));
    }

    [Fact]
    public void The_image_that_runs_keeps_its_name()
    {
        static ImageRecord Record(string tag, string digest) => new("shop/web", tag, digest, 1, default, IsDeployed: true);
        var (id, rebuilt) = (new string('a', 64), new string('b', 64));
        ImageRecord[] records =
        [
            Record(BuiltTag.Of("c3", "hash", rebuilt), "sha256:2"),
            Record(BuiltTag.Of("c2", "hash", id), "sha256:1"),
            Record($"c1-{id[..12]}", "sha256:1"),
        ];
        const string Running = $"{StoreService.Registry}/shop/web:c1-aaaaaaaaaaaa@sha256:1";
        var stored = new StoredBuilds(records, [Running]);
        Assert.Equal(Running, stored.ReferenceOf(stored.WithHash("hash")!));
        Assert.Equal(Running, stored.ReferenceOf(stored.WithId($"sha256:{id}")!));
        Assert.Equal(records[0], new StoredBuilds(records, []).WithHash("hash"));
        Assert.Null(stored.WithHash("other"));
    }

    private string FilesThatCount(string settings) => string.Join(' ', s_files.Where(file =>
    {
        var before = Hash(settings);
        Assert.NotNull(before);
        Write(file, "2");
        return Hash(settings) != before;
    }));

    private string? Hash(string settings, string platform = "linux/amd64")
    {
        var build = JsonNode.Parse($"{{ {settings.Replace("HERE", _folder.FullName, StringComparison.Ordinal)} }}")!;
        build["context"] = _folder.FullName;
        using var document = JsonDocument.Parse(build.ToJsonString());
        return new BuildInputs(document.RootElement).Hash([platform]);
    }

    private string PathOf(string file) => Path.Combine(_folder.FullName, file);

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), text);
    }
}
