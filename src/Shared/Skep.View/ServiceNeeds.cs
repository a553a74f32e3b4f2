namespace Skep.View;

/// <summary>
/// What a service asks for, as far as it explains why its tasks wait or fail. It is looked up only for services with
/// problems.
/// </summary>
public sealed record ServiceNeeds
{
    public static readonly ServiceNeeds None = new();

    /// <summary>Cores that each task reserves.</summary>
    public double Cpus { get; init; }

    /// <summary>Bytes that each task reserves.</summary>
    public long Memory { get; init; }

    /// <summary>Bytes that each task may use; 0 for no limit.</summary>
    public long MemoryLimit { get; init; }

    /// <summary>The command that says whether a task is well; empty if the service has none of its own.</summary>
    public string HealthCheck { get; init; } = "";

    /// <summary>The names of the service labels that the last update has added.</summary>
    public IEnumerable<string> AddedLabels { get; init; } = [];

    /// <summary>The image before the last update; empty if there was none.</summary>
    public string PreviousImage { get; init; } = "";

    /// <summary>Whether its settings from before the last update are known, and not known to be the same or to have failed.</summary>
    public bool HasPrevious { get; init; }

    /// <summary>What its last update changed. Costs a comparison of two specs.</summary>
    public Func<IReadOnlyList<SettingChange>> LastChanges { get; init; } = () => [];

    /// <summary>Whether it is known to have no credentials for a registry. Stock managers do not say.</summary>
    public bool LacksRegistryLogin { get; init; }

    /// <summary>See <see cref="Docker.ContainerHash"/>. Empty with stock managers, which follow no repository.</summary>
    public string ContainerHash { get; init; } = "";

    /// <summary>Its environment and its command, which name the services that it calls. They may be secret.</summary>
    public IEnumerable<string> Settings { get; init; } = [];

    public IReadOnlyList<string> Constraints { get; init; } = [];

    public IReadOnlyList<StoredFile> Files { get; init; } = [];
}

/// <summary>A secret or config of a service.</summary>
/// <param name="Kind">secret or config.</param>
/// <param name="Options">What docker's --secret-add and --config-add take behind the name, if that is more than the name: ",target=…".</param>
/// <param name="State">Whether it still exists.</param>
public sealed record StoredFile(string Kind, string Id, string Name, string Options, FileState State)
{
    /// <summary>Where a container finds it, and whose it is, as far as that is not docker's default.</summary>
    public static string OptionsOf(string kind, string name, string target, string user, string group, uint mode)
    {
        var usual = kind == "config" ? $"/{name}" : name;
        return $"{(target == usual || target.Length == 0 ? "" : $",target={target}")}{(user is "0" or "" ? "" : $",uid={user}")}{(group is "0" or "" ? "" : $",gid={group}")}{(mode == DefaultMode ? "" : $",mode=0{Convert.ToString(mode, 8)}")}";
    }

    private const uint DefaultMode = 0x124; // 0444: everybody may read it
}

public enum FileState
{
    /// <summary>It exists, or nobody knows.</summary>
    Present,

    /// <summary>It was removed, and there is another one of that name.</summary>
    Replaced,

    Removed,
}
