namespace Skep.Lab.Experiments;

/// <summary>Limits the CPU of each manager with a cgroup, version 1 or 2.</summary>
/// <param name="experiment">The start of the cgroups' names.</param>
/// <param name="cpus">For each manager; null for no limit.</param>
internal sealed class CpuLimits(string experiment, double? cpus)
{
    /// <summary>The kernel's default, as with docker run --cpus.</summary>
    private const int PeriodMicroseconds = 100_000;

    private static readonly bool s_isVersion2 = File.Exists("/sys/fs/cgroup/cgroup.controllers");
    private static readonly string s_root = s_isVersion2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/cpu";

    /// <summary>The words before a manager's command.</summary>
    /// <exception cref="CommandException">The cgroup cannot be created.</exception>
    public string[] PrefixOf(int manager)
    {
        if (cpus is not { } limit)
            return [];
        var folder = FormattableString.Invariant($"{s_root}/{experiment}-{manager}");
        var quota = (long)(limit * PeriodMicroseconds);
        try
        {
            Directory.CreateDirectory(folder);
            if (s_isVersion2)
                File.WriteAllText($"{folder}/cpu.max", FormattableString.Invariant($"{quota} {PeriodMicroseconds}"));
            else
                File.WriteAllText($"{folder}/cpu.cfs_quota_us", FormattableString.Invariant($"{quota}"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"--manager-cpus needs the cgroup CPU controller, with write access: {e.Message}");
        }
        return ["sh", "-c", """echo $$ >"$0" && exec "$@" """, $"{folder}/cgroup.procs"];
    }

    /// <summary>Removes the cgroups of an experiment whose processes were killed.</summary>
    public static void Remove(string experiment)
    {
        foreach (var folder in Directory.Exists(s_root) ? Directory.GetDirectories(s_root, $"{experiment}-*") : [])
            ExperimentHost.Retry(() => Directory.Delete(folder));
    }
}
