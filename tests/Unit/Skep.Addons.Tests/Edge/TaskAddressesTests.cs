using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Skep.Edge.Requests;
using Xunit;

namespace Skep.UnitTests.Edge;

/// <summary>Where requests go, while tasks come and go.</summary>
public sealed class TaskAddressesTests
{
    private readonly FakeTimeProvider _time = new();
    private Func<IPAddress[]> _dns = () => [];
    private int _looks;

    [Fact]
    public async Task Requests_take_turns_and_look_again_when_the_answer_is_old()
    {
        var tasks = new TaskAddresses(ResolveAsync, _time);
        _dns = () => [new(1), new(2)];
        Assert.Equal([2, 1], await FirstOf(tasks, 2));
        Assert.Equal(1, _looks);

        _dns = () => [new(3)];
        _time.Advance(TimeSpan.FromMilliseconds(250));
        Assert.DoesNotContain(3, await FirstOf(tasks, 2));
        _time.Advance(TimeSpan.FromMilliseconds(500));
        Assert.Equal([3, 3], await FirstOf(tasks, 2));
        Assert.Equal(2, _looks);
    }

    [Fact]
    public async Task A_silent_dns_changes_nothing_and_a_name_that_is_gone_has_no_tasks()
    {
        var tasks = new TaskAddresses(ResolveAsync, _time);
        _dns = () => [new(1)];
        await FirstOf(tasks, 1);
        _dns = () => throw new SocketException((int)SocketError.TryAgain);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([1], await FirstOf(tasks, 1));
        _dns = () => throw new SocketException((int)SocketError.HostNotFound);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(await tasks.OfAsync("web"));
    }

    [Theory]
    [InlineData(SocketError.HostNotFound)]
    [InlineData(SocketError.TryAgain)]
    public async Task A_connected_task_is_looked_up_without_a_request(SocketError error)
    {
        var gone = new List<IPAddress>();
        var tasks = new TaskAddresses(ResolveAsync, _time) { OnGone = gone.AddRange };
        _dns = () => [new(1)];
        await FirstOf(tasks, 1);
        _dns = () => throw new SocketException((int)error);
        _time.Advance(TimeSpan.FromSeconds(2));

        await tasks.RefreshAsync([new(1)]);

        Assert.Equal([new IPAddress(1)], gone);
    }

    [Fact]
    public async Task A_connection_gets_its_long_timeout_back_when_dns_answers_again()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var connections = new TaskConnections(_time);
        var tasks = new TaskAddresses(ResolveAsync, _time) { OnGone = connections.NoteGone, OnBack = connections.NoteBack };
        await using var stream = (NetworkStream)await connections.OpenAsync((IPEndPoint)listener.LocalEndpoint, CancellationToken.None);
        async Task<int> TimeoutAfterAsync(Func<IPAddress[]> dns)
        {
            _dns = dns;
            _time.Advance(TimeSpan.FromSeconds(1));
            await tasks.OfAsync("web");
            var userTimeout = new byte[4];
            stream.Socket.GetRawSocketOption(optionLevel: 6, optionName: 18, userTimeout);
            return BitConverter.ToInt32(userTimeout);
        }

        Assert.Equal(120_000, await TimeoutAfterAsync(() => [IPAddress.Loopback]));
        Assert.Equal(3_000, await TimeoutAfterAsync(() => throw new SocketException((int)SocketError.TryAgain)));
        Assert.Equal(120_000, await TimeoutAfterAsync(() => [IPAddress.Loopback]));
    }

    private static async Task<IReadOnlyList<long>> FirstOf(TaskAddresses tasks, int times)
    {
        var first = new List<long>();
        for (var i = 0; i < times; i++)
            first.Add(BitConverter.ToUInt32((await tasks.OfAsync("web")).First().GetAddressBytes()));
        return first;
    }

    private async Task<IPAddress[]> ResolveAsync(string name)
    {
        _looks++;
        await Task.CompletedTask;
        return _dns();
    }
}
