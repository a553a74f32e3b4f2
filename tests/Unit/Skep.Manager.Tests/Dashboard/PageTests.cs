using System.Globalization;
using System.Text.Json;
using Skep.Dashboard;
using Skep.Sample;
using Xunit;

namespace Skep.UnitTests.Dashboard;

/// <summary>The page in a real browser, with made-up clusters behind it.</summary>
public sealed class PageTests : IAsyncLifetime
{
    private static readonly string[] s_applicationParts = ["health", "services", "releases", "log", "routes", "volumes", "schedules", "history"];

    private Chromium? _browser;
    private DashboardServer? _server;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Chromium.Path is null, "there is no Chromium: scripts/install-chromium installs it");
        _browser = await Chromium.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? default);
        await (_server?.DisposeAsync() ?? default);
    }

    [Fact]
    public async Task What_the_button_does_is_what_the_words_say_also_when_answers_overtake_each_other()
    {
        var page = await OpenAsync("fire", "services/s00000000009");
        await ClickAsync(page, "Scale");
        await SeesAsync(page, "Scale to 12?");
        // The answer for 1 comes after the one for 13.
        await page.EvaluateAsync("""
            (() => {
                const real = fetch;
                fetch = async (address, options) => {
                    if (options.body?.includes('"Replicas":1,') || options.body?.endsWith('"Replicas":1}')) await new Promise(resolve => setTimeout(resolve, 500));
                    return real(address, options);
                };
                const field = document.querySelector('dialog input');
                for (const value of ['1', '13']) {
                    field.value = value;
                    field.oninput();
                }
            })()
            """);
        await Task.Delay(1000, TestContext.Current.CancellationToken);
        Assert.Contains("Scale to 13?", await page.TextAsync(), StringComparison.Ordinal);

        await page.EvaluateAsync("document.querySelector('dialog input').value = ''; document.querySelector('dialog input').oninput(); 1");
        Assert.Equal("true", await page.EvaluateAsync("document.querySelector('dialog button.main').disabled"));
        Assert.DoesNotContain("Scale to 0", await page.TextAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_log_is_followed_on_when_the_window_gets_smaller_and_left_alone_when_somebody_reads()
    {
        var page = await OpenAsync("five", "services/s00000000006/log");
        await SeesAsync(page, "GET /products");
        await page.EvaluateAsync("document.querySelector('.lines').style.height = '200px'; 1");
        await SeesAtEndAsync("true");
        await page.EvaluateAsync("document.querySelector('.lines').scrollTop = 100; 1");
        await SeesAtEndAsync("false");
        await page.EvaluateAsync("document.querySelector('.lines').style.height = '150px'; 1");
        await Task.Delay(200, TestContext.Current.CancellationToken);
        await SeesAtEndAsync("false");

        Task SeesAtEndAsync(string expected) => Eventually.SeeAsync($"the end in sight: {expected}", 5,
            () => page.EvaluateAsync("(({ scrollHeight, scrollTop, clientHeight }) => scrollHeight - scrollTop - clientHeight < 2)(document.querySelector('.lines'))"), seen => seen == expected);
    }

    [Fact]
    public async Task A_click_on_a_column_sorts_a_list_of_any_length_and_the_address_keeps_it()
    {
        var page = await OpenAsync("thousands", "nodes?sort=-tasks");
        var most = await Eventually.SeeAsync("a row", 20, () => page.EvaluateAsync("document.querySelector('.rows .number')?.textContent ?? ''"), text => text.Length > 0);
        await ClickAsync(page, "Tasks", "button");
        await Eventually.SeeAsync("the other end of the list", 20, () => page.EvaluateAsync("document.querySelector('.rows .number').textContent"), text => text != most);
        Assert.EndsWith("#/nodes?sort=tasks", await page.EvaluateAsync("location.href"), StringComparison.Ordinal);
        Assert.Equal("Tasks", await page.EvaluateAsync("document.querySelector('[aria-sort=ascending]').textContent"));
    }

    [Fact]
    public async Task The_history_goes_back_as_far_as_one_scrolls_and_is_filtered_where_it_is_kept()
    {
        var page = await OpenAsync("thousands", "history");
        await SeesAsync(page, "unreachable");
        await Eventually.SeeAsync("older entries", 20, () => page.EvaluateAsync("scrollTo(0, document.body.scrollHeight); document.querySelectorAll('.events li').length"), count => int.Parse(count, CultureInfo.InvariantCulture) > 1000);
        await page.EvaluateAsync("(field => { field.value = 'ada -node'; field.dispatchEvent(new Event('input', { bubbles: true })); })(document.querySelector('.filter input'))");
        await Eventually.SeeAsync("only what ada did", 20, () => page.EvaluateAsync("document.querySelectorAll('.events li').length"), count => count == "1");
        Assert.EndsWith("#/history?filter=ada+-node", await page.EvaluateAsync("location.href"), StringComparison.Ordinal);
        await SeesAsync(page, "No older events.");
    }

    [Fact]
    public async Task Programs_draw_on_the_terminal_of_the_page_as_on_an_xterm()
    {
        // What a program prints, and the four lines of eight letters that a terminal shows then.
        (string Printed, string Expected)[] cases =
        [
            ("one\r\ntwo\b\bT", "one|tTo||"),
            ("one\r\ntwo\e[1;2HX\e[K", "oX|two||"),
            ("1\r\n2\r\n3\r\n4\r\n5", "2|3|4|5"),
            ("123456789", "12345678|9||"),
            ("sh\e[?1049h\e[Heditor\e[?1049l $", "sh $|||"),
            ("1\r\n2\r\n3\r\n4\e[2;3r\e[3;1H\n\e[r", "1|3||4"),
            ("abc\e[2D\e[@\e]0;a title\a\e[31mé\e[0m", "aébc|||"),
        ];
        var page = await OpenAsync("empty", "now");
        await SeesAsync(page, "No services yet");
        foreach (var (printed, expected) in cases)
        {
            // In pieces, as a network brings them.
            Assert.Equal(expected, await page.EvaluateAsync($$"""
                import('/screen.js').then(({ Screen }) => {
                    const screen = new Screen(() => {});
                    screen.resize(8, 4);
                    for (const letter of {{JsonSerializer.Serialize(printed)}}) screen.write(letter);
                    return screen.lines.map(line => line.map(({ letter }) => letter).join('')).join('|');
                })
                """));
        }
    }

    [Fact]
    public async Task The_first_screen_shows_each_application_and_its_pages_fit_a_phone()
    {
        _server = await Pictures.ServeAsync("sites", 0);
        var page = await _browser!.OpenAsync(new Uri(_server.Address, $"{_server.Address.Query}#/now"), 375, 812, isDark: true);
        foreach (var text in (string[])["https://shop.example.com", "release 3", "18,204 requests, 3 errors", "backed up 7 h ago", "connection refused on port 8000"])
            await SeesAsync(page, text);
        Assert.DoesNotContain("skep-edge", await page.TextAsync(), StringComparison.Ordinal);
        foreach (var view in s_applicationParts.Select(part => $"applications/shop/{part}").Concat(["now", "applications", "applications/billing/schedules"]))
        {
            await page.EvaluateAsync($"location.hash = '#/{view}'; new Promise(resolve => setTimeout(resolve, 300))");
            Assert.Equal((view, "true"), (view, await page.EvaluateAsync("document.documentElement.scrollWidth <= 375")));
        }
    }

    [Fact]
    public async Task A_replicated_volume_shows_its_owner_its_standby_and_its_progress()
    {
        var page = await OpenAsync("replicas", "now");
        await SeesAsync(page, "Replicated volumes");
        Assert.Equal("git_data|h1|h3|in sync|shop_data|h3|h2|resynchronising, 40 %", await page.EvaluateAsync(TextsOf(".replicas td")));
        await page.EvaluateAsync("location.hash = '#/applications/shop/volumes'");
        await SeesAsync(page, "Restore test");
        Assert.StartsWith("shop_db|h3|h2|resynchronising, 40 %", await page.EvaluateAsync(TextsOf(".part dd")), StringComparison.Ordinal);

        static string TextsOf(string selector) =>
            $"[...document.querySelectorAll('{selector}')].map(cell => cell.textContent.trim()).join('|')";
    }

    /// <summary>What axe-core looks for: too little contrast, fields without names, roles that contradict each other.</summary>
    [Theory]
    [Trait("Category", "slow")]
    [InlineData("fire")]
    [InlineData("empty")]
    [InlineData("sites")]
    public async Task People_who_see_little_or_use_no_mouse_can_use_every_view(string scene)
    {
        var axe = Path.Combine(SourceTree.Root, "artifacts/programs/axe.min.js");
        Assert.SkipUnless(File.Exists(axe), "there is no axe-core: scripts/fetch-axe fetches it");
        var cluster = Scenes.Make(scene);
        string[] views = ["now", "nodes", "services", "tasks", "networks", "managers", "applications", "applications/shop", "data", "history?kind=node", $"nodes/{cluster.Nodes[0].Id}", .. cluster.Services.Take(1).SelectMany(service => new[] { "", "/timeline", "/settings", "/log", "/history" }.Select(part => $"services/{service.Id}{part}"))];
        if (scene == "sites")
            views = ["now", "applications", "applications/blog", "applications/billing/schedules", .. s_applicationParts.Select(part => $"applications/shop/{part}")];
        _server = await Pictures.ServeAsync(scene, 0);
        var found = new List<string>();
        foreach (var isDark in new[] { false, true })
        {
            var page = await _browser!.OpenAsync(new Uri(_server.Address, $"{_server.Address.Query}#/now"), isDark: isDark);
            await Eventually.SeeAsync("news", 20, () => page.EvaluateAsync("document.title"), title => title.Contains('·', StringComparison.Ordinal));
            await page.EvaluateAsync(await File.ReadAllTextAsync(axe, TestContext.Current.CancellationToken) + "; 1");
            foreach (var view in views)
            {
                await page.EvaluateAsync($"location.hash = '#/{view}'; new Promise(resolve => setTimeout(resolve, 400))");
                await Eventually.SeeAsync($"the heading of {view}", 20, () => page.EvaluateAsync("!!document.querySelector('h1')"), seen => seen == "true");
                var faults = await page.EvaluateAsync("axe.run().then(({ violations }) => violations.map(({ id, nodes }) => `${id}: ${nodes[0].html.slice(0, 200)} ${nodes[0].failureSummary}`).join('\\n'))");
                if (faults.Length > 0)
                    found.Add($"{view}, {(isDark ? "dark" : "light")}: {faults}");
            }
        }
        Assert.Empty(found);
    }

    private async Task<BrowserPage> OpenAsync(string scene, string view)
    {
        _server = await Pictures.ServeAsync(scene, 0);
        return await _browser!.OpenAsync(new Uri(_server.Address, $"{_server.Address.Query}#/{view}"));
    }

    private static Task SeesAsync(BrowserPage page, string text) => Eventually.SeeAsync($"the page to say {text}", 20, page.TextAsync, seen => seen.Contains(text, StringComparison.Ordinal));

    private static Task ClickAsync(BrowserPage page, string words, string kinds = "button, a") => Eventually.SeeAsync($"a button or link '{words}'", 20,
        () => page.EvaluateAsync($"(one => (one?.click(), !!one))([...document.querySelectorAll('{kinds}')].findLast(one => one.textContent === '{words}'))"), seen => seen == "true");
}
