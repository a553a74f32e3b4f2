using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Deploy;
using Skep.Cli.Images;
using Skep.Client;
using Skep.Docker;
using Skep.Hosts.Addons;
using Skep.Monitor;
using Skep.Monitor.Agent;
using Skep.Operations.Addons;

namespace Skep.Cli.Monitoring;

/// <summary>skep monitor: agents that tell of nodes and containers, and Prometheus and Grafana beside them.</summary>
internal static class MonitorCommand
{
    private const string PrometheusImage = "prom/prometheus:v2.55.1";
    private const string GrafanaImage = "grafana/grafana:11.3.0";

    public static Command Create(Option<string?> host)
    {
        var command = new Command("monitor", """
            Run monitoring agents, Prometheus and Grafana. Without a subcommand, show their state.

            Examples:
              skep monitor up                            an agent on every node
              skep monitor up --prometheus --grafana     with Prometheus, its alert rules, and Grafana with the dashboards
              skep monitor print                         what to add to a Prometheus that exists
              skep monitor down
            """);
        var json = CommonOptions.Json();
        command.Add(json);
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            await (arguments.GetValue(json) ? PrintJsonAsync(api, cancellation) : ShowAsync(api, cancellation));
        }));
        command.Subcommands.Add(CreateUp(host));
        command.Subcommands.Add(CreatePrint(host));
        command.Subcommands.Add(AddonCommand.Down(
            Addon.Monitor, "down",
                "Remove the monitoring stack. The data of Prometheus and Grafana stays in volumes on their nodes."));
        command.Subcommands.Add(InfluxCommand.Create(host));
        command.Subcommands.Add(SystemImageCommand.Create("monitor"));
        command.Subcommands.Add(CreateAgent());
        command.Subcommands.Add(CreateServeImage());
        return command;
    }

    private static Command CreateUp(Option<string?> host)
    {
        var image = new Option<string?>("--image") { Description = SystemImageCommand.ImageOption };
        var prometheus = new Option<string?>("--prometheus")
        {
            Description = $"Also run Prometheus with the alert rules (default image: {PrometheusImage})",
            Arity = ArgumentArity.ZeroOrOne,
            HelpName = "image",
        };
        var grafana = new Option<string?>("--grafana")
        {
            Description = $"Also run Grafana with the dashboards (default image: {GrafanaImage})",
            Arity = ArgumentArity.ZeroOrOne,
            HelpName = "image",
        };
        var publish = new Option<bool>("--publish")
        {
            Description =
                $"Publish ports {MonitorStack.PrometheusPort} and {MonitorStack.GrafanaPort} on their nodes. Prometheus "
                + "has no authentication, and Grafana starts with the login admin/admin",
        };
        var subnet = new Option<string?>("--subnet")
        {
            Description = "Subnet of the agents' network; required for more than 250 nodes",
            HelpName = "CIDR",
        };
        var dockerRoot = new Option<string?>("--docker-root")
        {
            Description = "Docker's data root on the nodes (default: as on the manager)",
            HelpName = "dir",
        };
        var port = MetricsPort();
        var (dryRun, json) = (CommonOptions.DryRun(), CommonOptions.Json());
        AddonRequest RequestOf(ParseResult arguments, string folder) => new MonitorRequest
        {
            Image = arguments.GetValue(image),
            Prometheus = arguments.GetValue(prometheus) ?? (arguments.IsGiven(prometheus) ? PrometheusImage : null),
            Grafana = arguments.GetValue(grafana) ?? (arguments.IsGiven(grafana) ? GrafanaImage : null),
            Publishes = arguments.Given(publish),
            Subnet = arguments.GetValue(subnet),
            DockerRoot = arguments.GetValue(dockerRoot),
            MetricsPort = arguments.Given(port),
        };
        var command = new AddonCommand("up", """
            Start a monitoring agent on every node. Run it again after adding nodes or upgrading skep: options that you
            leave out keep their values.
            """, RequestOf)
        { image, prometheus, grafana, publish, subnet, dockerRoot, port, dryRun, json };
        return command.Does(async (arguments, cancellation) =>
        {
            var plans = await AddonOperations.UpAsync(arguments.Context(), command.RequestOf(arguments), cancellation);
            arguments.Finish(() => PlanJson.Of(plans[0]));
            using var api = DockerApi.Connect(arguments.GetValue(host));
            if (!arguments.IsDryRun() && !arguments.IsJson())
                await ShowAsync(api, cancellation);
        });
    }

    private static Command CreatePrint(Option<string?> host)
    {
        var port = MetricsPort();
        return new Command("print",
            "Print the scrape configuration for an existing Prometheus. Alert rules and dashboards are in deploy/ of "
            + "Skep's source.") { port }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            Console.WriteLine(MonitorStack.ConfigurationOf(await api.Nodes.ListAsync(cancellation), arguments.GetValue(port)));
        });
    }

    private static Command CreateAgent()
    {
        var peers = new Option<string?>("--peers") { Description = "DNS name of all agents" };
        var folder = new Option<string>("--host-folder") { Description = "Directory in which the host's paths are mounted", DefaultValueFactory = _ => "/host" };
        var dockerRoot = new Option<string>("--docker-root") { Description = "Docker's data root on the host", DefaultValueFactory = _ => "/var/lib/docker" };
        var command = new Command("agent", "Serve this node's metrics. Used inside the agents' containers.") { peers, folder, dockerRoot };
        command.Hidden = true;
        command.SetAction((arguments, cancellation) => ServiceProgram.RunAsync(
            stop => AgentServer.RunAsync(arguments.GetRequiredValue(folder), arguments.GetRequiredValue(dockerRoot), arguments.GetValue(peers), stop),
            cancellation));
        return command;
    }

    /// <summary>Only the temporary registry of 0.2.0 ran this, and from its own image.</summary>
    private static Command CreateServeImage() => new Command("serve-image", "Replaced by the built-in registry.") { Hidden = true }
        .Does(_ => throw new CommandException("nodes pull the system image from the built-in registry now. To start it: skep image up"));

    private static Option<int> MetricsPort() => new("--metrics-port")
    {
        Description = "Port of the managers' metrics (skepd --metrics-addr)",
        DefaultValueFactory = _ => new MonitorOptions().MetricsPort,
        HelpName = "port",
    };

    private static async Task PrintJsonAsync(DockerApi api, CancellationToken cancellation)
    {
        var services = await new MonitorStack(api, Console.Error.WriteLine).StatusAsync(cancellation);
        Console.WriteLine(new JsonArray([.. services.Select(service => new JsonObject
        {
            ["service"] = service.Service,
            ["running"] = service.Tasks.Count(task => task.Status.State == TaskState.Running),
            ["desired"] = service.Tasks.Count,
        })]).ToJsonString());
    }

    private static async Task ShowAsync(DockerApi api, CancellationToken cancellation)
    {
        var services = await new MonitorStack(api, Console.WriteLine).StatusAsync(cancellation);
        if (services.Count == 0)
        {
            Console.WriteLine("Monitoring is not running. To start it: skep monitor up");
            return;
        }
        var nodes = (await api.Nodes.ListAsync(cancellation)).ToDictionary(node => node.ID);
        TextTable.Write(["SERVICE", "RUNNING", "WHERE"], services.Select(service => Row(service.Service, service.Tasks, nodes)));
    }

    private static string[] Row(string service, IReadOnlyList<Types.Task> tasks, Dictionary<string, Types.Node> nodes)
    {
        var running = tasks.Where(task => task.Status.State == TaskState.Running).ToList();
        int? port = service switch
        {
            $"{MonitorStack.Name}_prometheus" => MonitorStack.PrometheusPort,
            $"{MonitorStack.Name}_grafana" => MonitorStack.GrafanaPort,
            _ => null,
        };
        var where = running.Count < tasks.Count || running.Count == 0 ? $"run 'skep monitor up' again, or see: docker service ps --no-trunc {service}"
            : port is null ? "on every node"
            : running[0].Status.PortStatus.Ports?.Count > 0 ? $"http://{nodes[running[0].NodeID].Status.Addr}:{port}"
            : $"skep service port-forward {service} {port}, then http://127.0.0.1:{port}";
        return [service, $"{running.Count}/{tasks.Count}", where];
    }
}
