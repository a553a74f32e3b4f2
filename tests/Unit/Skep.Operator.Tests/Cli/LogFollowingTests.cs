using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Skep.Client;
using Skep.Client.Objects;
using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.Cli;

/// <summary>A followed log goes on over new connections.</summary>
public sealed class LogFollowingTests
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2027, 1, 5, 12, 0, 0, TimeSpan.Zero));
    private readonly Channel<(string Query, Pipe Body)> _requests = Channel.CreateUnbounded<(string, Pipe)>();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("end")]
    [InlineData("reset")]
    [InlineData("error")]
    public async Task A_stream_that_ends_is_continued_without_its_tail(string ending)
    {
        using var api = Connect();
        await using var lines = Follow(api, hasTty: false);
        var reading = NextAsync(lines);
        var (query, body) = await NextRequestAsync();
        Assert.Contains("tail=5", query);
        await SendAsync(body, Frame(1, Message(1, "one\n")));
        Assert.Equal("one\n", await reading);

        _time.Advance(TimeSpan.FromSeconds(10));
        await SendAsync(body, ending == "error" ? Frame(3, "the manager is shutting down") : Frame(1, Message(2, "two\n"))[..30]);
        await body.Writer.CompleteAsync(ending == "reset" ? new IOException("reset") : null);

        (query, body) = await NextRequestAsync();
        Assert.Matches("follow=1&details=1&timestamps=1&since=[0-9]+$", query);
        await SendAsync(body, [.. Frame(1, Message(0, "old\n")), .. Frame(1, Message(1, "one\n")), .. Frame(1, Message(2, "two\n"))]);
        Assert.Equal("two\n", await NextAsync(lines));
    }

    [Fact]
    public async Task The_lines_of_a_tty_are_told_apart_and_a_cut_one_is_shown_once()
    {
        using var api = Connect();
        await using var lines = Follow(api, hasTty: true);
        var reading = NextAsync(lines);
        var (_, body) = await NextRequestAsync();
        var log = Encoding.UTF8.GetBytes(Message(1, "pärt") + Message(1, "end\r\n") + Message(2, "two\r\n"));
        await SendAsync(body, log[..^3]);
        Assert.Equal(["pärt", "end\r\n"], [await reading, await NextAsync(lines)]);

        await body.Writer.CompleteAsync(new IOException("reset"));
        (_, body) = await NextRequestAsync();
        await SendAsync(body, [.. log, .. Encoding.UTF8.GetBytes(Message(3, "bye"))]);
        Assert.Equal("two\r\n", await NextAsync(lines));

        var last = NextAsync(lines);
        await Eventually.TrueAsync(() => last.IsCompleted, meanwhile: () => _time.Advance(TimeSpan.FromMilliseconds(100)));
        Assert.Equal("bye", await last);
    }

    private static string Message(int second, string text) =>
        $"2027-01-05T12:00:0{second}.000000001Z com.docker.swarm.node.id=n,com.docker.swarm.task.id=t {text}";

    private static byte[] Frame(byte kind, string text) => [kind, 0, 0, 0, 0, 0, 0, (byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    private static async Task SendAsync(Pipe body, byte[] bytes) => await body.Writer.WriteAsync(bytes, Cancellation);

    private static async Task<string> NextAsync(IAsyncEnumerator<LogLine> lines)
    {
        Assert.True(await lines.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20), Cancellation));
        return Encoding.UTF8.GetString(lines.Current.Text.Span);
    }

    private DockerApi Connect() =>
        DockerApi.Connect(new Manager(_requests.Writer), "the manager", RetryPolicy.Default with { Report = _ => { } });

    private Task<(string Query, Pipe Body)> NextRequestAsync() =>
        _requests.Reader.ReadAsync(Cancellation).AsTask().WaitAsync(TimeSpan.FromSeconds(20), Cancellation);

    private IAsyncEnumerator<LogLine> Follow(DockerApi api, bool hasTty) =>
        api.Logs.FollowAsync(LogRequest.OfService("web") with { Tail = 5 }, hasTty, _time, Cancellation).GetAsyncEnumerator(Cancellation);

    private sealed class Manager(ChannelWriter<(string, Pipe)> requests) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var answer = new HttpResponseMessage(HttpStatusCode.OK) { Headers = { { PingHeaders.Swarm, PingHeaders.Manager } } };
            if (request.RequestUri!.AbsolutePath.EndsWith("/logs", StringComparison.Ordinal))
            {
                var body = new Pipe();
                requests.TryWrite((request.RequestUri.Query, body));
                answer.Content = new StreamContent(body.Reader.AsStream());
            }
            return Task.FromResult(answer);
        }
    }
}
