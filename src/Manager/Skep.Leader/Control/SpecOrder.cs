using Google.Protobuf.Collections;

namespace Skep.Leader.Control;

/// <summary>
/// Lists of a service's spec whose order means nothing. Clients send them in any order, so a list that differs from the present one only in that keeps the present order: otherwise all
/// tasks would restart.
/// </summary>
internal static class SpecOrder
{
    /// <summary>Returns a copy of the wanted spec, in the order of the present one where the order means nothing.</summary>
    public static Wire.ServiceSpec Keep(Wire.ServiceSpec present, Wire.ServiceSpec wanted)
    {
        var spec = wanted.Clone();
        Keep(present.Endpoint?.Ports, spec.Endpoint?.Ports);
        Keep(present.Task?.Networks, spec.Task?.Networks);
        Keep(present.Task?.Placement?.Constraints, spec.Task?.Placement?.Constraints);
        Keep(present.Task?.Placement?.Platforms, spec.Task?.Placement?.Platforms);
        Keep(present.Task?.Resources?.Reservations?.Generic, spec.Task?.Resources?.Reservations?.Generic);
        if (present.Task?.Container is not { } old || spec.Task?.Container is not { } now)
            return spec;
        // Of two variables with one name the last one counts.
        if (now.Env.DistinctBy(variable => variable.Split('=')[0]).Count() == now.Env.Count)
            Keep(old.Env, now.Env);
        Keep(old.Mounts, now.Mounts);
        Keep(old.Secrets, now.Secrets);
        Keep(old.Configs, now.Configs);
        Keep(old.Groups, now.Groups);
        Keep(old.CapabilityAdd, now.CapabilityAdd);
        Keep(old.CapabilityDrop, now.CapabilityDrop);
        Keep(old.Ulimits, now.Ulimits);
        return spec;
    }

    private static void Keep<T>(RepeatedField<T>? present, RepeatedField<T>? wanted) where T : notnull
    {
        if (present is null || wanted is null || present.Count != wanted.Count || present.Equals(wanted) || !HaveSame(present, wanted))
            return;
        wanted.Clear();
        wanted.AddRange(present.Clone());
    }

    private static bool HaveSame<T>(RepeatedField<T> present, RepeatedField<T> wanted) where T : notnull
    {
        var missing = present.CountBy(one => one).ToDictionary();
        return wanted.All(one => missing.TryGetValue(one, out var count) && (missing[one] = count - 1) >= 0);
    }
}
