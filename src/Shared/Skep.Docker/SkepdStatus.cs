namespace Skep.Docker;

/// <summary>What skepd tells systemd when it fails, as the unit's StatusErrno.</summary>
public static class SkepdStatus
{
    /// <summary>EUCLEAN: its log, snapshot or keys are missing or damaged, so no restart helps.</summary>
    public const int DamagedState = 117;
}
