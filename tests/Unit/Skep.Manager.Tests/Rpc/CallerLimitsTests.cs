using Grpc.Core;
using Skep.Rpc.Http2;
using Skep.Rpc.Server;
using Xunit;

namespace Skep.UnitTests.Rpc;

/// <summary>What a caller with narrow limits gets to do, and what he does not.</summary>
public sealed class CallerLimitsTests : RawCallerTest
{
    private const int LargeMessage = 3 << 20;

    private static readonly CallerLimits Narrow = CallerLimits.Stranger with { Received = 300_000, HeldOfOne = 100_000 };

    private static TaskCompletionSource s_allowed = new();

    public CallerLimitsTests()
        : base(Narrow, AuthorizeAsync) => s_allowed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task A_call_that_is_not_allowed_is_refused_before_its_request_comes()
    {
        await OpenAsync();
        await SendAsync(FrameType.Headers, Frame.EndHeaders, 1, Headers("/test.Echo/Up"));
        Assert.Contains("not for you", await RefusalAsync(), StringComparison.Ordinal);
        Assert.Equal((FrameType.ResetStream, 1), Described(await NextAsync()));
    }

    [Fact]
    public async Task Until_a_call_is_allowed_no_more_may_come_than_its_first_window()
    {
        await OpenAsync();
        await SendAsync(FrameType.Headers, Frame.EndHeaders, 1, Headers("/test.Echo/Unary"));
        await SendBeginningAsync(1, 60_000);
        await SendAsync(FrameType.Ping, 0, 0, new byte[8]);
        Assert.Equal(FrameType.Ping, (await NextAsync()).Frame.Type);
        s_allowed.SetResult();
        Assert.Equal((FrameType.WindowUpdate, 1), Described(await NextAsync()));
    }

    [Fact]
    public async Task Too_many_bytes_of_unfinished_messages_close_the_connection()
    {
        s_allowed.SetResult();
        await OpenAsync();
        try
        {
            for (var stream = 1; stream < 7; stream += 2)
            {
                await SendAsync(FrameType.Headers, Frame.EndHeaders, stream, Headers("/test.Echo/Unary"));
                await SendBeginningAsync(stream, 40_000);
            }
        }
        catch (IOException)
        {
            // The server may close the connection before the last frames are written.
        }
        await ClosedAsync();
    }

    [Fact]
    public async Task Who_has_more_to_say_than_a_newcomer_can_loses_the_connection()
    {
        await OpenAsync();
        byte[] pings = [.. Enumerable.Repeat(Bytes(FrameType.Ping, 0, 0, new byte[8]), 1_000).SelectMany(ping => ping)];
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            var reading = ClosedAsync();
            while (true)
                await Stream.WriteAsync(pings).AsTask().WaitAsync(Patience);
        });
    }

    [Fact]
    public async Task Who_says_nothing_and_waits_for_nothing_loses_the_connection()
    {
        await OpenAsync();
        Time.Advance(Narrow.Idle + TimeSpan.FromSeconds(10));
        await ClosedAsync();
    }

    private static async ValueTask AuthorizeAsync(ServerCall call)
    {
        if (call.Method.EndsWith("Up", StringComparison.Ordinal))
            throw new RpcException(new Status(StatusCode.PermissionDenied, "not for you"));
        await s_allowed.Task;
    }

    /// <summary>The first bytes of a large message.</summary>
    private async Task SendBeginningAsync(int stream, int length)
    {
        byte[] message = [0, 0, LargeMessage >> 16, 0, 0, .. new byte[length]];
        for (var at = 0; at < message.Length; at += Frame.MaxPayload)
            await SendAsync(FrameType.Data, 0, stream, message[at..Math.Min(message.Length, at + Frame.MaxPayload)]);
    }
}
