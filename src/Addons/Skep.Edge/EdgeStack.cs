using Skep.Docker;
using Skep.Edge.Certificates;
using Skep.Routes;
using Skep.Stacks;

namespace Skep.Edge;

/// <summary>How the edge is set up.</summary>
/// <param name="Image">The program of both services.</param>
/// <param name="Authority">Gives the names their certificates.</param>
/// <param name="Roots">The certificates of authorities that the control trusts, as PEM; null for those of the image.</param>
/// <param name="Socket">Where a manager's Docker API is on its host.</param>
/// <param name="HasAccessLog">Whether the edges write a line for each request.</param>
public sealed record EdgeOptions(ServiceImage Image, Authority Authority, string? Roots, string Socket, bool HasAccessLog)
{
    /// <summary>The nodes that have an edge, in docker's words; none for all.</summary>
    public IReadOnlyList<string> Constraints { get; init; } = [];
}

/// <summary>The stack skep-edge: an edge on every node, and its control on one of the managers.</summary>
/// <param name="cluster">Where <paramref name="api"/> leads into a namespace: the whole cluster. The control of its edges stands there, since nothing that a team can change may have a manager's socket.</param>
public sealed class EdgeStack(DockerApi api, DockerApi? cluster = null)
{
    public const string Name = EdgeNames.Stack;

    private const string Edge = "edge";
    private const string Control = "control";
    private const string KeyName = $"{Name}_key";
    private const string RootsPath = "/etc/authorities.pem";
    private const int HttpPort = 8080;
    private const int HttpsPort = 8443;
    private const long ControlMemory = 512 << 20;

    /// <summary>Enough for <see cref="EdgeServer.MostConnections"/>, of which an idle one takes some 50 KB.</summary>
    private const long EdgeMemory = 1L << 30;

    /// <summary>A namespace may demand a limit.</summary>
    private const long TeamEdgeCpus = 1_000_000_000;

    private readonly StackObjects _objects = new(api, Name);

    /// <summary>Where services that run in containers of this stack find the key.</summary>
    public const string KeyPath = "/run/secrets/key";

    public async Task UpAsync(EdgeOptions options, Action<string> say, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        var (space, outside) = await ControlHomeAsync(cancellation);
        if (space.Length > 0 && !(await api.ReadAsync<Types.ClusterNamespace>($"/skep/namespaces/{space}", cancellation)).Spec.OwnNodes)
            throw new CommandException(
                $"namespace {space} shares the common nodes, and its own reverse proxy needs ports 80 and 443. Give it "
                + $"a node: skep namespace move NODE {space}");
        await DrainedNodes.NeedAsync(cluster ?? api, Constraint.OnManager, "the edge controller", say, cancellation);
        var services = await _objects.NeedNetworkAsync("services", new() { Attachable = true }, cancellation);
        var inner = await _objects.NeedNetworkAsync("control", new(), cancellation);
        var key = StackObjects.Secret(await NeedKeyAsync(cancellation), KeyName, KeyPath);
        var control = Program(options.Image.Name, StackObjects.Secret(key.SecretID, Wire.FullName.Of(KeyName, space), KeyPath), ["edge", "control", "--authority", options.Authority.Directory == Authority.Inside ? KeptCertificate.Internal : options.Authority.Directory.AbsoluteUri, .. options.Authority.Email is { } email ? (string[])["--email", email] : []]);
        control.Mounts = [new() { Type = "bind", Source = options.Socket, Target = "/var/run/docker.sock" }];
        control.Configs = options.Roots is null ? [] : [await outside.NeedConfigAsync(RootsPath, options.Roots, cancellation)];
        control.Env = [.. options.Roots is null ? [] : (string[])[$"SSL_CERT_FILE={RootsPath}"], .. space.Length > 0 ? (string[])[$"SKEP_NAMESPACE={space}"] : []];
        await outside.PutServiceAsync(Control, new()
        {
            TaskTemplate = new()
            {
                ContainerSpec = control,
                Resources = new() { Limits = new() { MemoryBytes = ControlMemory } },
                Placement = new() { Constraints = [Constraint.OnManager], Platforms = options.Image.Platforms },
                Networks = [new() { Target = inner, Aliases = space.Length > 0 ? [EdgeNames.Control] : null }],
            },
            Mode = new() { Replicated = new() { Replicas = 1 } },
            EndpointSpec = new() { Mode = "dnsrr" },
        }, cancellation, options.Image.Credentials);
        await _objects.PutServiceAsync(Edge, new()
        {
            TaskTemplate = new()
            {
                ContainerSpec = Program(options.Image.Name, key, ["edge", "serve", "--control", $"http://tasks.{_objects.FullName(Control)}:{EdgeControl.Port}", .. options.HasAccessLog ? (string[])["--access-log"] : []]),
                Resources = new() { Limits = new() { MemoryBytes = EdgeMemory, NanoCPUs = space.Length > 0 ? TeamEdgeCpus : 0 } },
                Placement = new() { Constraints = [.. options.Constraints], Platforms = options.Image.Platforms },
                Networks = [new() { Target = services }, new() { Target = inner }],
            },
            Mode = new() { Global = new() },
            EndpointSpec = new()
            {
                Mode = "dnsrr",
                // On the host itself, applications see who really asks.
                Ports = [new() { TargetPort = HttpPort, PublishedPort = 80, PublishMode = "host" }, new() { TargetPort = HttpsPort, PublishedPort = 443, PublishMode = "host" }],
            },
        }, cancellation, space.Length > 0 ? null : options.Image.Credentials);
    }

    /// <summary>Removes both services. The certificates stay, since authorities give only so many.</summary>
    public async Task DownAsync(CancellationToken cancellation)
    {
        var (_, outside) = await ControlHomeAsync(cancellation);
        await _objects.RemoveServiceAsync(Edge, cancellation);
        await (outside == _objects ? outside.RemoveServiceAsync(Control, cancellation) : outside.RemoveAllAsync(cancellation));
    }

    /// <summary>The namespace that these edges serve, and the stack that has their control.</summary>
    /// <exception cref="CommandException">The user lives in that namespace, and cannot reach beyond it.</exception>
    public async Task<(string Space, StackObjects Stack)> ControlHomeAsync(CancellationToken cancellation)
    {
        if (await api.NamespaceAsync(cancellation) is not { Length: > 0 } space)
            return ("", _objects);
        return cluster is not null && (await cluster.NamespaceAsync(cancellation)).Length == 0 ? (space, new(cluster, EdgeNames.ControlStackOf(space)))
            : throw new CommandException(
                $"only an admin can start or stop a namespace's reverse proxy: SKEP_NAMESPACE={space} skep edge up");
    }

    private static Types.ContainerSpec Program(string image, Types.SecretReference key, params string[] arguments) =>
        new() { Image = image, Args = [.. arguments], ReadOnly = true, CapabilityDrop = ["ALL"], Secrets = [key] };

    private async Task<string> NeedKeyAsync(CancellationToken cancellation) =>
        (await api.ListAsync<Types.Secret>("/secrets", cancellation)).FirstOrDefault(secret => secret.Spec.Name == KeyName)?.ID
        ?? await api.CreateAsync("/secrets/create", new Types.SecretSpec { Name = KeyName, Labels = new() { [DockerLabels.Stack] = Name }, Data = SealedCertificate.NewKey() }, cancellation);
}
