using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Dashboard;
using Skep.Tests;

namespace Skep.Sample;

/// <summary>Takes pictures of the page, for the documents and for people who change it.</summary>
public static class Pictures
{
    private static readonly Picture[] s_all =
    [
        // Before the browser has a cookie.
        new("refused", "empty", Token: "wrong"),
        new("dashboard-applications", "sites", Width: 1280, Height: 800),
        new("dashboard-releases", "sites", "applications/shop/releases", Width: 1280, Height: 800),
        new("dashboard-thousands", "thousands", Width: 1280, Height: 800, IsDark: true),
        new("dashboard-phone", "sites", Width: 390, Height: 844, IsPhone: true),
        new("empty", "empty"),
        new("five", "five"),
        new("fire", "fire", Width: 1440, Height: 900),
        new("fire-dark", "fire", Width: 1440, Height: 900, IsDark: true),
        new("fire-phone", "fire", Width: 390, Height: 844, IsPhone: true),
        new("thousands", "thousands", Width: 1440, Height: 900),
        new("thousands-dark", "thousands", Width: 1440, Height: 900, IsDark: true),
        new("nodes", "fire", "nodes"),
        new("nodes-thousands", "thousands", "nodes", Width: 1440, Height: 1000),
        new("services", "fire", "services"),
        new("services-phone", "fire", "services", Width: 390, Height: 844, IsPhone: true),
        new("tasks", "fire", "tasks"),
        new("networks", "fire", "networks"),
        new("managers", "fire", "managers"),
        new("history", "fire", "history"),
        new("service", "fire", "services/s00000000017", Height: 1100),
        new("service-timeline", "fire", "services/s00000000017/timeline", Height: 1000),
        new("healthy", "healthy"),
        new("unknown", "unknown", IsDark: true),
        new("no-leader", "no-leader"),
        new("applications", "sites", "applications"),
        new("applications-phone", "sites", "applications", Width: 375, Height: 812, IsPhone: true),
        new("application", "sites", "applications/blog"),
        new("application-phone", "sites", "applications/shop", Width: 375, Height: 1100, IsDark: true, IsPhone: true),
        new("application-log", "sites", "applications/shop/log", IsDark: true),
        new("application-routes", "sites", "applications/shop/routes"),
        new("replicas", "replicas"),
        new("replicas-phone", "replicas", Width: 390, Height: 1500, IsPhone: true),
        new("application-replicas", "replicas", "applications/shop/volumes"),
        new("application-volumes", "sites", "applications/shop/volumes", Action: "document.querySelector('.part .actions button').click()"),
        new("application-schedules", "sites", "applications/billing/schedules"),
        new("rollback", "sites", "applications/shop/releases", Action: "document.querySelector('.releases .actions button').click()"),
        new("data", "fire", "data"),
        new("service-dark", "five", "services/s00000000013", Height: 1000, IsDark: true),
        new("nodes-phone", "fire", "nodes", Width: 375, Height: 1200, IsPhone: true),
        new("timeline-phone", "fire", "services/s00000000017/timeline", Width: 375, Height: 1200, IsPhone: true),
        new("service-settings", "fire", "services/s00000000017/settings", Height: 1000),
        new("service-phone", "fire", "services/s00000000016", Width: 375, Height: 900, IsPhone: true),
        new("node", "fire", "nodes/n00000000004", Height: 1000),
        new("log", "five", "services/s00000000006/log", IsDark: true),
        new("search", "fire", "now", Action: "document.querySelector('search input').focus()", Type: "shop"),
        // As on a phone, and as for people who enlarge the page to 200 %.
        new("nodes-phone", "fire", "nodes", Width: 375, Height: 812, IsPhone: true),
        new("tasks-phone", "fire", "tasks", Width: 375, Height: 812, IsPhone: true),
        new("history-phone", "fire", "history", Width: 375, Height: 812, IsPhone: true),
        new("fire-200", "fire", Width: 640, Height: 450, IsPhone: true),
        new("nodes-200", "fire", "nodes", Width: 640, Height: 450, IsPhone: true),
        new("services-dark", "fire", "services", IsDark: true),
        new("history-dark", "fire", "history", IsDark: true),
        new("settings-dark", "fire", "services/s00000000017/settings", IsDark: true),
        new("keys", "fire", "nodes", Type: "?"),
        new("image", "fire", "services/s00000000009", Action: "[...document.querySelectorAll('button')].find(button => button.textContent === 'Change image').click()"),
        new("change", "fire", "services/s00000000009", Action: "[...document.querySelectorAll('button')].find(button => button.textContent === 'Restart').click()"),
    ];

    /// <param name="wanted">The names of the pictures; none for all.</param>
    public static async Task TakeAsync(string folder, IReadOnlyCollection<string> wanted)
    {
        Directory.CreateDirectory(folder);
        await using var browser = await Chromium.StartAsync();
        foreach (var scene in s_all.Where(picture => wanted.Count == 0 || wanted.Contains(picture.Name)).GroupBy(picture => picture.Scene))
        {
            await using var server = await ServeAsync(scene.Key, 0);
            foreach (var picture in scene)
            {
                var file = Path.Combine(folder, picture.Name + ".png");
                await File.WriteAllBytesAsync(file, await TakeAsync(browser, server.Address, picture));
                Console.WriteLine(file);
            }
        }
    }

    public static async Task<DashboardServer> ServeAsync(string scene, int port)
    {
        var cluster = Scenes.Make(scene);
        var server = new DashboardServer(new DashboardOptions { Address = new IPEndPoint(IPAddress.Loopback, port), Token = "sample", CanWrite = true, OnlyLocalNames = true }, new SampleView(cluster), new SampleUsage(cluster), new SampleApi(cluster), NullLoggerFactory.Instance,
            projects: new SampleProjects());
        await server.StartAsync();
        return server;
    }

    private static async Task<byte[]> TakeAsync(Chromium browser, Uri address, Picture picture)
    {
        var page = await browser.OpenAsync(new Uri(address, $"/?token={picture.Token}#/{picture.View}"), picture.Width, picture.Height, picture.IsDark, picture.IsPhone, picture.IsPhone ? 2 : 1);
        for (var i = 0; i < 100 && await page.EvaluateAsync("document.title.includes('·')") != "true"; i++)
            await Task.Delay(50);
        // Lists, maps and logs are there a moment later.
        await Task.Delay(700);
        if (picture.Action.Length > 0)
            await page.EvaluateAsync(picture.Action + "; 1");
        await page.TypeAsync(picture.Type);
        if (picture.Action.Length > 0)
            await Task.Delay(500);
        return await page.PictureAsync();
    }

    /// <param name="View">The address of the view behind #/.</param>
    /// <param name="Action">JavaScript that brings something about first.</param>
    /// <param name="Type">What is typed then.</param>
    /// <param name="Token">What somebody brings who wants to see the page.</param>
    private sealed record Picture(string Name, string Scene, string View = "now", int Width = 1280, int Height = 800, bool IsDark = false, bool IsPhone = false, string Action = "", string Type = "", string Token = "sample");
}
