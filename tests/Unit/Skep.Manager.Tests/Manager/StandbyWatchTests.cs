using Microsoft.Extensions.Logging.Abstractions;
using Skep.Log.Replication;
using Skep.Manager.Life;
using Skep.Storage;
using Xunit;

namespace Skep.UnitTests.Manager;

/// <summary>A standby that waits for its promotion.</summary>
public sealed class StandbyWatchTests
{
    private static readonly SwarmPeer[] NewPeers = [new(3, "c:1")];

    [Theory]
    [InlineData(2)]
    [InlineData(1)] // Only its engine knows the second manager.
    public async Task A_standby_hears_of_its_promotion_after_any_failure_and_knows_the_newest_managers_then(int stored)
    {
        SwarmPeer[] peers = [new(1, "a:1"), new(2, "b:1")];
        var file = new SwarmFile
        {
            ManagerId = "m",
            RaftId = 0,
            Standby = true,
            ListenAddr = "m:1",
            AdvertiseAddr = "m:1",
            Peers = peers[..stored],
        };
        var notes = new SwarmNotes(_ => { }, file);
        var promoted = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var watch = new StandbyWatch(notes, new Host(), TimeProvider.System, NullLogger.Instance);
        watch.Begin(
            (_, manager) =>
            {
                promoted.TrySetResult(manager);
                return Task.CompletedTask;
            },
            reason =>
            {
                promoted.TrySetException(new InvalidOperationException(reason));
                return Task.CompletedTask;
            });
        Assert.Equal("b:1", await promoted.Task.WaitAsync(TimeSpan.FromSeconds(20)));
        Assert.Equal(NewPeers, notes.Present.Peers);
    }

    /// <summary>The first manager causes a failure that nobody expects; the second one says that this host is promoted.</summary>
    private sealed class Host : IHost
    {
        public async IAsyncEnumerable<ReportedRole> WatchRoleAsync(SwarmNotes notes, string address, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
        {
            await Task.Yield();
            if (address == "a:1")
                throw new InvalidOperationException("a root that cannot be read");
            yield return new ReportedRole { RaftId = 7, Managers = NewPeers };
        }

        public Task<IReadOnlyList<string>> AskEngineForManagersAsync(CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyList<string>>(["b:1"]);

        public void Write(SwarmFile file) => throw new NotSupportedException();

        public void DeleteLogsBut(SwarmFile? file) => throw new NotSupportedException();

        public Task<IOpenMember> OpenAsync(SwarmNotes notes, ReplicaStart start) => throw new NotSupportedException();

        public Task<ReportedRole?> AskRoleAsync(string address, CancellationToken cancellation) => throw new NotSupportedException();

        public Task<Skep.Wire.NodeIdentity> TakeManagerKeysAsync(string address, CancellationToken cancellation) => throw new NotSupportedException();

        public void DropManagerKeys() => throw new NotSupportedException();
    }
}
