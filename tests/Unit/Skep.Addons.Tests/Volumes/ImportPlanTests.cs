using Skep.Client;
using Skep.Docker;
using Skep.UnitTests.Planning;
using Skep.Volumes.Importing;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>The decisions of skep volume import.</summary>
public sealed class ImportPlanTests : PlanFixture
{
    [Fact]
    public void An_import_needs_leave_to_stop_services_and_to_replace_data()
    {
        Deploy(Wanted("db", "data"));
        string Refused(bool replaces, string? node = null) =>
            Assert.Throws<CommandException>(() => ImportPlan.Of("data", node, replaces, Cluster)).Message;
        Assert.Contains("db uses data. Add --replace", Refused(replaces: false), StringComparison.Ordinal);
        Assert.Equal(["db"], ImportPlan.Of("data", node: null, replaces: true, Cluster).Stopped);

        Services[0].Spec.Mode.Replicated!.Replicas = 0;
        Assert.Contains("wait until it has ended", Refused(replaces: true), StringComparison.Ordinal);

        Tasks.Clear();
        Assert.Contains("--replace", Refused(replaces: false), StringComparison.Ordinal);
        Assert.Contains("cannot run on w2", Refused(replaces: true, "w2"), StringComparison.Ordinal);
        Assert.Equal(["w1"], ImportPlan.Of("data", node: null, replaces: true, Cluster).Copies);
    }

    [Fact]
    public void An_unfinished_import_is_held_and_refuses_deployments_until_it_is_repeated_or_abandoned()
    {
        Records["data"] = VolumeRecord.Parse(new VolumeRecord("data", "id", "n2", "w2") { IsImporting = true }.ToLabels())!;
        Answer("data", ["n2"], "n1");

        Assert.True(Records["data"].IsHeld);
        Assert.Contains("has not finished", Refusal(Plan(Wanted("db", "data"))), StringComparison.Ordinal);
        Assert.Equal("w2", ImportPlan.Of("data", node: null, replaces: false, Cluster).Hostname);

        Abandoned.Add("data");
        Deploy(Wanted("db", "data"));
        Assert.Equal(new("data", "id", "n2", "w2"), Records["data"]);
    }
}
