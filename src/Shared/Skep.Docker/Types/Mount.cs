namespace Skep.Docker.Types;

[OmitEmpty]
public sealed class Mount
{
    public string Type { get; set; } = "";
    public string Source { get; set; } = "";
    public string Target { get; set; } = "";
    public bool ReadOnly { get; set; }
    public string Consistency { get; set; } = "";
    public BindOptions? BindOptions { get; set; }
    public VolumeOptions? VolumeOptions { get; set; }
    public TmpfsOptions? TmpfsOptions { get; set; }
}

[OmitEmpty]
public sealed class BindOptions
{
    public string Propagation { get; set; } = "";
    public bool NonRecursive { get; set; }
    public bool CreateMountpoint { get; set; }
    public bool ReadOnlyNonRecursive { get; set; }
    public bool ReadOnlyForceRecursive { get; set; }
}

[OmitEmpty]
public sealed class VolumeOptions
{
    public bool NoCopy { get; set; }
    public Dictionary<string, string>? Labels { get; set; }
    public string Subpath { get; set; } = "";
    public Driver? DriverConfig { get; set; }
}

[OmitEmpty]
public sealed class TmpfsOptions
{
    public long SizeBytes { get; set; }
    public uint Mode { get; set; }
    public List<List<string>>? Options { get; set; }
}
