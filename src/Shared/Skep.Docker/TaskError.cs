using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.Docker;

/// <summary>Why a task has failed or waits. Engines and managers give that only as text.</summary>
public enum TaskError
{
    /// <summary>There is no error, or one that Skep does not know.</summary>
    Other,

    NoSuitableNode,

    /// <summary>A network has no address left. The detail is its name.</summary>
    NoFreeAddress,

    /// <summary>The address pool has no subnet left for one of the task's networks.</summary>
    NoFreeSubnet,

    /// <summary>The node no longer meets the constraints.</summary>
    Evicted,

    /// <summary>The detail is the path.</summary>
    MissingBindSource,

    /// <summary>The node does not have the image, and could not pull it.</summary>
    MissingImage,

    /// <summary>The command was sh, and the image has none.</summary>
    MissingShell,

    /// <summary>The container has run, and has ended. The detail is its exit code.</summary>
    NonZeroExit,

    /// <summary>The detail is the port.</summary>
    PortInUse,

    MountNotShared,

    /// <summary>The detail is the command, as in the next one.</summary>
    MissingCommand,

    CommandNotExecutable,

    WrongArchitecture,

    /// <summary>The detail is the user or group.</summary>
    UnknownUser,

    DiskFull,

    /// <summary>Stock managers have assigned the task without an address, and the engine has refused it.</summary>
    MissingAttachment,

    /// <summary>Something else has removed the container, such as a prune or the engine's restart.</summary>
    NoSuchContainer,

    /// <summary>The host lacks a program of the container runtime. The detail is its name.</summary>
    MissingRuntime,

    /// <summary>Files of an image's layer are gone from the engine's data.</summary>
    DamagedImage,

    /// <summary>The task has a grant of host access, and no runtime wrapper has applied it.</summary>
    MissingWrapper,

    /// <summary>The wrapper could not apply the grant. The detail says why.</summary>
    GrantFailed,
}

/// <summary>All that a task's error says, as types.</summary>
/// <param name="Detail">See <see cref="TaskError"/>; empty if the kind has none.</param>
public sealed record TaskErrorInfo(TaskError Kind, string Detail)
{
    public int? Number => int.TryParse(Detail, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Whether the container was stopped because its health check failed.</summary>
    public bool IsUnhealthy { get; init; }

    /// <summary>Whether the container never ran.</summary>
    public bool IsStartFailure { get; init; }

    /// <summary>Whether a task waits because other tasks have its host port.</summary>
    public bool WaitsForHostPort { get; init; }

    /// <summary>Whether a task waits because other tasks have reserved what it needs.</summary>
    public bool WaitsForResources { get; init; }

    /// <summary>Whether a task waits because its service has as many tasks on a node as it allows.</summary>
    public bool WaitsForReplicaLimit { get; init; }

    /// <summary>Whether a pending task could start if another one stopped.</summary>
    public bool WaitsForRoom => WaitsForResources || WaitsForHostPort || WaitsForReplicaLimit;

    /// <summary>Engines have many messages for a network that is missing, or is being removed.</summary>
    public bool ConcernsNetwork { get; init; }

    /// <summary>The ID of the secret or config that the error names; null for none.</summary>
    public string? FileId { get; init; }
}

/// <summary>The only code that reads the text of a task's error, apart from <see cref="VolumeWait"/>.</summary>
public static partial class TaskErrors
{
    /// <summary>The first match counts.</summary>
    private static readonly (TaskError Kind, Regex Pattern)[] s_patterns =
    [
        (TaskError.NoSuitableNode, NoSuitableNode()),
        (TaskError.NoFreeAddress, NoFreeAddress()),
        (TaskError.NoFreeSubnet, NoFreeSubnet()),
        (TaskError.Evicted, Evicted()),
        (TaskError.MissingWrapper, MissingWrapper()),
        (TaskError.GrantFailed, GrantFailed()),
        (TaskError.MissingBindSource, MissingBindSource()),
        (TaskError.MissingShell, MissingShell()),
        (TaskError.NonZeroExit, NonZeroExit()),
        (TaskError.PortInUse, PortInUse()),
        (TaskError.MountNotShared, MountNotShared()),
        (TaskError.MissingRuntime, MissingRuntime()),
        (TaskError.CommandNotExecutable, CommandNotExecutable()),
        (TaskError.MissingCommand, MissingCommand()),
        (TaskError.WrongArchitecture, WrongArchitecture()),
        (TaskError.UnknownUser, UnknownUser()),
        (TaskError.DiskFull, DiskFull()),
        (TaskError.MissingImage, MissingImage()),
        (TaskError.MissingAttachment, MissingAttachment()),
        (TaskError.NoSuchContainer, NoSuchContainer()),
        (TaskError.DamagedImage, DamagedImage()),
    ];

    public static TaskError Error(this Types.Task task) => Classify(task.Status.Err);

    public static TaskError Classify(string message) => PatternOf(message).Kind;

    public static bool LacksImage(this Types.Task task) => LacksImage(task.Status.Err);

    /// <summary>Whether the node could not get the image. The kind may name a cause, such as a full disk.</summary>
    public static bool LacksImage(string message) => MissingImage().IsMatch(message);

    public static TaskErrorInfo Parse(string message)
    {
        var (kind, pattern) = PatternOf(message);
        return new(kind, pattern?.Match(message).Groups["detail"].Value ?? "")
        {
            IsUnhealthy = message.Contains("unhealthy container", StringComparison.Ordinal),
            IsStartFailure = message.StartsWith("starting container failed", StringComparison.Ordinal),
            WaitsForHostPort = message.Contains("host-mode port", StringComparison.Ordinal),
            WaitsForResources = message.Contains("insufficient resources", StringComparison.Ordinal),
            WaitsForReplicaLimit = message.Contains("max replicas per node", StringComparison.Ordinal),
            ConcernsNetwork = message.Contains("network", StringComparison.Ordinal),
            FileId = FileId().Match(message) is { Success: true } file ? file.Groups["id"].Value : null,
        };
    }

    private static (TaskError Kind, Regex? Pattern) PatternOf(string message) =>
        Array.Find(s_patterns, entry => entry.Pattern.IsMatch(message));

    [GeneratedRegex("^no suitable node")]
    private static partial Regex NoSuitableNode();

    [GeneratedRegex(@"^network (?<detail>\S+): no free address")]
    private static partial Regex NoFreeAddress();

    [GeneratedRegex("address pools have been fully subnetted")]
    private static partial Regex NoFreeSubnet();

    [GeneratedRegex("no longer meets constraints")]
    private static partial Regex Evicted();

    [GeneratedRegex(@"bind source path does not exist: (?<detail>\S*)", RegexOptions.IgnoreCase)]
    private static partial Regex MissingBindSource();

    [GeneratedRegex(@"sysctl \W*skep[./]host\W* is not|/skep-wrapper/\S+: (?:no such file|permission denied)")]
    private static partial Regex MissingWrapper();

    [GeneratedRegex(@"cannot grant host access: (?<detail>.*?)(?:: unknown)?$")]
    private static partial Regex GrantFailed();

    [GeneratedRegex("\"(?<detail>sh)\": executable file not found")]
    private static partial Regex MissingShell();

    [GeneratedRegex(@"non-zero exit(?: \((?<detail>\d{1,3})\))?")]
    private static partial Regex NonZeroExit();

    [GeneratedRegex(@"Bind for \S*:(?<detail>\d+) failed|listen (?:tcp|udp|sctp)\d? \S*:(?<detail>\d+): bind: address already in use"
        + @"|failed to bind host port (?:for )?[\d.]+:(?<detail>\d+)\S*: address already in use")]
    private static partial Regex PortInUse();

    /// <summary>Since 29.7, engines report the pull's own error. The second line is containerd's store, the rest the classic one.</summary>
    [GeneratedRegex("No such image|pull access denied|no matching manifest|error from registry"
        + "|failed to resolve reference|failed to copy: |failed commit on ref|failed to extract layer|no match for platform"
        + @"|^(Get|Head) ""?https?://\S+/v2/|^(denied|unauthorized|toomanyrequests|name unknown|unknown blob)\b|manifest (unknown|for)"
        + "|^received unexpected HTTP status|^error pulling image|^failed to register layer|layer verification failed",
        RegexOptions.IgnoreCase)]
    private static partial Regex MissingImage();

    [GeneratedRegex("is not a shared or slave mount")]
    private static partial Regex MountNotShared();

    [GeneratedRegex("exec: \"(?<detail>[^\"]+)\": permission denied")]
    private static partial Regex CommandNotExecutable();

    [GeneratedRegex("exec: \"(?<detail>[^\"]+)\": (?:stat [^:]*: no such file|executable file not found|no such file)")]
    private static partial Regex MissingCommand();

    [GeneratedRegex("exec format error|no matching manifest|no match for platform")]
    private static partial Regex WrongArchitecture();

    [GeneratedRegex(@"unable to find (?:user|group) (?<detail>[^\s:]+)")]
    private static partial Regex UnknownUser();

    [GeneratedRegex("no space left on device")]
    private static partial Regex DiskFull();

    [GeneratedRegex("missing network attachments")]
    private static partial Regex MissingAttachment();

    [GeneratedRegex("unable to retrieve OCI runtime error .*: exec: \"(?<detail>[^\"]+)\"|binary not installed \"(?<detail>[^\"]+)\"")]
    private static partial Regex MissingRuntime();

    [GeneratedRegex(@"(?:/overlay2/|overlayfs/snapshots/)\S*: no such file or directory|layer does not exist")]
    private static partial Regex DamagedImage();

    [GeneratedRegex("^No such container")]
    private static partial Regex NoSuchContainer();

    [GeneratedRegex(@"\b(?:secret|config) (?<id>[a-z0-9]{25})\b")]
    private static partial Regex FileId();
}
