using System.Security.Cryptography;
using Skep.Docker;
using Skep.Edge.Certificates;
using Skep.Planning;
using Skep.Routes;
using Skep.Stacks;

namespace Skep.Edge;

/// <summary>The stack skep-edge: an edge on every node, and their controller on one of the managers.</summary>
/// <param name="cluster">
/// The whole cluster, if <paramref name="api"/> is in a namespace. The controller of its edges is outside it, because
/// nothing that a team can change may have a manager's socket.
/// </param>
public sealed class EdgeStack(DockerApi api, DockerApi? cluster = null)
{
    public const string Name = EdgeNames.Stack;

    /// <summary>Where services that run in containers of this stack find the key.</summary>
    public const string KeyPath = "/run/secrets/key";

    /// <summary>Where an edge has its volume.</summary>
    public const string StatePath = "/var/lib/skep-edge";

    /// <summary>The variable in which an edge gets the ID of its node.</summary>
    public const string NodeVariable = "SKEP_NODE";

    private const long Second = 1_000_000_000;
    private const string Edge = "edge";
    private const string Control = "control";
    private const string KeyName = $"{Name}_key";
    private const string RootsPath = "/etc/authorities.pem";
    private const int HttpPort = 8080;
    private const int HttpsPort = 8443;
    private const long ControlMemory = 512 << 20;

    /// <summary>Enough for <see cref="Requests.ConnectionLimit.Ceiling"/>, of which an idle one takes some 50 KB.</summary>
    private const long EdgeMemory = 1L << 30;

    /// <summary>A namespace may demand a limit.</summary>
    private const long TeamEdgeCpus = 1_000_000_000;

    /// <summary>The options that it runs with, or last ran with; the defaults if it never ran.</summary>
    public async Task<EdgeOptions> OptionsAsync(CancellationToken cancellation)
    {
        var space = await NamespaceAsync(cancellation);
        var (edges, control) = StacksOf(space, _ => { });
        var controller = await control.LastSpecAsync(Control, cancellation);
        var roots = controller?.TaskTemplate.ContainerSpec?.Configs?.Find(config => config.File?.Name == RootsPath) is { } file
            ? await (space.Length == 0 ? api : cluster!).Configs.FindAsync(file.ConfigName, cancellation)
            : null;
        return EdgeOptions.Of(await edges.LastSpecAsync(Edge, cancellation), controller) with
        {
            Roots = roots?.Spec.Data is { } pem ? Encoding.UTF8.GetString(pem) : null,
        };
    }

    /// <returns>The plan of the edges, and for a namespace also that of their controller.</returns>
    public async Task<IReadOnlyList<DeployPlan>> UpAsync(
        ServiceImage image, EdgeOptions options, bool isDryRun, Action<string> report, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(image);
        ArgumentNullException.ThrowIfNull(options);
        var space = await NamespaceAsync(cancellation);
        await RequireNodesAsync(space, cancellation);
        var (edges, control) = StacksOf(space, report);
        var networks = new ServiceNetworks(api);
        var subnets = await networks.SharedSubnetsAsync(cancellation);
        edges.AddNetwork(new() { Name = EdgeNames.Network, Attachable = true, IPAM = subnets[0] });
        edges.AddNetwork(new() { Name = EdgeNames.Control, IPAM = subnets[1] });
        if (options.Authority.Account is { } account)
        {
            var secret = control.FullName($"key-eab-{Convert.ToHexStringLower(SHA256.HashData(account.MacKey))[..12]}");
            control.AddKey(secret, Encoding.ASCII.GetBytes(account.KeyText));
            options = options with { StoredAccount = (account.KeyId, secret) };
        }
        edges.AddKey(KeyName, SealedCertificate.NewKey());
        control.AddService(Control,
            ControlSpec(image, options, space, options.Roots is null ? null : control.AddConfig(RootsPath, options.Roots)));
        edges.AddService(Edge, EdgeSpec(image, options, space, await networks.IsolatedAsync(image.Name, cancellation)));

        // A team could read the registry's credentials. Its nodes get the image over ssh.
        var deploying = edges.DeployAsync(space.Length > 0 ? null : image.Credentials, isDryRun, cancellation);
        var plans = control == edges ? [await deploying] : await Task.WhenAll(deploying, DeployControlAsync());
        // Only now, because the controller of 0.2.0 finds its certificates by the label, and a failure would bring it back.
        if (!isDryRun)
            await edges.ProtectAsync(name => !name.StartsWith(
                edges.FullName(Path.GetFileName(RootsPath)), StringComparison.Ordinal), cancellation);
        return plans;

        // The controller needs the edges' network and key, and the edges are not healthy before it runs.
        async Task<DeployPlan> DeployControlAsync()
        {
            var poller = new Poller(TimeProvider.System);
            while (!deploying.IsCompleted
                && (isDryRun || await api.Services.FindAsync(EdgeNames.Edge, cancellation) is null))
                await poller.NextAsync(cancellation);
            if (deploying.IsCompleted)
                await deploying;
            return await control.DeployAsync(image.Credentials, isDryRun, cancellation);
        }
    }

    /// <summary>Removes both services. The certificates stay, since authorities give only so many.</summary>
    public async Task DownAsync(CancellationToken cancellation)
    {
        var (space, objects) = (await NamespaceAsync(cancellation), new StackObjects(api, Name));
        await objects.RemoveServiceAsync(Edge, cancellation);
        await (space.Length == 0
            ? objects.RemoveServiceAsync(Control, cancellation)
            : new StackObjects(cluster!, EdgeNames.ControlStackOf(space)).RemoveAllAsync(cancellation));
    }

    /// <param name="space">Empty for the common nodes.</param>
    /// <exception cref="CommandException">That namespace cannot have a reverse proxy.</exception>
    private async Task RequireNodesAsync(string space, CancellationToken cancellation)
    {
        if (space.Length > 0 && !(await api.Namespaces.GetAsync(space, cancellation)).Spec.OwnNodes)
            throw new CommandException(
                $"namespace {space} shares the common nodes, and its own reverse proxy needs ports 80 and 443. "
                + $"Give the namespace a node: skep namespace move NODE {space}");
    }

    /// <summary>The namespace that these edges serve; empty for the common nodes.</summary>
    /// <exception cref="CommandException">The user lives in that namespace, and cannot reach beyond it.</exception>
    public async Task<string> NamespaceAsync(CancellationToken cancellation)
    {
        var space = await api.NamespaceAsync(cancellation);
        return space.Length == 0 || (cluster is not null && (await cluster.NamespaceAsync(cancellation)).Length == 0)
            ? space
            : throw NoAdmin(space);
    }

    /// <summary>Refuses, without changing anything, if this user cannot start the reverse proxy.</summary>
    public async Task RequireAdminAsync(CancellationToken cancellation)
    {
        await RequireNodesAsync(await api.NamespaceAsync(cancellation), cancellation);
        var space = await NamespaceAsync(cancellation);
        if ((await api.PermitAsync(cancellation)).Role != Docker.Access.Role.Admin)
            throw NoAdmin(space);
    }

    private static CommandException NoAdmin(string space) =>
        new($"only an admin can start the reverse proxy: {(space.Length > 0 ? $"SKEP_NAMESPACE={space} " : "")}skep edge up");

    private static Types.ServiceSpec ControlSpec(
        ServiceImage image, EdgeOptions options, string space, Types.ConfigReference? roots)
    {
        var container = Program(image, Wire.FullName.Of(KeyName, space), ["edge", "control", .. options.ControlArguments()]);
        if (options.StoredAccount is { } account)
            container.Secrets!.Add(StackObjects.Secret("", account.Secret, EdgeOptions.AccountKeyPath));
        container.Mounts = [new() { Type = "bind", Source = options.Socket, Target = EdgeOptions.DefaultSocket }];
        container.Configs = roots is null ? [] : [roots];
        container.Env = roots is null ? [] : [$"SSL_CERT_FILE={RootsPath}"];
        if (space.Length > 0)
            container.Env.Add($"SKEP_NAMESPACE={space}");
        return new()
        {
            TaskTemplate = new()
            {
                ContainerSpec = container,
                Resources = new() { Limits = new() { MemoryBytes = ControlMemory } },
                Placement = new() { Constraints = [Constraint.OnManager], Platforms = image.Platforms },
                Networks = [new() { Target = Wire.FullName.Of(EdgeNames.Control, space), Aliases = space.Length > 0 ? [EdgeNames.Control] : null }],
            },
            Mode = new() { Replicated = new() { Replicas = 1 } },
            EndpointSpec = new() { Mode = "dnsrr" },
        };
    }

    /// <param name="isolated">The networks of isolated projects.</param>
    private static Types.ServiceSpec EdgeSpec(ServiceImage image, EdgeOptions options, string space, List<string> isolated)
    {
        var container = Program(image, KeyName, ["edge", "serve", "--control", $"http://tasks.{EdgeNames.Control}:{EdgeControl.Port}"]);
        container.Env = [$"{NodeVariable}={{{{.Node.ID}}}}"];
        container.Mounts = [new() { Type = "volume", Source = $"{Name}_state", Target = StatePath }];
        // A restart is an outage of the node, so one slow answer must not cause it.
        container.Healthcheck = new()
        {
            Test = ["CMD", "/usr/bin/skep", "edge", "check"],
            Interval = 5 * Second,
            Timeout = 10 * Second,
            StartPeriod = 120 * Second,
            Retries = 6,
        };
        return new()
        {
            TaskTemplate = new()
            {
                ContainerSpec = container,
                Resources = new() { Limits = new() { MemoryBytes = EdgeMemory, NanoCPUs = space.Length > 0 ? TeamEdgeCpus : 0 } },
                Placement = new() { Constraints = [.. options.Constraints], Platforms = image.Platforms },
                Networks = [.. ((string[])[EdgeNames.Network, EdgeNames.Control, .. isolated]).Select(name => new Types.NetworkAttachmentConfig { Target = name })],
            },
            Mode = new() { Global = new() },
            EndpointSpec = new()
            {
                Mode = "dnsrr",
                // With host ports, applications see the client's address.
                Ports =
                [
                    new() { TargetPort = HttpPort, PublishedPort = 80, PublishMode = "host" },
                    new() { TargetPort = HttpsPort, PublishedPort = 443, PublishMode = "host" },
                ],
            },
        };
    }

    private static Types.ContainerSpec Program(ServiceImage image, string key, List<string> arguments) =>
        new() { Image = image.Name, Args = arguments, ReadOnly = true, CapabilityDrop = ["ALL"], Secrets = [StackObjects.Secret("", key, KeyPath)] };

    private (AddonStack Edges, AddonStack Control) StacksOf(string space, Action<string> report)
    {
        var edges = new AddonStack(api, Name, report);
        return (edges, space.Length == 0 ? edges : new(cluster!, EdgeNames.ControlStackOf(space), report));
    }
}
