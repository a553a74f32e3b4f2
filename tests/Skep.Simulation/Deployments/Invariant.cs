namespace Skep.Simulation.Deployments;

/// <summary>The names under which violations are reported.</summary>
internal static class Invariant
{
    public const string CurrentCopy = "no service starts on an empty or stale copy unless asked to";
    public const string OneWriter = "no two writers on a volume that the file gives to one";
    public const string Success = "exit 0 means that the cluster matches the release";
    public const string Failure = "a failure means the previous release, or a message naming what differs";
    public const string Idempotent = "a second deploy changes nothing";
    public const string TruePlan = "the plan shown is what happens";
    public const string SafeEdit = "every safe edit succeeds";
    public const string NoJobAgain = "rollback and undo start no job";
    public const string OneClient = "one client changes a project at a time";

    public const string SameCopy = "no node command starts a service on another copy without the flag that names it";
    public const string KeptDisk = "no node command destroys a disk with data without the flag that names it";
    public const string ListedDrain = "the dry run lists every drain and removal that then happens";
    public const string StartFirst = "a drain stops a start-first task only when its successor runs";
    public const string NoLeftovers = "a node command without data at risk succeeds, and leaves specs as they were";

    public const string KeptWrites = "an acknowledged write stays in some copy, unless its disk was destroyed or the user deleted it by name";
    public const string SameData = "a service gets other data only if the user asks for that, and never half restored data";
    public const string KeptSnapshot = "the last good snapshot is never pruned";
    public const string SafeAdvice = "following Skep's advice never loses data";
    public const string RunsAgain = "following Skep's advice gets the services running again";

    public const string CurrentWrites = "an acknowledged write is in the current copy, unless an approved plan said otherwise";
    public const string KeptByPolicy = "no snapshot that the user keeps disappears";
    public const string SchemaMatches = "exit 0 means that the data is initialised, and has the release's schema";
    public const string NoOldBackup = "a copy that went back in time is reported, and not backed up";
    public const string NoFlag = "every safe sequence of data commands succeeds without a flag";
    public const string OwnFolders = "Skep reads and replaces only the host folders that are a project's own, and an admin has listed";

    public const string OwnData = "a command stops, saves and replaces only the volumes that its project owns, or that it names";
    public const string OwnStatus = "the status of a project shows the backups of the volumes that it owns";
    public const string TrueSnapshot = "a restore that yields less or other data than it seems to says so, or is refused";

    public const string Repeatable = "a command on hosts that is repeated without faults finishes";
    public const string NoUnaskedLoss = "no machine or volume with data is destroyed unasked";
    public const string Quorum = "no step loses the quorum";
    public const string Matches = "exit 0 means that hosts, machines and add-ons match cluster.yaml";
    public const string NoFormerKey = "exit 0 of a rotation means that no former key or credential is accepted";
    public const string Connected = "an interrupted rotation cuts no host off";
    public const string Undisturbed = "a rotation keeps the users' roles, the nodes' availability, and tasks whose engine does not restart";

    public const string Private = "no team reads another's marker, or gets its objects or a host";
    public const string Untouched = "a team's specs, records, volumes, snapshots and tasks change only by its own requests";
    public const string OwnNames = "a team's names and routes lead to its own services";
    public const string Restartable = "no team keeps another's service from starting";
    public const string AdminsFeed = "no limited user's content reaches a service with host access";
    public const string Finishes = "a team's harmless commands succeed, and nothing is refused after the plan";
}

/// <summary>Ends a sequence at its first violation.</summary>
internal delegate void Violated(string invariant, string message);
