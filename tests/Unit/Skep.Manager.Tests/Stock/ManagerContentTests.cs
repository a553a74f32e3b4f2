using Skep.State;
using Skep.Stock;
using Xunit;

namespace Skep.UnitTests.Stock;

/// <summary>What a stock manager gets of a cluster is the same cluster when it comes back. TakeoverTests let real engines take it.</summary>
public sealed class ManagerContentTests
{
    private const string Address = "10.98.0.1:2377";

    [Fact]
    public void A_cluster_goes_from_stock_to_skep_and_back_without_a_change()
    {
        using var saved = new StockDirectory(Path.Combine(AppContext.BaseDirectory, "Stock", "Directories", "unlocked")).Read(default).ToSaved();
        var node = saved.Store.Read(state => state.Nodes.Keys.Single());
        var content = Snapshot.Parser.ParseFrom(saved.Store.Read(state => ManagerContent.Of(state, raftId: 7, node, Address)));

        Assert.Equal(new RaftMember { RaftId = 7, NodeId = node, Addr = Address }, Assert.Single(content.Membership.Members));
        var store = new StockStore();
        store.Load(content.Store);
        using var again = new StateStore();
        again.Reset(StateConversion.Convert(store, saved.Store.Read(state => state.Version), managerNode: ""));
        Assert.Equal(Describe(saved.Store), Describe(again));
    }

    /// <summary>Everything in the state, in an order that does not depend on how it came in.</summary>
    private static string[] Describe(StateStore store) => store.Read(state => state.Nodes.Values.Select(node => node.ToString())
        .Concat(state.Services.Values.Select(service => service.ToString()))
        .Concat(state.Networks.Values.Select(network => network.ToString()))
        .Concat(state.Secrets.Values.Select(secret => secret.ToString()))
        .Concat(state.Configs.Values.Select(config => config.ToString()))
        .Concat(state.Tasks.All.Select(task => $"{task.Id} {task.Name} {task.NodeId} {task.Slot} {task.DesiredState} {task.Status.ToWire()} {task.Spec.Version} {string.Join(' ', task.Attachments)} {task.Endpoint}"))
        .Append(state.Cluster!.ToString())
        .Order(StringComparer.Ordinal).ToArray());
}
