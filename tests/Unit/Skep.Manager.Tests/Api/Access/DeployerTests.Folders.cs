using System.Net;
using Xunit;

namespace Skep.UnitTests.Api.Access;

public sealed partial class DeployerTests
{
    private const string Saved = """ "skep.backup":"daily","skep.backup-folders":"/srv/pg" """;

    [Theory]
    [InlineData(Deployer)]
    [InlineData("operator")]
    public async Task Only_admins_decide_which_host_folders_are_saved(string permit)
    {
        Task RefusedAsync(string path, string json) => As(permit).RefusedAsync(HttpStatusCode.Forbidden, "POST", path, json);

        await CreateAsync("services", Service("shop", "files", Binds("/srv/pg")));
        await CreateAsync("services", Labelled(Service("shop", "db", Binds("/srv/pg")), Saved));
        await CreateAsync("services", Labelled(Service("shop", "spare"), Saved));
        await RefusedAsync("services/create", Labelled(Service("shop", "new"), Saved));
        await RefusedAsync(await UpdatePathAsync("shop_files"), Labelled(Service("shop", "files", Binds("/srv/pg")), Saved));
        await RefusedAsync(await UpdatePathAsync("shop_spare"), Labelled(Service("shop", "spare", Binds("/srv/pg")), Saved));
        await RefusedAsync(await UpdatePathAsync("shop_db"), Labelled(Service("shop", "db", Binds("/srv/other")), Saved));
        await RefusedAsync(await UpdatePathAsync("shop_db"), Labelled(Service("shop", "db", Mounts(Writable, "shop_data")), Saved));

        var restarted = Labelled(Service("shop", "db", Binds("/srv/pg"), "\"ForceUpdate\":1"), Saved);
        await As(permit).PostAsync(await UpdatePathAsync("shop_db"), restarted, HttpStatusCode.OK);
    }

    [Fact]
    public async Task It_sees_which_host_folders_are_saved_and_a_note_on_the_others()
    {
        await CreateAsync("services", Labelled(Service("shop", "db", Binds("/srv/pg", "/srv/media", "/run/docker.sock")), Saved));
        var project = await As(Deployer).GetAsync("/skep/view/applications/shop?fresh=1");
        Assert.Equal("shop_skep-folder.srv.pg", (string?)Assert.Single(project["Volumes"]!.AsArray())!["Name"]);
        Assert.StartsWith("shop_db writes to /srv/media, which",
            (string?)Assert.Single(project["Notes"]!.AsArray()), StringComparison.Ordinal);
        Assert.DoesNotContain("/srv/media", project["Troubles"]!.ToJsonString(), StringComparison.Ordinal);
    }

    private static string Binds(params string[] paths) =>
        $"\"Mounts\":[{string.Join(',', paths.Select(path => $$"""{"Type":"bind","Source":"{{path}}","Target":"{{path}}"}"""))}]";
}
