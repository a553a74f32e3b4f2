using Skep.State;
using Skep.Stock;
using Skep.UnitTests.State;
using Xunit;

namespace Skep.UnitTests.Stock;

/// <summary>What a stock manager gets of a cluster is the same cluster when it comes back. TakeoverTests let real engines take it.</summary>
public sealed class ManagerContentTests
{
    private const string Address = "10.98.0.1:2377";

    private static StockDirectory Unlocked => new(Path.Combine(AppContext.BaseDirectory, "Stock", "Directories", "unlocked"));

    [Fact]
    public void A_cluster_goes_from_stock_to_skep_and_back_without_a_change()
    {
        using var saved = Unlocked.Read(default).ToSaved();
        var node = saved.Store.Read(state => state.Nodes.Keys.Single());
        var content = Snapshot.Parser.ParseFrom(saved.Store.Read(state => ManagerContent.Of(state, raftId: 7, node, Address)));

        Assert.Equal(new RaftMember { RaftId = 7, NodeId = node, Addr = Address }, Assert.Single(content.Membership.Members));
        var store = new StockStore();
        store.Load(content.Store);
        using var again = new StateStore();
        again.Reset(StateConversion.Convert(store, saved.Store.Read(state => state.Version), managerNode: ""));
        Assert.Equal(Describe(saved.Store), Describe(again));
    }

    [Fact]
    public void The_first_update_by_a_stock_manager_gets_a_spec_version_that_no_task_has()
    {
        using var saved = Unlocked.Read(default).ToSaved();
        saved.Store.Apply(Batches.Of(DateTimeOffset.UnixEpoch, Batches.Service("new", "box:1"), Batches.Tasks("new", 1)));
        var objects = saved.Store.Read(state => ObjectConversion.Convert(state, managerNode: ""));
        var next = objects.Services.Single(service => service.Id == "new").Meta.Version.Index;
        Assert.True(next > objects.Tasks.Single(task => task.ServiceId == "new").SpecVersion.Index);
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
