using System.Text;
using System.Text.RegularExpressions;
using Skep.Planning;
using Skep.Routes;
using Skep.Stacks;
using Skep.View;

namespace Skep.Monitor;

/// <summary>What skep monitor up brings.</summary>
public sealed record MonitorOptions
{
    public const int DefaultMetricsPort = 9323;

    /// <summary>The engines' data folder; null for that of the manager's engine. Swarm's templates work in it.</summary>
    public string? DockerRoot { get; init; }

    /// <summary>The addresses of the agents' network; null to let the managers choose, which gives room for some 250 nodes.</summary>
    public string? Subnet { get; init; }

    /// <summary>The image of Prometheus; null for none.</summary>
    public string? Prometheus { get; init; }

    /// <summary>The image of Grafana; null for none.</summary>
    public string? Grafana { get; init; }

    /// <summary>Whether Prometheus and Grafana get ports on their nodes.</summary>
    public bool Publish { get; init; }

    /// <summary>The port of the managers' metrics.</summary>
    public int MetricsPort { get; init; } = DefaultMetricsPort;
}

/// <summary>The stack skep-monitor: an agent on every node, and if wanted Prometheus with the alert rules and Grafana with the dashboards. It uses only the Docker API.</summary>
/// <param name="say">Tells the user what goes on.</param>
public sealed partial class MonitorStack(DockerApi api, Action<string> say)
{
    public const string Name = "skep-monitor";
    public const int PrometheusPort = 9090;
    public const int GrafanaPort = 3000;

    /// <summary>The end of <see cref="UsageNotes.Service"/>.</summary>
    private const string AgentService = "agent";

    /// <summary>The temporary registry of 0.2.0, which an interrupted run left behind.</summary>
    private const string ImageService = "images";

    private const string PrometheusConfig = "/etc/prometheus/prometheus.yml";
    private const string UsualDockerRoot = "/var/lib/docker";
    private const int MostNodesOfUsualNetwork = 250;
    private const long AgentMemory = 128 << 20;
    private const string Nobody = "65534:65534";

    private readonly StackObjects _objects = new(api, Name);
    private readonly AddonStack _stack = new(api, Name, say);

    /// <summary>The options of the services that run.</summary>
    public async Task<MonitorOptions> OptionsAsync(CancellationToken cancellation)
    {
        var services = await _objects.ServicesAsync(cancellation);
        Types.ServiceSpec? SpecOf(string name) =>
            services.FirstOrDefault(service => service.Spec.Name == _stack.FullName(name))?.Spec;
        var (agent, prometheus, grafana) = (SpecOf(AgentService), SpecOf("prometheus"), SpecOf("grafana"));
        var config = prometheus?.TaskTemplate.ContainerSpec?.Configs?.Find(use => use.File?.Name == PrometheusConfig);
        var text = config is null
            ? ""
            : Encoding.UTF8.GetString(
                (await api.Configs.GetAsync(config.ConfigID, cancellation)).Spec.Data ?? []);
        return new()
        {
            DockerRoot = agent is null ? null : AddonStack.ArgumentOf(agent, "--docker-root") ?? UsualDockerRoot,
            Prometheus = prometheus?.TaskTemplate.ContainerSpec?.Image,
            Grafana = grafana?.TaskTemplate.ContainerSpec?.Image,
            // One that has no ports must not get them unasked.
            Publish = (prometheus ?? grafana) is not null
                && new[] { prometheus, grafana }.All(spec => spec is null or { EndpointSpec.Ports.Count: > 0 }),
            MetricsPort = ManagerPort().Match(text) is { Success: true } port
                ? int.Parse(port.Groups[1].Value, CultureInfo.InvariantCulture)
                : MonitorOptions.DefaultMetricsPort,
        };
    }

    /// <param name="ensureImage">Gives the agents' image, once the options are known to be right.</param>
    /// <exception cref="CommandException">Something is missing, or a task does not run after some minutes.</exception>
    public async Task<DeployPlan> UpAsync(
        MonitorOptions options, Func<Task<ServiceImage>> ensureImage, bool isDryRun, CancellationToken cancellation)
    {
        var info = await api.InfoAsync(cancellation);
        var nodes = await api.Nodes.ListAsync(cancellation);
        var networks = (await api.Networks.ListAsync(cancellation)).ToLookup(network => network.Name);
        var hasSubnet = networks[_stack.FullName("agents")]
            .Any(network => network.IPAM.Config?.Exists(
                range => !range.Subnet.EndsWith("/24", StringComparison.Ordinal)) == true);
        if (nodes.Count > MostNodesOfUsualNetwork && options.Subnet is null && !hasSubnet)
            throw new CommandException(
                $"the default network is too small for the agents of {nodes.Count} nodes. Specify a free subnet, such "
                + "as --subnet 10.200.0.0/16");
        // Without a way out, an agent can give what it reads only to those in this network.
        var network = _stack.AddNetwork(new()
        {
            Name = _stack.FullName("agents"),
            Internal = true,
            IPAM = options.Subnet is null ? null : new() { Config = [new() { Subnet = options.Subnet }] },
        });
        var image = await ensureImage();
        _stack.Retire(ImageService);
        _stack.AddService(AgentService, AgentSpec(
            image, network, options.DockerRoot ?? (info.DockerRootDir.Length > 0 ? info.DockerRootDir : UsualDockerRoot)));
        // The edges have their metrics in their controller's network.
        if (options.Prometheus is not null)
            _stack.AddService("prometheus", PrometheusSpec(
                options, [network, Outside(), .. networks[EdgeNames.Control].Take(1).Select(edges => edges.Name)], nodes));
        if (options.Grafana is not null)
            _stack.AddService("grafana", GrafanaSpec(options, network));
        return await _stack.DeployAsync(image.Credentials, isDryRun, cancellation);
    }

    /// <summary>Removes all that <see cref="UpAsync"/> made, and returns the names of the services.</summary>
    public Task<IReadOnlyList<string>> DownAsync(CancellationToken cancellation) => _objects.RemoveAllAsync(cancellation);

    /// <summary>The services with their tasks that should run.</summary>
    public async Task<IReadOnlyList<(string Service, IReadOnlyList<Types.Task> Tasks)>> StatusAsync(CancellationToken cancellation)
    {
        var found = new List<(string, IReadOnlyList<Types.Task>)>();
        foreach (var service in await _objects.ServicesAsync(cancellation))
            found.Add((service.Spec.Name, await api.Tasks.ListAsync(cancellation, Filter.Service(service.ID), Filter.DesiredRunning)));
        return found;
    }

    /// <summary>Prometheus' configuration for this cluster.</summary>
    public static string ConfigurationOf(IEnumerable<Types.Node> nodes, int metricsPort)
    {
        var managers = nodes.Select(node => node.ManagerStatus?.Addr ?? "").Where(address => address.Length > 0).Select(address => $"'{address[..address.LastIndexOf(':')]}:{metricsPort}'");
        return Files.Read("prometheus.yml").Replace("[MANAGERS]", $"[{string.Join(", ", managers)}]", StringComparison.Ordinal);
    }

    /// <summary>The agent is nobody on its host, reads a few folders there, and has no volume and no way out of its network (docs/reference/security.md).</summary>
    private static Types.ServiceSpec AgentSpec(ServiceImage image, string network, string dockerRoot)
    {
        var container = Confined(image.Name, [.. (string[])["monitor", "agent", "--peers", $"tasks.{UsageNotes.Service}"], .. dockerRoot == UsualDockerRoot ? [] : (string[])["--docker-root", dockerRoot]]);
        container.User = Nobody;
        container.Hostname = "{{.Node.Hostname}}";
        container.Mounts =
        [
            Mount("/proc", "/host/proc"),
            Mount("/sys/fs/cgroup", "/host/cgroup"),
            // The engine lets nobody mount its own folders without this propagation.
            Mount($"{dockerRoot}/swarm/worker", "/host/tasks", "rslave"),
            // Any file of the root file system shows how full that is.
            Mount("/etc/hosts", "/host/disk"),
        ];
        return new()
        {
            TaskTemplate = new()
            {
                ContainerSpec = container,
                Resources = Limits(AgentMemory),
                Placement = new() { Platforms = image.Platforms },
                Networks = [new() { Target = network }],
                // What it writes down is kept for some hours, whatever the engine does with other logs.
                LogDriver = new() { Name = "local", Options = new() { ["max-size"] = "2m", ["max-file"] = "2", ["compress"] = "false" } },
            },
            Labels = new() { [Wire.FullName.EverywhereLabel] = "true" },
            Mode = new() { Global = new() },
            UpdateConfig = new() { Parallelism = 0 },
            EndpointSpec = new() { Mode = "dnsrr" },
        };
    }

    private Types.ServiceSpec PrometheusSpec(
        MonitorOptions options, string[] networks, IReadOnlyList<Types.Node> nodes) => Server(
        options.Prometheus!,
        [$"--config.file={PrometheusConfig}", "--storage.tsdb.path=/prometheus", "--storage.tsdb.retention.time=15d", "--storage.tsdb.retention.size=10GB"],
        [_stack.AddConfig(PrometheusConfig, ConfigurationOf(nodes, options.MetricsPort)), _stack.AddConfig("/etc/prometheus/alerts.yml", Files.Read("alerts.yml"))],
        "/prometheus", networks, options.Publish ? PrometheusPort : null);

    private Types.ServiceSpec GrafanaSpec(MonitorOptions options, string network)
    {
        List<Types.ConfigReference> configs =
        [
            _stack.AddConfig("/etc/grafana/provisioning/datasources/skep.yml", $$"""
                apiVersion: 1
                datasources:
                  - {name: Prometheus, type: prometheus, url: "http://tasks.{{Name}}_prometheus:{{PrometheusPort}}", isDefault: true}
                """),
            _stack.AddConfig("/etc/grafana/provisioning/dashboards/skep.yml", """
                apiVersion: 1
                providers:
                  - {name: Skep, folder: Skep, options: {path: /etc/skep/dashboards}}
                """),
            .. Files.Dashboards.Select(dashboard => _stack.AddConfig($"/etc/skep/{dashboard}", Files.Read(dashboard))),
        ];
        return Server(
            options.Grafana!, [], configs, "/var/lib/grafana", [network, Outside()], options.Publish ? GrafanaPort : null);
    }

    /// <summary>A network by which Prometheus reaches the managers, and Grafana its visitors.</summary>
    private string Outside() => _stack.AddNetwork(new() { Name = _stack.FullName("outside") });

    /// <param name="data">The folder whose contents stay on the node, in a volume.</param>
    private Types.ServiceSpec Server(string image, List<string> arguments, List<Types.ConfigReference> configs, string data, string[] networks, uint? port) => new()
    {
        TaskTemplate = new()
        {
            ContainerSpec = new() { Image = image, Args = arguments, Configs = configs, Mounts = [new() { Type = "volume", Source = _objects.FullName(Path.GetFileName(data)), Target = data }] },
            Networks = [.. networks.Select(id => new Types.NetworkAttachmentConfig { Target = id })],
        },
        Mode = new() { Replicated = new() { Replicas = 1 } },
        EndpointSpec = new() { Mode = "dnsrr", Ports = port is null ? [] : [new() { TargetPort = port.Value, PublishedPort = port.Value, PublishMode = "host" }] },
    };

    /// <summary>Finds the port in a list of managers, as <see cref="ConfigurationOf"/> writes it.</summary>
    [GeneratedRegex(@"\['[^']+:(\d{1,5})'")]
    private static partial Regex ManagerPort();

    private static Types.ContainerSpec Confined(string image, params List<string> arguments) => new() { Image = image, Args = arguments, ReadOnly = true, CapabilityDrop = ["ALL"] };

    private static Types.ResourceRequirements Limits(long memory) => new() { Limits = new() { MemoryBytes = memory } };

    private static Types.Mount Mount(string source, string target, string propagation = "rprivate") =>
        new() { Type = "bind", Source = source, Target = target, ReadOnly = true, BindOptions = new() { Propagation = propagation } };

    /// <summary>The files of deploy/, which are part of this program.</summary>
    private static class Files
    {
        public static IEnumerable<string> Dashboards => typeof(Files).Assembly.GetManifestResourceNames().Where(name => name.StartsWith("dashboards/", StringComparison.Ordinal));

        public static string Read(string name) => EmbeddedText.Read(typeof(Files), name);
    }
}
