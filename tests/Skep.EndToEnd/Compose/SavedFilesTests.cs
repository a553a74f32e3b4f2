using System.Text;
using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Compose;

/// <summary>compose.yaml, .env and env_file as editors save them, read by the real docker compose. No task is started.</summary>
public sealed class SavedFilesTests : IAsyncLifetime
{
    private const string DotEnv = "# prices\nFIRST=\"café\"\nLAST=2\n";
    private const string EnvFile = "OWN_FIRST=\"thé\"\nOWN_LAST=4\n";

    private readonly LoneSkepd _manager = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-saved-");
    private readonly string _project = $$"""
        name: shop
        services:
          web:
            image: 127.0.0.1:{{TestPort.Take()}}/box:1
            deploy: { replicas: 0 }
            env_file: web.env
            x-rebalance: true
            environment:
              FIRST: ${FIRST}
              LINES: |-
                één
                twee
              LAST: ${LAST}

        """;

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        await _manager.InitAsync();
        Save("compose.yaml", _project, "UTF-8");
        Save(".env", DotEnv, "UTF-8");
        Save("web.env", EnvFile, "UTF-8");
    }

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return _manager.DisposeAsync();
    }

    [Theory]
    [InlineData("UTF-8", "UTF-8", null)]
    [InlineData("BOM", "BOM", null)]
    [InlineData("CRLF", "CRLF", null)]
    [InlineData("no final newline", "no final newline", null)]
    [InlineData("CR", "UTF-8", null)]
    [InlineData("UTF-16", "UTF-8", null)]
    [InlineData("UTF-16 BE", "UTF-8", null)]
    [InlineData("UTF-16", "BOM", "2.26")]
    [InlineData("UTF-16", "BOM", "5")]
    public async Task They_mean_what_clean_ones_mean(string form, string formOfEnvFile, string? composeVersion)
    {
        Save("compose.yaml", _project, form);
        Save(".env", DotEnv, form);
        Save("web.env", EnvFile, formOfEnvFile);
        (await SkepAsync("deploy --yes", composeVersion)).OrFail();

        var spec = JsonNode.Parse(await _manager.Client.GetStringAsync(
            "/v1.41/services/shop_web", TestContext.Current.CancellationToken))!["Spec"]!;
        Assert.Equal(
            ["FIRST=café", "LAST=2", "LINES=één\ntwee", "OWN_FIRST=thé", "OWN_LAST=4"],
            spec["TaskTemplate"]!["ContainerSpec"]!["Env"]!.AsArray().Select(variable => (string?)variable));
        Assert.Equal("true", (string?)spec["Labels"]!["skep.rebalance"]);
    }

    [Theory]
    [InlineData("web.env", "UTF-16", "web.env is in UTF-16, which docker compose cannot read", null)]
    [InlineData("web.env", "UTF-16", "web.env is in UTF-16, which docker compose cannot read", "2.26")]
    [InlineData("web.env", "UTF-16 BE", "web.env is in UTF-16, which docker compose cannot read", "5")]
    [InlineData("web.env", "UTF-16 without BOM", "web.env is in UTF-16, which docker compose cannot read", null)]
    [InlineData(".env", "Latin-1", ".env:2: invalid UTF-8. Save the file as UTF-8", null)]
    [InlineData("compose.yaml", "Latin-1", "compose.yaml:11: invalid UTF-8. Save the file as UTF-8", null)]
    public async Task An_encoding_that_cannot_be_read_is_named(string file, string form, string error, string? composeVersion)
    {
        Save(file, file switch { "web.env" => EnvFile, ".env" => DotEnv, _ => _project }, form);
        var result = await SkepAsync("deploy --yes", composeVersion);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(error, result.Err, StringComparison.Ordinal);
        Assert.Empty(await _manager.ServicesAsync());
    }

    /// <summary>docker compose up runs these with wrong values, and says nothing.</summary>
    [Theory]
    [InlineData("Latin-1", "services.web.environment.A: the value contains U+FFFD, which replaces characters that are not in UTF-8")]
    [InlineData("CR", "services.web.environment.A: the value includes the variables after it, whose lines end with CR alone")]
    public async Task A_misread_env_file_is_noted_in_the_plan(string form, string note)
    {
        Save("web.env", "A=thé\nB=2\n", form);
        Assert.Contains(note, (await SkepAsync("deploy --dry-run")).OrFail().Out, StringComparison.Ordinal);
    }

    private void Save(string file, string text, string form) => File.WriteAllBytes(Path.Combine(_folder.FullName, file), form switch
    {
        "UTF-8" => Encoding.UTF8.GetBytes(text),
        "BOM" => Encoding.UTF8.GetBytes($"\ufeff{text}"),
        "CRLF" => Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r\n")),
        "CR" => Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r")),
        "no final newline" => Encoding.UTF8.GetBytes(text.TrimEnd()),
        "UTF-16" => Encoding.Unicode.GetBytes($"\ufeff{text.ReplaceLineEndings("\r\n")}"),
        "UTF-16 BE" => Encoding.BigEndianUnicode.GetBytes($"\ufeff{text}"),
        "UTF-16 without BOM" => Encoding.Unicode.GetBytes(text),
        "Latin-1" => Encoding.Latin1.GetBytes(text),
        _ => throw new ArgumentOutOfRangeException(nameof(form)),
    });

    private async Task<CommandResult> SkepAsync(string command, string? composeVersion = null) => await Command.Run(
        "env", ["-C", _folder.FullName, SkepTool.Program, .. command.Split(' ')], TimeSpan.FromMinutes(2),
        environment: new Dictionary<string, string>
        {
            ["PATH"] = await TestPrograms.PathWithComposeAsync(composeVersion),
            ["DOCKER_HOST"] = _manager.Socket,
        });
}
