namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>A bug in the hosts' part of a rotation. This base class injects none.</summary>
internal class RotationMutant : LifecycleMutant
{
    /// <summary>Hosts wait for the command to tell them of another host's new key.</summary>
    public sealed class IgnoresHandshakes : RotationMutant
    {
        public override string Breaks => Invariant.Connected;
    }

    /// <summary>A new WireGuard key restarts the engine.</summary>
    public sealed class RestartsEngines : RotationMutant
    {
        public override string Breaks => Invariant.Undisturbed;
    }

    /// <summary>A manager gets its new certificate, but keeps its CA file.</summary>
    public sealed class KeepsCaFile : RotationMutant
    {
        public override string Breaks => Invariant.NoFormerKey;
    }
}
