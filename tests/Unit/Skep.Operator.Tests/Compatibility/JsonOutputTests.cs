using System.Text.Json.Nodes;
using Skep.Cli;
using Skep.Cli.Access;
using Skep.Cli.Hosts;
using Skep.Cli.Machines;
using Skep.Cli.Namespaces;
using Skep.Cli.Recovery;
using Skep.Cli.Volumes;
using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Machines;
using Skep.Operations.Clusters;
using Skep.Operations.Data;
using Skep.Operations.Users;
using Xunit;

namespace Skep.UnitTests.Compatibility;

/// <summary>The --json output of the operations on hosts, with the fields and the order of release 0.3.0.</summary>
public sealed class JsonOutputTests
{
    private static readonly Dictionary<string, string> s_failures = new() { ["w1"] = "down" };
    private static readonly HashSet<string> s_none = [];
    private static readonly TimeSpan s_elapsed = TimeSpan.FromSeconds(1.26);

    [Fact]
    public void Apply() => Pin(
        """{"cluster":"c1","managers":3,"workers":2,"seconds":1.3,"failures":{"w1":"down"},"differences":["size"],"addons":["start it"]}""",
        ApplyOutput.ToJson(
            new ApplySummary("c1", 3, 2,
                s_elapsed)
            { Failures = s_failures, Differences = ["size"], Error = "", Addons = [new(Addon.Edge, "start it")] },
            s_none));

    [Fact]
    public void Apply_dry_run() => Pin(
        """{"changes":[{"host":"m1","change":"join"}],"failures":{"w1":"down"},"data":[],"differences":[]}""",
        ApplyOutput.ToJson(new ApplyPlan([new("m1", "join")], []) { Failures = s_failures, Differences = [], Error = "" }, s_none));

    [Theory]
    [InlineData(false, """{"destroyed":["w1"]}""")]
    [InlineData(true, """{"changes":[{"host":"w1","change":"destroy the machine"}],"data":[]}""")]
    public void Machine_rm(bool isDryRun, string expected) =>
        Pin(expected, MachineCommands.ToJson(new([new("7", "w1", MachineState.Active, null)], [], s_none), isDryRun));

    [Fact]
    public void Cluster_recover() => Pin(
        """{"cluster":"c1","snapshot":"ab","saved":"1970-01-01T00:00:00+00:00","volumes":[],"seconds":1.3,"failures":["db"]}""",
        RecoverCommand.ToJson(new(new("ab", DateTimeOffset.UnixEpoch, null, new("c1", "0.3.0", [], [])), [], ["db"], s_elapsed)));

    [Fact]
    public void Access_revoke() => Pin(
        """{"cluster":"c1","managers":1,"workers":2,"differences":[],"seconds":1.3,"failures":{"w1":"down"},"user":{"name":"ann"}}""",
        AccessCommand.ToJson(new AccessResult("ann", null)
        {
            Cluster = new() { Cluster = new() { ID = "c1" }, Managers = 1, Nodes = 3 },
            Hosts = new(true, s_failures),
            Elapsed = s_elapsed,
        }));

    [Fact]
    public void Access_dry_run() => Pin("""{"changes":[{"change":"revoke"}]}""", AccessCommand.ToJson(new AccessResult("ann", "revoke")));

    [Fact]
    public void Namespace_dry_run() => Pin(
        """{"changes":[{"change":"move"}],"warnings":["stops"],"data":[]}""", NamespaceCommand.ToJson(new("move", ["stops"], []), s_none));

    [Fact]
    public void Node_expel() => Pin(
        """{"removed":"m3","join_tokens_rotated":true,"unlock_key_rotated":false,"root_ca_rotated":true,"secrets_it_could_read":["db"]}""",
        ExpelCommand.ToJson("m3", new(IsUnlockKeyRotated: false, IsRootRotated: true, ["db"])));

    [Fact]
    public void Cluster_adopt_all() => Pin(
        """{"managers":["root@m1"],"migrated":true,"automation":[],"socketHolders":[]}""",
        ExchangeCommands.ToJson([SshTarget.Parse("root@m1")], new(), isTrial: false));

    [Fact]
    public void Volume_rm() =>
        Pin("""{"volume":"db","node":"w1","snapshot":null}""", VolumeJson.Of(new VolumeResult.Deleted("db", "w1", null)));

    private static void Pin(string expected, JsonNode actual) => Assert.Equal(expected, actual.ToJsonString());
}
