namespace Skep.Simulation.Deployments.Interruptions;

/// <summary>What must hold when a command or its manager fails. Violations are reported under these names.</summary>
internal static class Promise
{
    public const string ExactlyOnce = "a command that loses a write ends as an undisturbed one does";
    public const string WholeOrNamed = "two minutes after a kill, the project is whole or a problem names it";
    public const string RolledBack = "without a doubt, the leader undoes a killed command, and the history says so";
    public const string InDoubt = "in doubt, the leader changes no service, and a problem says why and what to run";
    public const string OwnChanges = "the leader keeps what somebody else has changed";
    public const string Once = "the leader tries once";
    public const string WithQuorum = "only time with a quorum counts";
    public const string Fenced = "a command that has lost its lease changes nothing";
}
