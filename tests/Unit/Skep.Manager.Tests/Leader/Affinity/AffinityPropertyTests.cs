using Skep.State;
using Xunit;

namespace Skep.UnitTests.Leader.Affinity;

/// <summary>Random rules under scaling, updates, drains, rebalancing and leader changes, judged by brute force.</summary>
public sealed class AffinityPropertyTests : AffinityFixture
{
    private const int ServiceCount = 5;

    private static readonly string[] s_kinds = ["require", "prefer", "avoid", "forbid"];

    private readonly List<Rule> _rules = [];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    private IEnumerable<string> ActiveNodes =>
        Cluster.State.Nodes.Values.Where(node => node.Spec.Availability == Wire.NodeSpec.Types.Availability.Active).Select(node => node.Id);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Required_rules_hold_and_no_task_waits_needlessly(int seed)
    {
        var random = new Random(seed);
        var ids = Enumerable.Range(0, ServiceCount).Select(number => StartRandom(number, random)).ToList();
        for (var step = 0; step < 25; step++)
        {
            var (id, node) = (ids[random.Next(ids.Count)], Cluster.State.Nodes.Keys.Order().ElementAt(random.Next(4)));
            switch (random.Next(6))
            {
                case 0: Cluster.Scale(id, (ulong)random.Next(5)); break;
                case 1: Cluster.SetImage(id, $"app:{step + 2}"); break;
                case 2: Cluster.SetAvailability(node, Wire.NodeSpec.Types.Availability.Drain); break;
                case 3: Cluster.SetAvailability(node, Wire.NodeSpec.Types.Availability.Active); break;
                case 4: Cluster.ChangeLeader(); break;
                default: Rebalance(isAsked: random.Next(2) == 0); break;
            }
            Cluster.Advance(TimeSpan.FromMinutes(1));
            var tasks = Cluster.State.Tasks.All.Where(task => task.IsWanted).ToList();
            Assert.DoesNotContain(tasks, task => task.State >= Wire.TaskState.Assigned && IsForbidden(task, task.NodeId));
            Assert.DoesNotContain(tasks, task => task.State < Wire.TaskState.Assigned
                && ActiveNodes.Any(free => !IsForbidden(task, free) && HasRequired(task, free)));
        }
        for (var plans = 0; Rebalance().Count > 0; plans++)
            Assert.InRange(plans, 0, 8);
    }

    private static string NameOf(TaskRecord task) => task.Spec.ServiceAnnotations.Name;

    private string StartRandom(int number, Random random)
    {
        var name = $"s{number}";
        // Circles of "require" have a test of their own.
        var own = Enumerable.Range(0, random.Next(3))
            .Select(_ => new Rule(name, s_kinds[random.Next(s_kinds.Length)], $"s{random.Next(ServiceCount)}", random.Next(2) == 0))
            .Where(rule => rule.Kind != "require" || string.CompareOrdinal(rule.Target, name) > 0).DistinctBy(rule => rule.Kind).ToList();
        _rules.AddRange(own);
        var order = (Wire.UpdateConfig.Types.UpdateOrder)random.Next(2);
        return Start(name, (ulong)random.Next(1, 4), string.Join(';', own.Select(rule => $"{rule.Kind}={rule.Target}{(rule.IsBySite ? ":site" : "")}")),
            spec => spec.Update = new() { Parallelism = 1, Order = order, FailureAction = Wire.UpdateConfig.Types.FailureAction.Continue });
    }

    private bool IsForbidden(TaskRecord task, string node) => _rules.Exists(rule => rule.Kind == "forbid"
        && ((rule.Owner == NameOf(task) && IsNear(rule.Target, node, rule, task)) || (rule.Target == NameOf(task) && IsNear(rule.Owner, node, rule, task))));

    private bool HasRequired(TaskRecord task, string node) =>
        _rules.TrueForAll(rule => rule.Kind != "require" || rule.Owner != NameOf(task) || IsNear(rule.Target, node, rule, task));

    private bool IsNear(string service, string node, Rule rule, TaskRecord except) => Cluster.State.Tasks.All.Any(other =>
        NameOf(other) == service && other is { IsWanted: true, State: >= Wire.TaskState.Assigned }
        && (other.ServiceId, other.Slot) != (except.ServiceId, except.Slot) && (rule.IsBySite ? other.NodeId[0] == node[0] : other.NodeId == node));

    private sealed record Rule(string Owner, string Kind, string Target, bool IsBySite);
}
