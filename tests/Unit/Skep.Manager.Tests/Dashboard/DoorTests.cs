using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Dashboard;
using Skep.Sample;
using Xunit;

namespace Skep.UnitTests.Dashboard;

/// <summary>Who may see the page, and who may change something with it.</summary>
public sealed class DoorTests : IAsyncLifetime
{
    private readonly DashboardServer _server = Serve(canWrite: true);
    private readonly HttpClient _client = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    private Uri Home => new(_server.Address, "/");

    public async ValueTask InitializeAsync() => await _server.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Without_the_token_there_is_only_the_question_for_it()
    {
        Assert.Equal(HttpStatusCode.Forbidden, await AskAsync("data/overview"));
        Assert.Equal(HttpStatusCode.Forbidden, await AskAsync("?token=wrong"));
        var page = await _client.GetAsync(Home);
        Assert.Equal(HttpStatusCode.Forbidden, page.StatusCode);
        Assert.Contains("<form", await page.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_token_buys_a_cookie_that_does_not_tell_it()
    {
        var cookie = await EnterAsync();
        Assert.DoesNotContain("sample", cookie, StringComparison.Ordinal);
        Assert.Contains("httponly", cookie, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(HttpStatusCode.OK, await AskAsync("data/overview"));
    }

    [Fact]
    public async Task The_token_can_be_typed()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Home) { Content = new FormUrlEncodedContent([new("token", "sample")]) };
        request.Headers.Add("Origin", Home.GetLeftPart(UriPartial.Authority));
        Assert.Equal(HttpStatusCode.Redirect, (await _client.SendAsync(request)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, await AskAsync("data/settings"));
    }

    [Theory]
    [InlineData("Host", "evil.example", HttpStatusCode.MisdirectedRequest)] // a name that its owner made point here
    [InlineData("Sec-Fetch-Site", "cross-site", HttpStatusCode.Forbidden)]
    [InlineData("Sec-Fetch-Site", "same-site", HttpStatusCode.Forbidden)] // another server of this machine
    [InlineData("Sec-Fetch-Site", "same-origin", HttpStatusCode.OK)]
    public async Task Pages_of_others_may_not_ask(string header, string value, HttpStatusCode expected)
    {
        await EnterAsync();
        Assert.Equal(expected, await AskAsync("data/overview", (header, value)));
    }

    [Theory]
    [InlineData("http://evil.example", HttpStatusCode.Forbidden)]
    [InlineData("", HttpStatusCode.Forbidden)]
    [InlineData(null, HttpStatusCode.OK)]
    public async Task Changes_come_only_from_the_page_itself(string? origin, HttpStatusCode expected)
    {
        await EnterAsync();
        Assert.Equal(expected, await PlanAsync(_server, origin ?? Home.GetLeftPart(UriPartial.Authority)));
    }

    [Fact]
    public async Task A_page_that_may_only_look_changes_nothing()
    {
        await using var server = Serve(canWrite: false);
        await server.StartAsync();
        Assert.Equal(HttpStatusCode.OK, (await _client.GetAsync(server.Address)).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, await PlanAsync(server, server.Address.GetLeftPart(UriPartial.Authority)));
    }

    [Fact]
    public async Task Ids_that_could_lead_elsewhere_are_refused()
    {
        await EnterAsync();
        Assert.Equal(HttpStatusCode.BadRequest, await AskAsync("data/why?service=..%2F..%2Fsecrets"));
        Assert.Equal(HttpStatusCode.BadRequest, await AskAsync("data/tasks?filter=" + new string('x', 500)));
    }

    [Fact]
    public void A_page_for_everybody_cannot_be_served() =>
        Assert.Throws<ArgumentException>(() => new DashboardServer(new DashboardOptions { Address = new IPEndPoint(IPAddress.Loopback, 0) }, new SampleView(Scenes.Make("empty")), new SampleUsage(Scenes.Make("empty")), new SampleApi(Scenes.Make("empty")), NullLoggerFactory.Instance));

    private static DashboardServer Serve(bool canWrite)
    {
        var cluster = Scenes.Make("five");
        var options = new DashboardOptions { Address = new IPEndPoint(IPAddress.Loopback, 0), Token = "sample", CanWrite = canWrite, OnlyLocalNames = true };
        return new DashboardServer(options, new SampleView(cluster), new SampleUsage(cluster), new SampleApi(cluster), NullLoggerFactory.Instance);
    }

    /// <summary>Returns the cookie, which the client keeps.</summary>
    private async Task<string> EnterAsync() => Assert.Single((await _client.GetAsync(_server.Address)).Headers.GetValues("Set-Cookie"));

    private async Task<HttpStatusCode> AskAsync(string what, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(Home, what));
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        return (await _client.SendAsync(request)).StatusCode;
    }

    private async Task<HttpStatusCode> PlanAsync(DashboardServer server, string origin)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(server.Address, "/data/plan")) { Content = new StringContent("""{"Action":"restart","Id":"s1"}""") };
        if (origin.Length > 0)
            request.Headers.Add("Origin", origin);
        return (await _client.SendAsync(request)).StatusCode;
    }
}
