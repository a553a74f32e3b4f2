using Skep.Stacks;

namespace Skep.Volumes;

/// <summary>This program as a container image, which runs beside the volumes.</summary>
/// <param name="Credentials">With which nodes pull it; null if they need none.</param>
public sealed record VolumeProgram(string Image, RegistryCredentials? Credentials)
{
    /// <summary>The stack of all services that run it. Helpers live as long as the command that made them.</summary>
    internal const string Stack = VolumeLabels.Stack;

    /// <summary>Where its containers have the volumes.</summary>
    public const string Folder = "/volumes";

    /// <summary>Where the helper that checks host folders has the host's file system.</summary>
    internal const string Host = "/host";

    /// <summary>Where they have temporary copies of them.</summary>
    public const string Copies = "/copies";

    /// <summary>Where they have the copies that backups read. See <see cref="VolumeLabels.StagingPrefix"/>.</summary>
    internal const string Staging = "/staging";

    /// <summary>Where they have <see cref="VolumeLabels.KeptVolume"/>.</summary>
    internal const string Kept = "/kept";

    /// <summary>Where they have <see cref="VolumeLabels.GenerationsVolume"/>.</summary>
    internal const string Stamps = "/generations";

    /// <summary>The volume of each node with restic's cache, and where they have it.</summary>
    internal const string CacheVolume = $"{Stack}_cache";
    internal const string Cache = "/cache";

    /// <summary>Where they may write, in memory.</summary>
    public const string Home = "/tmp";

    public const string UsualSocket = "/var/run/docker.sock";

    internal const string CertificatesPath = "/etc/trusted-ca.pem";

    /// <summary>What it may do beside reading and writing as the user root does.</summary>
    private static readonly string[] s_rights = ["CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "MKNOD", "SETFCAP"];

    /// <summary>Where nodes have their Docker API.</summary>
    public string Socket { get; init; } = UsualSocket;

    /// <summary>Whether this process is on the helpers' network itself.</summary>
    public bool IsInside { get; init; }

    /// <summary>CA certificates as PEM, which restic trusts beside the image's; null for none.</summary>
    public string? TrustedCertificates { get; init; }

    internal Types.Mount SocketMount => new() { Type = "bind", Source = Socket, Target = UsualSocket };

    /// <summary>A service that runs it once.</summary>
    internal Types.ServiceSpec Once(IEnumerable<string> arguments, List<Types.Mount> mounts, Types.ServiceMode mode, List<string>? constraints = null) => new()
    {
        Labels = new() { [DockerLabels.Everywhere] = "true" },
        TaskTemplate = new()
        {
            ContainerSpec = new() { Image = Image, Hostname = Stack, Args = [.. arguments], ReadOnly = true, CapabilityDrop = ["ALL"], CapabilityAdd = [.. s_rights], Mounts = mounts },
            RestartPolicy = new() { Condition = "none" },
            Placement = new() { Constraints = constraints },
            // Logs of other drivers could not be read.
            LogDriver = new() { Name = "json-file" },
        },
        Mode = mode,
        EndpointSpec = new() { Mode = "dnsrr" },
    };

    /// <summary>A service that keeps one task of it running, in the helpers' network.</summary>
    internal Types.ServiceSpec Lasting(
        AddonStack stack, IEnumerable<string> arguments, Types.Mount mount, string constraint, long memory)
    {
        var spec = Once(arguments, [mount], new() { Replicated = new() { Replicas = 1 } }, [constraint]);
        var (task, network) = (spec.TaskTemplate,
            stack.AddNetwork(new() { Name = stack.FullName(Helpers.HelperServices.Network), Attachable = true }));
        (task.RestartPolicy, task.ContainerSpec!.CapabilityAdd, task.Networks, task.Resources) = (null, null, [new() { Target = network }], new() { Limits = new() { MemoryBytes = memory } });
        task.LogDriver!.Options = new() { ["max-size"] = "5m" };
        return spec;
    }

    /// <summary>Gives restic the trusted certificates, if there are any.</summary>
    internal async Task AddCertificatesAsync(DockerApi api, Types.ContainerSpec container, CancellationToken cancellation)
    {
        if (TrustedCertificates is null)
            return;
        (container.Configs ??= []).Add(await Objects(api).NeedConfigAsync(CertificatesPath, TrustedCertificates, cancellation));
        (container.Env ??= []).Add($"SSL_CERT_FILE={CertificatesPath}");
    }

    internal static StackObjects Objects(DockerApi api) => new(api, Stack);
}
