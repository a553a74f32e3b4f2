using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class ManagerSocketWatchTests
{
    private static readonly DockerException Worker = new(503, "This node is not a swarm manager.");
    private static readonly DockerException NoLeader = new(503, "The swarm does not have a leader.");

    private readonly FakeTimeProvider _time = new();
    private readonly ManagerSocketWatch _watch;

    public ManagerSocketWatchTests() => _watch = new(_time);

    [Fact]
    public void A_service_exits_when_its_socket_stays_a_workers()
    {
        Fail(Worker, times: 2);
        Assert.Throws<CommandException>(() => Fail(Worker, times: 1));
    }

    [Fact]
    public void Short_outages_and_a_lost_quorum_are_waited_out()
    {
        Fail(Worker, times: 2);
        _watch.NoteSuccess();
        Fail(Worker, times: 2);
        Fail(NoLeader, times: 100);
    }

    [Fact]
    public async Task A_socket_at_which_nobody_listens_has_no_manager()
    {
        var path = Path.Combine(Path.GetTempPath(), $"skep-{Guid.NewGuid():N}.sock");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        using var api = DockerApi.Connect($"unix://{path}");

        var failure = await Assert.ThrowsAsync<DockerConnectionException>(() => api.Services.ListAsync(default));

        Fail(failure, times: 2);
        Assert.Throws<CommandException>(() => Fail(failure, times: 1));
    }

    private void Fail(CommandException failure, int times)
    {
        for (var i = 0; i < times; i++, _time.Advance(TimeSpan.FromSeconds(10)))
            _watch.NoteFailure(failure);
    }
}
