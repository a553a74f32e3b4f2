using System.CommandLine;
using System.CommandLine.Help;
using Skep.Cli.Automation;
using Skep.Cli.Containers;
using Skep.Cli.Deploy;
using Skep.Cli.Edge;
using Skep.Cli.Hosts;
using Skep.Cli.Images;
using Skep.Cli.Machines;
using Skep.Cli.Monitoring;
using Skep.Cli.Namespaces;
using Skep.Cli.Top;
using Skep.Cli.Volumes;
using Skep.Lab;
using Skep.Lab.Plan;

namespace Skep.Cli;

/// <summary>skep, the operator's tool. Commands that read or control a cluster use only the Docker API and ssh, so they work with stock managers too.</summary>
internal static class SkepCommand
{
    public static RootCommand Create()
    {
        var root = new RootCommand("""
            The operator's tool of Skep clusters (and of stock Swarm clusters).

            Examples:
              skep up root@10.0.0.1 root@10.0.0.2          hosts that you reach by ssh become a cluster
              skep doctor                                  what is wrong with a cluster and its hosts, and what helps
              skep status                                  nodes and services at a glance
              skep exec -it web sh                         a shell in a container of web, whatever node it runs on
              skep backup /var/backups/swarm.skep          the whole cluster in one file, while it runs
              skep lab swarm2k                             a whole experiment with simulated engines on this machine
            """);
        var host = new Option<string?>("--host", "-H") { Description = "The manager's API: unix://PATH, tcp://ADDR:PORT or ssh://USER@HOST (default: as for docker)", Recursive = true };
        root.Options.Add(host);
        (string Purpose, IReadOnlyList<Command> Commands)[] groups =
        [
            ("Make a cluster and change it:", [UpCommand.Create(), ApplyCommand.Create(), UpgradeCommand.Create(), LoginCommand.Create(host), NameCommand.Create(host)]),
            ("Run an application:", [DeployCommand.Create(host), RollbackCommand.Create(host), EdgeCommand.Create(host), ImageCommand.Create(host), VolumeCommand.Create(host)]),
            ("Let it look after itself:", [RebalanceCommand.Create(host), ScaleCommand.Create(host), PauseCommands.Pause(host), PauseCommands.Resume(host)]),
            ("Exchange the managers of a stock swarm:", [ExchangeCommands.Adopt(host), ExchangeCommands.Return(host)]),
            ("Machines of a provider:", [ClusterCommand.Create(), ClusterCommand.Use(), MachineCommands.CreateMachines(), MachineCommands.List(), MachineCommands.Address(), JoinCommands.Init(), JoinCommands.Join(), ClusterCommand.Active(), DockerCommand.Create(), DockerCommand.Env(), PowerCommands.Start(), PowerCommands.Stop(), PowerCommands.Resize(), MachineCommands.Remove()]),
            ("See how it is:", [StatusCommand.Create(host), TopCommand.Create(host), DashboardCommand.Create(host), WhyCommand.Create(host), RoutesCommand.Create(host), NetworksCommand.Create(host), HistoryCommand.Create(host), DoctorCommand.Create(host), MonitorCommand.Create(host)]),
            ("Reach its containers:", [ExecCommand.Create(host), CopyCommand.Create(host), LogsCommand.Create(host), StatsCommand.Create(host), PortForwardCommand.Create(host)]),
            ("Keep it safe:", [BackupCommand.Create(host), RestoreCommand.Create(), NodeCommand.Create(host), AccessCommand.Create(), NamespaceCommand.Create(host), ExpelCommand.Create(host)]),
            ("Plan and try:", [PlanCommand.Create(), LabCommand.Create()]),
        ];
        foreach (var command in groups.SelectMany(group => group.Commands).Append(Follow.LeaderCommand.Create()))
            root.Subcommands.Add(command);
        foreach (var option in root.Options.OfType<HelpOption>())
        {
            if (option.Action is HelpAction usual)
                option.Action = new RootHelp(usual, groups);
        }
        return root;
    }
}
