namespace Skep.Leader.Orchestration;

/// <summary>Decides which changes of a service concern its tasks.</summary>
internal static class ServiceChanges
{
    /// <summary>
    /// True if the spec changed, or if an update was requested again (which also continues a paused one). False for the progress of an update, and for an address
    /// from the allocator.
    /// </summary>
    public static bool WantsReconciliation(ServiceChange change) => change.Old is null || change.New is null
        || (change.Old.UpdateStatus is not null && change.New.UpdateStatus is null)
        || !change.Old.Spec.Equals(change.New.Spec);
}
