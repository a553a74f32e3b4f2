using System.Diagnostics;
using System.Text.RegularExpressions;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The page of skep dashboard, in a real browser, with real engines behind it.</summary>
public sealed partial class DashboardTests(SecondCluster second) : ThirdClusterTest(second)
{
    [Fact]
    public async Task What_is_wrong_stands_on_the_first_screen_in_words_with_its_remedy()
    {
        await using var browser = await StartAsync();
        using var dashboard = new Dashboard(Cluster);
        var page = await browser.OpenAsync(await dashboard.AddressAsync());
        await SeesAsync(page, "All is well.");

        await Cluster.Docker("network create -d overlay --subnet 10.77.0.0/29 tiny");
        await Task.WhenAll(
            Cluster.Docker($"{Create} --name lost --restart-condition none --constraint node.hostname==h1 gone.invalid/app:7 sleep 1d"),
            Cluster.Docker($"{Create} --name picky --constraint node.labels.disk==ssd box:1 sleep 1d"),
            Cluster.Docker($"{Create} --name crowded --network tiny --replicas 12 box:1 sleep 1d"),
            Cluster.Docker($"{Create} --name flaps --restart-delay 1s box:1 sh -c 'echo the disk is full; exit 3'"));
        await Cluster.Hosts.KillEngine("h2");
        try
        {
            await SeesAsync(page, "gone.invalid/app:7", "check that the image exists");
            await SeesAsync(page, "picky.1 is waiting", "docker node update --label-add disk=ssd h1");
            await SeesAsync(page, "The network tiny (10.77.0.0/29) is full", "docker network create --driver overlay tiny2");
            await SeesAsync(page, "Tasks of flaps fail repeatedly", "the disk is full", "docker service logs flaps");
            await SeesAsync(page, "h2 is down", "docker node rm --force h2");
        }
        finally
        {
            await Cluster.Hosts.RestartEngine("h2");
        }
        await Cluster.WaitForNode("h2", "Ready", 60);
        await Eventually.SeeAsync("h2 to be well again", 10, page.TextAsync, text => !text.Contains("h2 is down", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_service_is_found_and_scaled_after_the_page_has_said_what_happens()
    {
        await using var browser = await StartAsync();
        await Cluster.Docker($"{Create} --name web --replicas 2 box:1 sh -c 'echo hello from web; sleep 1d'");
        await Cluster.WaitForReplicas("web", "2/2");
        using var dashboard = new Dashboard(Cluster, "--write");
        var page = await browser.OpenAsync(await dashboard.AddressAsync());
        await SeesAsync(page, "all 2 tasks are running in 1 service");

        await page.TypeAsync("/web");
        await SeesAsync(page, "web.2");
        await page.TypeAsync("Enter");
        await SeesAsync(page, "Roll back", "2 of 2", "box:1");
        await ClickAsync(page, "Scale");
        await SeesAsync(page, "web has 2 tasks already, so nothing changes.");
        await page.EvaluateAsync("document.querySelector('dialog input').value = 4; document.querySelector('dialog input').oninput(); 1");
        await SeesAsync(page, "web has 2 tasks now. 2 more will be started.");
        await ClickAsync(page, "Scale to 4");
        await Cluster.WaitForReplicas("web", "4/4");
        await SeesAsync(page, "4 of 4");

        var clock = Stopwatch.StartNew();
        await Cluster.Docker("service scale -d web=3");
        await SeesAsync(page, "3 of 3");
        Cluster.Measure("docker service scale until the page shows it", clock.Elapsed.TotalSeconds, "s");

        await ClickAsync(page, "Log");
        await SeesAsync(page, "hello from web");
    }

    [Fact]
    public async Task An_application_is_rolled_back_with_the_plan_of_the_command()
    {
        await using var browser = await StartAsync();
        using var shell = new ProjectShell(Cluster, "blog");
        await DeployAsync("first");
        await DeployAsync("second");

        using (var readOnly = new Dashboard(Cluster))
        {
            var reader = await OpenReleasesAsync(browser, readOnly, "blog");
            await SeesAsync(reader, "Release 2", "command: changed", "skep rollback blog --to 1");
            Assert.DoesNotContain("Roll back to 1", await reader.TextAsync(), StringComparison.Ordinal);
        }

        using var dashboard = new Dashboard(Cluster, "--write");
        var page = await OpenReleasesAsync(browser, dashboard, "blog");
        await ReviewAsync();
        await DeployAsync("colleague");
        await ClickAsync(page, "Roll back");
        await SeesAsync(page, "blog has changed since you saw the plan");
        await ClickAsync(page, "Close");

        await ReviewAsync();
        Assert.Contains("colleague edition", await CommandAsync(), StringComparison.Ordinal);
        await ClickAsync(page, "Roll back");
        await SeesAsync(page, "Rolled back");
        Assert.Contains("first edition", await CommandAsync(), StringComparison.Ordinal);
        await ClickAsync(page, "Close");
        await SeesAsync(page, "Release 4", "rollback to 1", "Roll back to 3");
        Assert.Contains("nothing to do", await shell.RunAsync("skep rollback --to 1 --dry-run"), StringComparison.Ordinal);
        await ClickAsync(page, "Log");
        await SeesAsync(page, "first edition");

        Task DeployAsync(string edition)
        {
            shell.Write("compose.yaml", $$"""
                services:
                  web: { image: 'box:1', command: sh -c 'echo {{edition}} edition; sleep 1d', stop_signal: KILL }
                """);
            return shell.RunAsync("skep deploy --yes");
        }

        async Task ReviewAsync()
        {
            var plan = (await shell.RunAsync("skep rollback --to 1 --dry-run")).Split('\n');
            Assert.StartsWith("update  blog_web", plan[0], StringComparison.Ordinal);
            await SeesAsync(page, "Roll back to 1");
            await ClickAsync(page, "Roll back to 1");
            await Eventually.SeeAsync("the plan", 30, () => page.EvaluateAsync("document.querySelector('dialog[open]').innerText"),
                text => plan.All(line => text.Contains(line.Trim(), StringComparison.Ordinal)));
        }

        Task<string> CommandAsync() => shell.RunAsync("docker service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Args}}' blog_web");
    }

    private static async Task<BrowserPage> OpenReleasesAsync(Chromium browser, Dashboard dashboard, string application)
    {
        var page = await browser.OpenAsync(await dashboard.AddressAsync());
        await SeesAsync(page, "Applications", application, "release 2");
        await ClickAsync(page, application);
        await SeesAsync(page, "Releases");
        await ClickAsync(page, "Releases");
        return page;
    }

    private static async Task<Chromium> StartAsync()
    {
        Assert.SkipWhen(Chromium.Path is null, "there is no Chromium: scripts/install-chromium installs it");
        return await Chromium.StartAsync();
    }

    private static Task SeesAsync(BrowserPage page, params string[] texts) =>
        Eventually.SeeAsync($"the page to say {string.Join(" and ", texts)}", 60, () => LoadedTextAsync(page), seen => texts.All(text => seen.Contains(text, StringComparison.Ordinal)));

    /// <summary>Reloads a page whose scripts have not started after 15 s. Chromium aborts requests when a lab adds a network interface.</summary>
    private static async Task<string> LoadedTextAsync(BrowserPage page)
    {
        var text = await page.TextAsync();
        if (text.Trim() == "/")
            await page.EvaluateAsync("if (performance.now() > 15000) setTimeout(() => location.reload()); 1");
        return text;
    }

    /// <summary>Clicks the button or link with these words.</summary>
    private static Task<string> ClickAsync(BrowserPage page, string words) =>
        page.EvaluateAsync($"[...document.querySelectorAll('button, a')].findLast(one => one.textContent === '{words}').click(); 1");

    /// <summary>skep dashboard, as somebody runs it.</summary>
    private sealed partial class Dashboard(Cluster cluster, params string[] more) : IDisposable
    {
        private readonly BackgroundProgram _program = new(SkepTool.Program, ["-H", cluster.Peer.Socket(cluster.Hosts), "dashboard", "--no-browser", .. more]);

        public async Task<Uri> AddressAsync() => new((await Eventually.SeeAsync("an address", 20, () => Task.FromResult(Address().Match(_program.Said)), match => match.Success)).Value);

        public void Dispose() => _program.Dispose();

        [GeneratedRegex(@"http://\S+")]
        private static partial Regex Address();
    }
}
