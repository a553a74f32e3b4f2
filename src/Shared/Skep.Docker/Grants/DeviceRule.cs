using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.Docker.Grants;

/// <summary>A rule of the device cgroup, such as "c 189:* rwm".</summary>
/// <param name="Type">c for character devices, b for block devices, or a for all.</param>
public sealed partial record DeviceRule(string Type, long Major, long Minor, string Permissions)
{
    /// <summary>Stands for any major or minor number.</summary>
    public const long Any = -1;

    /// <returns>Null if it is malformed.</returns>
    public static DeviceRule? Parse(string text)
    {
        static long Number(Group group) => group.Value == "*" ? Any : long.Parse(group.Value, CultureInfo.InvariantCulture);
        return Pattern().Match(text) is { Success: true, Groups: var parts }
            ? new(parts[1].Value, Number(parts[2]), Number(parts[3]), parts[4].Value)
            : null;
    }

    [GeneratedRegex(@"^([abc]) (\*|[0-9]{1,9}):(\*|[0-9]{1,9}) ([rwm]{1,3})\z")]
    private static partial Regex Pattern();
}
