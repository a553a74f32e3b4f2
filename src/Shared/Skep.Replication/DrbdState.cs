using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.Replication;

/// <summary>What the kernel says of one resource.</summary>
public sealed partial record DrbdState(bool IsPrimary, DiskState Disk)
{
    /// <summary>Null without a connection.</summary>
    public DiskState? PeerDisk { get; init; }

    public bool IsPeerPrimary { get; init; }

    /// <summary>Whether it does not even try to connect.</summary>
    public bool IsStandAlone { get; init; }

    /// <summary>Of a resynchronisation.</summary>
    public int Percent { get; init; }

    /// <param name="text">That of /proc/drbd.</param>
    /// <returns>Null if the device is not configured.</returns>
    public static DrbdState? Parse(string text, int minor)
    {
        if (Device().Matches(text).FirstOrDefault(match => match.Groups["minor"].Value == minor.ToString(CultureInfo.InvariantCulture))
            is not { } device)
            return null;
        string Of(string group) => device.Groups[group].Value;
        // A device that has never had a disk or a connection.
        if (Of("link") == "Unconfigured")
            return new(false, DiskState.Diskless) { IsStandAlone = true };
        // A disk keeps its state for a moment after DRBD has decided to overwrite it.
        var isSource = Of("link") is "StartingSyncS" or "WFBitMapS" or "SyncSource" or "PausedSyncS" or "Ahead";
        var isTarget = Of("link") is "StartingSyncT" or "WFBitMapT" or "WFSyncUUID" or "SyncTarget" or "PausedSyncT" or "Behind";
        var isConnected = isSource || isTarget || Of("link") is "Connected" or "VerifyS" or "VerifyT";
        return new(Of("role") == "Primary", isTarget ? DiskState.Inconsistent : DiskOf(Of("disk")))
        {
            PeerDisk = !isConnected ? null : isSource ? DiskState.Inconsistent : DiskOf(Of("peerDisk")),
            IsPeerPrimary = isConnected && Of("peerRole") == "Primary",
            IsStandAlone = Of("link") == "StandAlone",
            Percent = int.TryParse(Of("percent"), CultureInfo.InvariantCulture, out var percent) ? percent : 0,
        };
    }

    private static DiskState DiskOf(string text) => text switch
    {
        "UpToDate" => DiskState.UpToDate,
        "Consistent" or "Outdated" => DiskState.Consistent,
        "Diskless" or "Failed" => DiskState.Diskless,
        _ => DiskState.Inconsistent,
    };

    [GeneratedRegex(@"^ *(?<minor>\d+): cs:(?<link>\w+)( ro:(?<role>\w+)/(?<peerRole>\w+) ds:(?<disk>\w+)/(?<peerDisk>\w+)"
        + @".*\n.*\n(.*sync'ed: *(?<percent>\d+))?)?", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Device();
}
