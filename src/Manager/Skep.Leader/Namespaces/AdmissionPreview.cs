namespace Skep.Leader.Namespaces;

/// <summary>What <see cref="Admission"/> would say to a whole deployment, in which some services grow and others shrink or go.</summary>
/// <param name="Refusals">By the service's full name.</param>
/// <param name="NeedsRoom">Whether a quota is exceeded halfway if services grow before others shrink.</param>
/// <param name="Shrinking">The full names of the services that ask for less than before.</param>
public sealed record AdmissionPreview(
    IReadOnlyDictionary<string, string> Refusals, bool NeedsRoom, IReadOnlyList<string> Shrinking)
{
    /// <param name="space">The namespace; empty for the whole cluster.</param>
    /// <param name="changes">The present spec is null for a new service, and the wanted one for a removed service.</param>
    public static AdmissionPreview Of(
        ClusterState state, string space, IReadOnlyList<(Wire.ServiceSpec? Present, Wire.ServiceSpec? Wanted)> changes)
    {
        ArgumentNullException.ThrowIfNull(state);
        NamespaceUse UseOf(Wire.ServiceSpec? spec) => NamespaceUse.Of(state, space, spec is null ? [] : [spec]);
        var uses = changes.Select(
            change => (change.Present, change.Wanted, Growth: UseOf(change.Wanted).Minus(UseOf(change.Present)))).ToList();
        var now = NamespaceUse.Of(state, space);
        var (final, peak) = (now, now);
        foreach (var (_, _, growth) in uses)
        {
            final = final.Plus(growth);
            peak = peak.Plus(new(Math.Max(growth.Tasks, 0), Math.Max(growth.NanoCpus, 0), Math.Max(growth.MemoryBytes, 0)));
        }

        var refusals = new Dictionary<string, string>();
        foreach (var (present, wanted, growth) in uses.Where(use => use.Wanted is not null))
        {
            try
            {
                Admission.Admit(state, present, wanted!, used: final.Minus(growth));
                // The plan compares the ports of its own namespace, but cannot see the others.
                if (!Equals(wanted!.Endpoint, present?.Endpoint))
                    Control.ServiceReferences.RequirePorts(state, wanted, other => other.Spec.Annotations.Namespace != space);
            }
            catch (ControlException refusal)
            {
                refusals[wanted!.Annotations.Name] = refusal.Message;
            }
        }
        var quota = state.Namespaces.GetValueOrDefault(space)?.Spec;
        static bool Exceeds(double use, double before, long limit) => limit > 0 && use > limit && use > before;
        var needsRoom = quota is not null && (Exceeds(peak.Tasks, now.Tasks, quota.Tasks)
            || Exceeds(peak.NanoCpus, now.NanoCpus, quota.NanoCpus)
            || Exceeds(peak.MemoryBytes, now.MemoryBytes, quota.MemoryBytes));
        var shrinking = uses.Where(
            use => use.Wanted is not null && use.Growth is { Tasks: < 0 } or { NanoCpus: < 0 } or { MemoryBytes: < 0 });
        return new(refusals, needsRoom, [.. shrinking.Select(use => use.Wanted!.Annotations.Name)]);
    }
}
