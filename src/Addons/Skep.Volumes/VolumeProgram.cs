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

    /// <summary>A node may have to get the image first.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan PatienceForNode = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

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

    /// <summary>Starts a helper, and waits until its task runs.</summary>
    /// <exception cref="TaskStartException">It does not start.</exception>
    internal async Task StartAsync(DockerApi api, string name, Types.ServiceSpec spec, CancellationToken cancellation)
    {
        var objects = Objects(api);
        if (TrustedCertificates is not null)
        {
            var container = spec.TaskTemplate.ContainerSpec!;
            container.Configs = [.. container.Configs ?? [], await objects.NeedConfigAsync(CertificatesPath, TrustedCertificates, cancellation)];
            container.Env = [.. container.Env ?? [], $"SSL_CERT_FILE={CertificatesPath}"];
        }
        // Tells the new task from earlier ones.
        spec.TaskTemplate.ForceUpdate = (ulong)Random.Shared.Next();
        await objects.PutServiceAsync(name, spec, cancellation, Credentials);
        var id = (await api.Services.GetAsync(spec.Name, cancellation)).ID;
        for (var poller = new Poller(TimeProvider.System) { Interval = Pause }; ; await poller.NextAsync(cancellation))
        {
            var tasks = (await api.Tasks.ListAsync(cancellation, Filter.Service(id)))
                .Where(task => task.Spec.ForceUpdate == spec.TaskTemplate.ForceUpdate);
            var (first, waited) = (tasks.MinBy(task => task.CreatedAt), poller.Elapsed);
            if (first?.Status.State == TaskState.Running)
                return;
            if (first?.Status.State is not (TaskState.Failed or TaskState.Rejected or TaskState.Complete)
                && waited < (first?.Status.State == TaskState.Pending ? PatienceForNode : Patience))
                continue;
            var place = first is { NodeID.Length: > 0 }
                ? $" on {(await api.Nodes.GetAsync(first.NodeID, cancellation)).Description.Hostname}"
                : "";
            throw new TaskStartException($"{spec.Name} does not start{place}: "
                + (first?.Status.Err is { Length: > 0 } error ? error : $"its task is {first?.Status.State.Name() ?? "missing"}"), first);
        }
    }

    internal static StackObjects Objects(DockerApi api) => new(api, Stack);
}
