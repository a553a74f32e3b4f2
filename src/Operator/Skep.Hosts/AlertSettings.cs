namespace Skep.Hosts;

/// <summary>Keeps the setting "receivers" from a skepd of 0.4.0, which would refuse to start with it.</summary>
internal static class AlertSettings
{
    public const string Receivers = "receivers";

    private const string Since = "0.5.0";

    /// <summary>The settings of the file. A host that awaits its upgrade gets the receivers after it.</summary>
    public static IReadOnlyDictionary<string, string>? For(ClusterSpec spec, HostFacts facts) =>
        IsOlder(facts.SkepVersion) && spec.SkepVersion is { } wanted && !IsOlder(wanted)
            ? spec.Settings?.Where(setting => setting.Key != Receivers).ToDictionary()
            : spec.Settings;

    /// <exception cref="CommandException">A skepd of this version does not know the receivers.</exception>
    public static void RequireSupport(IReadOnlyDictionary<string, string>? settings, string? version)
    {
        if (IsOlder(version) && settings?.ContainsKey(Receivers) == true)
        {
            throw new CommandException($"skepd {version} does not support the setting {Receivers}, which needs {Since} or newer. "
                + "Remove it from cluster.yaml, or run: skep upgrade");
        }
    }

    public static bool IsOlder(string? version) => version is not null && Versions.IsOlder(version, than: Since);
}
