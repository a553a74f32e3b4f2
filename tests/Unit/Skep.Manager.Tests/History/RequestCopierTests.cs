using Microsoft.Extensions.Logging.Abstractions;
using Skep.History;
using Xunit;

namespace Skep.UnitTests.History;

public sealed class RequestCopierTests : IDisposable
{
    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("skep-history");

    public void Dispose() => _work.Delete(recursive: true);

    [Fact]
    public async Task Each_manager_gets_every_request_once_also_after_a_restart_and_keeps_those_of_a_lost_one()
    {
        await using var first = Open("m1");
        await using (var second = Open("m2"))
        {
            (first.Copier.Sources, second.Copier.Sources) = (() => [SourceAt(second)], () => [SourceAt(first)]);
            first.Add(Request("a"));
            second.Add(Request("b"));
            second.Add(new() { At = DateTimeOffset.UtcNow, Kind = "node", Name = "seen by each", What = "down" });
            await Task.WhenAll(first.Copier.CopyAsync(), second.Copier.CopyAsync(), first.Copier.CopyAsync());
            await Task.WhenAll(first.Copier.CopyAsync(), second.Copier.CopyAsync());
            Assert.Equal(["a", "b"], first.Read(new()).Select(entry => entry.Name));
        }
        first.Copier.Sources = () => [(_, _) => Task.FromResult<RequestPage?>(null)];
        await first.AppendAsync([.. Enumerable.Range(0, 4500).Select(number => Request($"c{number}"))]);
        await first.Copier.CopyAsync();

        await using var restarted = Open("m2");
        restarted.Copier.Sources = () => [SourceAt(first)];
        await restarted.Copier.CopyAsync();
        var all = new HistoryQuery { Kind = HistoryQuery.Requests, Limit = HistoryQuery.MostEntries };
        Assert.Equal(4502, first.Read(all).Count);
        Assert.Equal(first.Read(all).Select(entry => entry.Name).Order(), restarted.Read(all).Select(entry => entry.Name).Order());
    }

    private static RequestSource SourceAt(ClusterHistory history) => async (positions, _) => await history.Copier.ReadOwnAsync(positions);

    private static HistoryEntry Request(string name) => new() { At = DateTimeOffset.UtcNow, Kind = "service", Name = name, What = "create", By = "alice" };

    private ClusterHistory Open(string name) => new(Path.Combine(_work.FullName, name), TimeProvider.System, NullLogger<ClusterHistory>.Instance);
}
