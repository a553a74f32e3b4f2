using Skep.History;
using Skep.State;

namespace Skep.UnitTests.Leader.Automation;

internal static class AutomationHarness
{
    /// <param name="labels">Like a=1;b=2.</param>
    public static Wire.ServiceSpec Labelled(this Wire.ServiceSpec spec, string labels)
    {
        foreach (var label in labels.Split(';').Select(label => label.Split('=', 2)))
            spec.Annotations.Labels[label[0]] = label[1];
        return spec;
    }

    public static void Pause(this LoopHarness harness, bool isPaused)
    {
        var cluster = harness.State.Cluster!.Clone();
        cluster.Spec.Annotations.Labels[Wire.AutomationLabels.Paused] = $"{isPaused}";
        harness.Emit(new Mutation { PutCluster = new() { Cluster = cluster } });
    }

    /// <summary>What skep history would say.</summary>
    public static List<string> History(this LoopHarness harness) => [.. new ChangeReader().Read(harness.Changes, harness.Now).Select(entry => entry.Describe())];
}
