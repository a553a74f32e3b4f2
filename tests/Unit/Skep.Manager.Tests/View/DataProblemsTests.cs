using Skep.Docker;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

public sealed class DataProblemsTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly BackupState Good = new("data", "node:w2/data") { Saved = Now.AddHours(-5), Away = 2.5, Verified = Now.AddHours(-30), Due = Now.AddHours(1) };

    [Fact]
    public void How_data_is_saved_is_told_to_who_asks_and_alarms_nobody()
    {
        Assert.Equal("data was backed up 5 h ago, with 2.5 s of downtime. A restore test last passed 30 h ago.", Assert.Single(Of(Good).Of("s")).Text);
        Assert.Equal("data has no backup: if its node is lost, so is the data.", Assert.Single(Of(null).Of("s")).Text);
        Assert.Empty(Faults(Of(Good)).Concat(Faults(Of(null))));
    }

    [Fact]
    public void Backups_that_somebody_counts_on_in_vain_are_on_the_first_screen()
    {
        Assert.Equal("The last backup of data failed: refused.", Text(Good with { Failure = new(Now, "refused") }));
        Assert.Equal("The restore test of data failed: unhealthy.", Text(Good with { VerifyFailure = new(Now, "unhealthy") }));
        Assert.Equal("The backup of data is 9 h overdue.", Text(Good with { Due = Now.AddHours(-9) }));
        var missed = Good with { Due = Now.AddMinutes(-90), Deadline = Now.AddMinutes(-29) };
        Assert.Equal("The backup of data is 90 min overdue.", Text(missed));
        Assert.Empty(Faults(Of(missed with { Deadline = Now.AddMinutes(1) })).Concat(Faults(Of(missed with { Saved = Now }))));
        Assert.Equal((false, true), (missed.IsSlow(Now.AddMinutes(-61)), missed.IsSlow(Now.AddMinutes(-59))));
        Assert.Equal("The disk with data was 95 % full at its last backup.", Text(Good with { Disk = 0.95 }));
        Assert.StartsWith("Old backups of data are not removed: denied.",
            Text(Good with { PruneFailure = new(Now, "denied") }), StringComparison.Ordinal);
        Assert.Equal("The volume data has shrunk.", Text(Good with { SizeDrop = new(Now.AddDays(-7), "data has shrunk") }));
        Assert.Empty(Faults(Of(Good with { SizeDrop = new(Now.AddDays(-9), "data has shrunk") })));
        Assert.Contains("both on w1", Text(Good with { Repository = "node:w1/data" }), StringComparison.Ordinal);
        Assert.Equal("db has a backup schedule, but scheduled backups are not enabled.", Assert.Single(Faults(Of(null, hasScheduler: false))).Text);

        static string Text(BackupState backup) => Assert.Single(Faults(Of(backup))).Text;
    }

    [Fact]
    public void A_recovery_is_advised_without_a_backup_too_since_it_finds_old_copies()
    {
        Assert.Null(Of(Good).LostNode("s"));
        Assert.Contains("`skep node recover w1`", Of(Good, NodeState.Down).LostNode("s")!.Remedy.Text, StringComparison.Ordinal);
        var unsaved = Of(null, NodeState.Down).LostNode("s")!;
        Assert.EndsWith("Not all of its data has a backup.", unsaved.Text, StringComparison.Ordinal);
        Assert.Equal(["skep status", "skep node recover w1"], unsaved.Remedy.Commands.Select(command => command.Line));
    }

    [Fact]
    public void A_host_that_has_rejoined_is_recovered_with_its_own_data()
    {
        DataService service = new("s", "db", new Dictionary<string, string>(), ["data"], ["node.hostname==w1", "node.id==n1"]);
        var problems = new DataProblems([service], new Dictionary<string, BackupState> { ["data"] = Good },
            [Node("n1", NodeState.Down), Node("n2", NodeState.Ready)], hasScheduler: true, Now);
        Assert.StartsWith("`skep node recover w1`, which uses the data", problems.LostNode("s")!.Remedy.Text,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("shop_data", false)]
    [InlineData("data", true)]
    public void A_failed_backup_is_shown_with_the_owner_and_not_with_a_reader(string volume, bool writes)
    {
        DataService Service(string project) =>
            new(project, $"{project}_db", new Dictionary<string, string> { [DockerLabels.Stack] = project }, [volume], []);
        var problems = new DataProblems([Service("aaa"), Service("shop") with { Written = writes ? [volume] : [] }],
            new Dictionary<string, BackupState> { [volume] = Good with { Failure = new(Now, "refused") } }, [], hasScheduler: true, Now);
        Assert.Equal("shop_db", Assert.Single(Faults(problems)).Subject.Name);
    }

    [Fact]
    public void No_advice_moves_a_host_folder()
    {
        var backup = Good with { Volume = "shop_skep-folder.srv.pg", Disk = 0.95 };
        DataService service = new("s", "db", new Dictionary<string, string>(), [backup.Volume], ["node.id==n1"]);
        var problems = new DataProblems([service],
            new Dictionary<string, BackupState> { [backup.Volume] = backup with { Repository = "node:w1/data" } },
            [Node("n1", NodeState.Ready)], hasScheduler: true, Now);
        Assert.Equal(2, Faults(problems).Count());
        Assert.All(Faults(problems), fault => Assert.DoesNotContain("volume move", fault.Remedy.Text, StringComparison.Ordinal));
    }

    private static IEnumerable<Problem> Faults(DataProblems data) => data.Volumes.SelectMany(volume => volume.Faults);

    private static DataProblems Of(BackupState? backup, NodeState node = NodeState.Ready, bool hasScheduler = true) => new(
        [new("s", "db", new Dictionary<string, string> { ["skep.backup"] = "daily" }, ["data"], ["node.id == n1"])], new[] { backup }.OfType<BackupState>().ToDictionary(one => one.Volume),
        [Node("n1", node)], hasScheduler, Now);

    private static NodeRow Node(string id, NodeState state) =>
        new(id, "w1", state, "active", ManagerRole.None, "", "", new Dictionary<string, string>(), 1, 1, 0, 0, 0, "");
}
