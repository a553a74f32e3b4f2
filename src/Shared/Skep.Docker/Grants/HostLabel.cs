using System.Text.RegularExpressions;

namespace Skep.Docker.Grants;

/// <summary>
/// A node label with which skep apply reports the runtime wrapper, a device or a GPU. Engines report none of these.
/// A service with a <see cref="HostGrant"/> has a constraint for each label that it needs.
/// </summary>
public sealed partial record HostLabel(string Name, string Value)
{
    /// <summary>The key of a host or machine group in cluster.yaml.</summary>
    public const string FileKey = "host-access";

    private const string Prefix = $"skep.{FileKey}";
    private const string DevicePrefix = $"{Prefix}.dev.";
    private const string GpuPrefix = $"{Prefix}.gpu.";

    public static HostLabel Wrapper { get; } = new(Prefix, "true");

    public string Constraint => $"node.labels.{Name}=={Value}";

    public bool IsDevice => Name.StartsWith(DevicePrefix, StringComparison.Ordinal);

    public bool IsGpu => Name.StartsWith(GpuPrefix, StringComparison.Ordinal);

    /// <summary>What a node with this label has.</summary>
    public string Subject => IsDevice ? $"the device {Value}"
        : IsGpu ? (Value == "0" ? "an NVIDIA GPU" : $"the NVIDIA GPU {Value}")
        : "host access";

    public static bool IsOne(string name) => name == Prefix || name.StartsWith($"{Prefix}.", StringComparison.Ordinal);

    /// <returns>Null for a path outside /dev, and for the many devices that every host has.</returns>
    public static HostLabel? OfDevice(string path) => path.StartsWith("/dev/", StringComparison.Ordinal) && !Common().IsMatch(path)
        ? Create(DevicePrefix, path["/dev/".Length..].Replace('/', '.'), path)
        : null;

    /// <param name="id">An index or a UUID.</param>
    public static HostLabel OfGpu(string id) => Create(GpuPrefix, id, id);

    public static IEnumerable<HostLabel> NeededBy(HostGrant grant)
    {
        var devices = (grant.Devices ?? []).Select(device => OfDevice(device.Source)).OfType<HostLabel>();
        // 1:0 is a partition of the GPU 1.
        var gpus = (grant.Gpus?.Ids.Split(',') ?? []).Select(id => OfGpu(id is "" or GpuRequest.All ? "0" : id.Split(':')[0]));
        return devices.Concat(gpus).Prepend(Wrapper).Distinct();
    }

    public static IEnumerable<HostLabel> NeededBy(Types.ServiceSpec? spec) =>
        HostGrant.Of(spec?.TaskTemplate.ContainerSpec) is { } grant ? NeededBy(grant) : [];

    public bool IsIn(IReadOnlyDictionary<string, string>? labels) => labels?.GetValueOrDefault(Name) == Value;

    /// <summary>Constraints allow few characters. If two devices get one label, the wrapper still checks the real path.</summary>
    private static HostLabel Create(string prefix, string name, string value) =>
        new(prefix + Unsafe().Replace(name, "_").Replace(':', '_').Replace('/', '_'), Unsafe().Replace(value, "_"));

    [GeneratedRegex("[^A-Za-z0-9_.:/-]")]
    private static partial Regex Unsafe();

    [GeneratedRegex(@"^/dev/(null|zero|full|u?random|console|ptmx|std(in|out|err)|tty[0-9]*|vcs[au]?[0-9]*"
        + @"|pts|fd|shm|mqueue|char|block|cpu|disk/by-diskseq)(/|\z)")]
    private static partial Regex Common();
}
