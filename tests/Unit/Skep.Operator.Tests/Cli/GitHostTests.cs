using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Skep.Client;
using Skep.Operations.GitOps;
using Skep.Wire;
using Xunit;
using Task = System.Threading.Tasks.Task;

namespace Skep.UnitTests.Cli;

/// <summary>What GitOps sends to a server on the loopback address that answers as a GitLab under /lab does.</summary>
public sealed class GitHostTests : IAsyncLifetime
{
    private const string Head = "1111111111111111111111111111111111111111";

    private readonly List<string> _statuses = [];
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("skep-git-");
    private WebApplication _server = null!;

    private string Root => $"{_server.Urls.First()}/lab";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(AnswerAsync);
        await _server.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _files.Delete(recursive: true);
    }

    [Fact]
    public async Task A_private_URL_without_its_git_suffix_is_found_but_no_other_redirect_is_followed()
    {
        Assert.Equal(Head, await new GitRemote(Settings("team/shop"), Path.GetTempPath()).HeadAsync(Cancellation));
        var moved = new GitRemote(Settings("team/moved"), Path.GetTempPath());
        Assert.Contains("redirects", (await Assert.ThrowsAsync<CommandException>(() => moved.HeadAsync(Cancellation))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_last_status_goes_to_the_pipeline_of_the_first()
    {
        var status = new ForgeStatus(Settings("team/shop"), "production", "main", Head);
        Assert.Null(await status.TellAsync(FollowedRepository.Deploying, Cancellation));
        Assert.Null(await status.TellAsync(FollowedRepository.Failed, Cancellation));
        string[] expected =
        [
            """{"state":"pending","context":"skep/production/shop","description":"deploying","ref":"main"}""",
            """{"state":"failed","context":"skep/production/shop","description":"failed","ref":"main","pipeline_id":42}""",
        ];
        Assert.Equal(expected, _statuses);
    }

    [Fact]
    public async Task Settings_of_the_last_release_keep_their_status_too()
    {
        var stored = JsonSerializer.Deserialize(
            $$"""{"Url":"{{Root}}/team/shop","Branch":"","Arguments":[],"Token":"t","SopsKey":null,"Forge":"gitlab"}""",
            FollowJson.Default.FollowSettings)!;
        await new ForgeStatus(stored with { ForgeUrl = Root }, "staging", null, Head).TellAsync(FollowedRepository.Deployed, Cancellation);
        Assert.Equal(["skep/staging/shop", "skep"], _statuses.Select(status => status.Split('"')[7]));
    }

    [Theory]
    [InlineData("main", "second")]
    [InlineData("light", "first")]
    [InlineData("annotated", "first")]
    public async Task A_branch_or_tag_is_checked_out_from_static_files(string name, string content)
    {
        const string Script = """
            git init -q -b main source; cd source; git config user.name a; git config user.email a@example.com
            echo first >file; git add file; git commit -qm first; git tag light; git tag -am a annotated; git tag main
            echo second >file; git commit -qam second; git update-server-info
            """;
        await ShellCommand.RunAsync(new("sh", ["-ec", Script]) { WorkingDirectory = _files.FullName }, "git", GitRemote.Timeout, Cancellation);
        var checkout = _files.CreateSubdirectory("checkout").FullName;
        var git = new GitRemote(Settings("files/source/.git") with { Branch = name }, checkout);
        await git.CheckOutAsync(await git.HeadAsync(Cancellation), Cancellation);
        Assert.Equal($"{content}\n", await File.ReadAllTextAsync(Path.Combine(checkout, "file"), Cancellation));
    }

    private FollowSettings Settings(string path) => new($"{Root}/{path}", "main", [], "token", null, "gitlab") { ForgeUrl = Root, Version = 1 };

    private async Task AnswerAsync(HttpContext http)
    {
        switch (http.Request.Path.Value)
        {
            case "/lab/team/shop.git/info/refs":
                await http.Response.WriteAsync($"{Head}\trefs/heads/main\n");
                break;
            case "/lab/team/shop.git/HEAD":
                await http.Response.WriteAsync("ref: refs/heads/main\n");
                break;
            case $"/lab/api/v4/projects/team%2Fshop/statuses/{Head}":
                using (var body = new StreamReader(http.Request.Body))
                    _statuses.Add(await body.ReadToEndAsync());
                await http.Response.WriteAsync("""{"pipeline_id":42}""");
                break;
            case { } path when path.Split("/lab/files/") is ["", var name]:
                var file = Path.Combine(_files.FullName, name);
                await (File.Exists(file) ? Results.File(file) : Results.NotFound()).ExecuteAsync(http);
                break;
            default:
                http.Response.Redirect("/lab/team/shop.git/info/refs", permanent: true);
                break;
        }
    }
}
