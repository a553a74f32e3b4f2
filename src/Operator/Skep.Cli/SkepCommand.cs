using System.CommandLine;
using System.CommandLine.Help;
using Skep.Capacity;
using Skep.Cli.Automation;
using Skep.Cli.Containers;
using Skep.Cli.Deploy;
using Skep.Cli.Edge;
using Skep.Cli.Help;
using Skep.Cli.Hosts;
using Skep.Cli.Images;
using Skep.Cli.Machines;
using Skep.Cli.Monitoring;
using Skep.Cli.Namespaces;
using Skep.Cli.Projects;
using Skep.Cli.Recovery;
using Skep.Cli.Release020;
using Skep.Cli.Top;
using Skep.Cli.Volumes;

namespace Skep.Cli;

/// <summary>skep, the operator's tool. Commands that read or control a cluster use only the Docker API and ssh, so they work with stock managers too.</summary>
internal static class SkepCommand
{
    private const string Description = """
        Deploy applications to Skep and Docker Swarm clusters, and manage the clusters.

        Examples:
          skep up root@10.0.0.1 root@10.0.0.2   create a cluster over ssh
          skep deploy                           deploy the Compose project here
          skep status                           show nodes and services
          skep logs -f web                      follow the logs of a service
          skep doctor                           find problems and their fixes
        """;

    private const string LabHeading = "Experiments";

    /// <summary>An interrupted command gets time to clean up, such as the processes of a lab experiment.</summary>
    private static readonly TimeSpan s_terminationTimeout = TimeSpan.FromSeconds(20);

    /// <param name="lab">The commands of skep-lab, for the manual. skep itself knows only their group.</param>
    public static RootCommand Create(Command? lab = null)
    {
        var host = HostOption();
        (string Heading, IReadOnlyList<Command> Commands)[] groups =
        [
            ("Applications", [
                DeployCommand.Create(), PsCommand.Create(host), LogsCommand.Create(host), ExecCommand.Create(),
                RunCommand.Create(), RestartCommand.Create(host), RollbackCommand.Create(),
                ReleasesCommand.Create(), DownCommand.Create(), Service(host)]),
            ("Inspect", [
                StatusCommand.Create(host), WhyCommand.Create(host), TopCommand.Create(host),
                DashboardCommand.Create(host), HistoryCommand.Create(host), DoctorCommand.Create(host)]),
            ("Cluster", [
                UpCommand.Create(), ApplyCommand.Create(), UpgradeCommand.Create(host), Cluster(host),
                NodeCommand.Create(host), Machine(), Access.AccessCommand.Create(), NamespaceCommand.Create(host),
                UninstallCommand.Create(host)]),
            ("Add-ons", [
                EdgeCommand.Create(host), ImageCommand.Create(host), VolumeCommand.Create(host),
                MonitorCommand.Create(host)]),
            (LabHeading, [lab ?? new Command(LabProgram.Command, LabProgram.Description)]),
        ];
        var root = Root(host, groups);
        root.Add(Follow.LeaderCommand.Create());
        root.Add(Deploy.AbandonedCommand.Create());
        root.Add(ExecAgentCommand.Create());
        root.Add(ApplyGrantCommand.Create());
        root.Add(ReplicaAgentCommand.Create());
        OldSpelling.AddAll(root);
        return root;
    }

    /// <summary>The command line of skep-lab: skep's options and help, without its other commands.</summary>
    public static RootCommand CreateOnly(Command lab) => Root(HostOption(), [(LabHeading, [lab])]);

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(ParseResult parsed) => UsageError.Report(parsed, Console.Error)
        ? 1
        : await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = s_terminationTimeout });

    private static Option<string?> HostOption() => new("--host", "-H")
    {
        Description = "Manager to connect to: unix://PATH, tcp://ADDR:PORT or ssh://USER@HOST "
            + "(default: DOCKER_HOST and SKEP_MANAGERS, or the current Docker context)",
        Recursive = true,
    };

    private static RootCommand Root(Option host, (string Heading, IReadOnlyList<Command> Commands)[] groups)
    {
        var root = new RootCommand(Description) { host };
        foreach (var command in groups.SelectMany(group => group.Commands))
            root.Add(command);
        var help = root.Options.OfType<HelpOption>().Single();
        (help.Description, help.Action) = ("Show this help", new TerminalHelp(groups));
        return root;
    }

    private static Command Service(Option<string?> host) => new("service", """
        Autoscale services, and access their containers.

        Examples:
          skep service autoscale web min=2 max=8 cpu=70%
          skep service port-forward db 5432
        """)
    {
        ScaleCommand.Create(host), StatsCommand.Create(), CopyCommand.Create(), PortForwardCommand.Create(),
    };

    private static Command Cluster(Option<string?> host)
    {
        var command = new Command("cluster", """
            Back up, restore, migrate and rebalance the cluster.

            Examples:
              skep cluster backup /var/backups/swarm.skep
              skep cluster rebalance --dry-run
            """)
        {
            NameCommand.Create(host), BackupCommand.Create(host), RestoreCommand.Create(), RecoverCommand.Create(host),
            ExchangeCommands.Adopt(), ExchangeCommands.Return(),
            RebalanceCommand.Create(host), PackingCommand.Create(host), PauseCommands.Pause(host), PauseCommands.Resume(host),
            NetworksCommand.Create(host), PlanCommand.Create(), RotateKeysCommand.Create(host),
        };
        foreach (var hidden in StorageCommands.CreateHidden(host))
            command.Add(hidden);
        return command;
    }

    private static Command Machine() => new("machine", """
        Create and manage machines at a cloud provider. The commands act on the cluster whose template is selected.

        Examples:
          skep machine template create demo --driver digitalocean
          skep machine create s-2vcpu-4gb mg0 node[1:3]
          skep status --wait active=4
          skep machine init mg0
          skep machine join node[1:3]
        """)
    {
        MachineCommands.CreateMachines(), MachineCommands.List(), MachineCommands.Remove(),
        PowerCommands.Start(), PowerCommands.Stop(), PowerCommands.Resize(), MachineCommands.Address(),
        JoinCommands.Init(), JoinCommands.Join(), ClusterCommand.Active(), DockerCommand.Create(), DockerCommand.Env(),
        ClusterCommand.Create(),
    };
}
