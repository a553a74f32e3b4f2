using Skep.Docker;

namespace Skep.History;

/// <summary>Leases are renewed every few seconds, so the history has only the requests that take and release them.</summary>
public static class Leases
{
    public static bool IsLease(Wire.ConfigSpec? config) =>
        config?.Annotations?.Labels.GetValueOrDefault(RecordLabels.Kind) == RecordLabels.Lease;

    /// <summary>An update that changes the content, or what the config is, is no renewal.</summary>
    public static bool IsRenewal(Wire.ConfigSpec? present, Wire.ConfigSpec? wanted) =>
        IsLease(present) && IsLease(wanted) && (wanted!.Data.IsEmpty || wanted.Data.Equals(present!.Data));
}
