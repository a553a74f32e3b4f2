namespace Skep.Leader.Control;

/// <summary>
/// The root CA after an update of the cluster. It is computed before the request reaches the loop (see docs/decisions/0006). This class only makes sure that no
/// change of the root passes without that step.
/// </summary>
internal static class RootUpdate
{
    /// <summary>The root after the update.</summary>
    /// <param name="present">The cluster, at the version for which the update was made.</param>
    /// <param name="wanted">The CA settings in the new spec.</param>
    /// <param name="prepared">The root that was computed for this version; null if none was.</param>
    /// <exception cref="ControlException">OutOfSequence: the manager that took the request saw another version of the cluster.</exception>
    public static Wire.RootCA Of(Wire.Cluster present, Wire.CAConfig wanted, Wire.RootCA? prepared)
    {
        if (prepared is not null)
            return prepared;
        var isUntouched = wanted.SigningCaCert.IsEmpty && wanted.SigningCaKey.IsEmpty
            && wanted.ForceRotate == present.RootCa.LastForcedRotation
            && wanted.ExternalCas.SequenceEqual(present.Spec.CaConfig?.ExternalCas ?? []);
        return isUntouched ? present.RootCa : throw new ControlException(ControlError.OutOfSequence, "update out of sequence");
    }
}
