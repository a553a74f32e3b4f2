using System.Net;
using System.Text;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Errands;

public sealed class HttpFiguresTests
{
    /// <param name="field">Null asks as of a Prometheus.</param>
    [Theory]
    [InlineData("42\r\n", "", 42.0)]
    [InlineData("""{"queues":[{"length":"7"}]}""", "queues.0.length", 7.0)]
    [InlineData("""{"mail":{},"mail.out":{"ready.count":3}}""", "mail.out.ready.count", 3.0)]
    [InlineData("""{"private":1}""", "messages", null)]
    [InlineData("[1]", "messages", null)]
    [InlineData("<html>private", "", null)]
    [InlineData("""{"data":{"result":[{"value":[1,"2"]},{"value":[1,"3.5"]}]}}""", null, 5.5)]
    [InlineData("""{"data":{"result":[1,"9"]}}""", null, 9.0)]
    [InlineData("""{"data":{"result":[{"value":[1,"NaN"]}]}}""", null, null)]
    public async Task An_answer_is_a_number_or_a_fault_that_shows_nothing_of_it(string answer, string? field, double? number)
    {
        var (port, cancellation) = (TestPort.Take(), TestContext.Current.CancellationToken);
        using var server = new HttpListener { Prefixes = { $"http://127.0.0.1:{port}/" } };
        server.Start();
        using var figures = new HttpFigures(TimeSpan.FromMinutes(1));
        var address = new Uri($"http://me:private@127.0.0.1:{port}");
        var asking = field is null ? figures.QueryAsync(address, "up", cancellation) : figures.NumberAsync(address, field, cancellation);
        var request = await server.GetContextAsync();
        Assert.Equal("Basic bWU6cHJpdmF0ZQ==", request.Request.Headers["Authorization"]);
        request.Response.Close(Encoding.UTF8.GetBytes(answer), willBlock: true);
        if (number is null)
            Assert.DoesNotContain("private", (await Assert.ThrowsAsync<CommandException>(() => asking)).Message);
        else
            Assert.Equal(number, await asking);
    }
}
