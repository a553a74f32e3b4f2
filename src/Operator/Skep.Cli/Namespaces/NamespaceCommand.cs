using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Deploy;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Hosts.Namespaces;

namespace Skep.Cli.Namespaces;

/// <summary>skep namespace divides a cluster into several.</summary>
internal sealed class NamespaceCommand(Option<string?> host)
{
    private readonly Argument<string> _name = new("NAME") { Description = "Namespace name" };
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Confirmation _confirmation = new();
    private readonly Option<int> _limit = CommonOptions.Seconds("--timeout", "How long to wait for a node's tasks to stop", 300);
    private readonly RuleOptions _rules = new();
    private readonly DataOption _data = new();

    public static Command Create(Option<string?> host)
    {
        var commands = new NamespaceCommand(host);
        return new("namespace", """
            Manage namespaces and quotas for teams. Each has its own names, and can have its own nodes and ports. Add
            users with 'skep access grant'.

            Examples:
              skep namespace create team-a --nodes a1,a2
              skep namespace ls
              skep namespace move a2 team-b
              SKEP_NAMESPACE=team-a skep deploy            deploy into it as an admin
            """) { commands.Make(), commands.List(), commands.Update(), commands.Move(), commands.Remove() };
    }

    private Command Make()
    {
        var names = new Option<string[]>("--nodes")
        {
            Description = "Nodes to dedicate to the namespace. They are drained first",
            HelpName = "a1,a2",
        };
        var label = new Option<string?>("--label") { Description = "Dedicate the nodes that currently have this label", HelpName = "key=value" };
        return Does(_rules.AddTo(new("create", """
            Create a namespace. Without its own nodes, it shares the common nodes and their ports.

            Examples:
              skep namespace create team-a --nodes a1,a2
              skep namespace create team-b --label rack=b
              skep namespace create trials --cpus 4 --memory 8g --tasks 50
            """) { _name, names, label, _limit, _data.Option, _confirmation.DryRun, _confirmation.Yes }), async (arguments, api, spaces, cancellation) =>
        {
            var spec = _rules.Apply(arguments, new() { Name = arguments.GetValue(_name)! });
            if (!Docker.Access.NamespaceName.IsValid(spec.Name))
                throw new CommandException($"invalid namespace name '{spec.Name}': use up to 24 lowercase letters, digits and inner dashes, and not 'common'");
            if ((await spaces.ListAsync(cancellation)).Any(space => space.ID == spec.Name))
                throw new CommandException(
                    $"namespace {spec.Name} already exists. To change it, use 'skep namespace update' or 'skep "
                    + "namespace move'");
            var nodes = await NodeMoves.FindAsync(api, RuleOptions.ListOf(arguments.GetValue(names)), arguments.GetValue(label), cancellation);
            var moves = new NodeMoves(api, nodes, spec.Name, _data.GuardOf(arguments, ssh: null));
            spec.OwnNodes |= nodes.Count > 0;
            var ownNodes = nodes.Count > 0 ? $" with {NamespaceTable.Few([.. nodes.Select(node => node.Description.Hostname)])}" : "";
            if (!await ProceedAsync(arguments, moves, $"create  namespace {spec.Name}{ownNodes}", cancellation))
                return;
            await spaces.CreateAsync(spec, cancellation);
            if (nodes.Count > 0)
                await RunAsync(arguments, moves, cancellation);
            Output(arguments).WriteLine(
                $"Namespace {spec.Name} is ready. To add a user: skep access grant NAME --namespace {spec.Name}");
        });
    }

    private Command List() => Does(new("ls", "List namespaces with their nodes and quota usage. Example: skep namespace ls --json"), async (arguments, _, spaces, cancellation) =>
    {
        if (!arguments.GetValue(_json))
            NamespaceTable.Write(await spaces.ListAsync(cancellation), asJson: false);
    });

    private Command Update() => Does(_rules.AddTo(new("update", """
        Update a namespace's quotas and permissions. They apply to new and updated services; running tasks are not
        affected.

        Example:
          skep namespace update team-a --memory 32g --allow host-mounts
        """) { _name }), async (arguments, _, spaces, cancellation) =>
    {
        var space = await spaces.FindAsync(arguments.GetValue(_name)!, cancellation);
        _rules.Apply(arguments, space.Spec);
        await spaces.UpdateAsync(space, cancellation);
        if (!arguments.GetValue(_json))
            NamespaceTable.Write([space], asJson: false);
    });

    private Command Move()
    {
        var names = new Argument<string>("NODE") { Description = "Node, or a comma-separated list" };
        return Does(new("move", """
            Drain a node, and give it to another namespace. Its engine gets the other routing mesh without a restart.

            Examples:
              skep namespace move a2 team-b
              skep namespace move a1,a2 common        back to the common nodes
            """) { names, _name, _limit, _data.Option, _confirmation.DryRun, _confirmation.Yes }, async (arguments, api, spaces, cancellation) =>
        {
            var goal = arguments.GetValue(_name) is var name and not "common" ? await spaces.FindAsync(name!, cancellation) : null;
            if (goal is { Spec.OwnNodes: false, Services: > 0 })
                throw new CommandException(
                    $"namespace {goal.ID} has services in the routing mesh of the common nodes. It can get dedicated "
                    + "nodes only while it has no services");
            var nodes = await NodeMoves.FindAsync(api, arguments.GetValue(names)!.Split(','), label: null, cancellation);
            var moves = new NodeMoves(api, nodes, goal?.ID, _data.GuardOf(arguments, ssh: null));
            var change = $"move  {arguments.GetValue(names)}  to {goal?.ID ?? "the common nodes"}";
            if (!await ProceedAsync(arguments, moves, change, cancellation))
                return;
            if (goal is { Spec.OwnNodes: false })
            {
                goal.Spec.OwnNodes = true;
                await spaces.UpdateAsync(goal, cancellation);
            }
            await RunAsync(arguments, moves, cancellation);
        });
    }

    private Command Remove() => Does(new("rm", """
        Remove a namespace that has no services, networks, secrets and configs. Its nodes become common ones.

        Example:
          skep namespace rm team-a
        """) { _name, _confirmation.DryRun, _confirmation.Yes }, async (arguments, _, spaces, cancellation) =>
    {
        var space = await spaces.FindAsync(arguments.GetValue(_name)!, cancellation);
        string[] losses =
        [
            $"This removes namespace {space.ID}{(space.Nodes.Count > 0 ? $", and returns {NamespaceTable.Few([.. space.Nodes.Select(node => node.Hostname)])} to the common nodes" : "")}.",
            $"Its volumes ({Wire.FullName.VolumesOf(space.ID)}*) stay on their nodes, and its users keep their grants. "
            + "A new namespace with this name would inherit both.",
            "Its releases, its volume records, and the certificates of its reverse proxy will be deleted.",
        ];
        if (!Proceed(arguments, losses, $"remove  namespace {space.ID}"))
            return;
        await spaces.RemoveAsync(space, cancellation);
        Output(arguments).WriteLine($"Namespace {space.ID} is removed.");
    });

    private Command Does(Command command, Func<ParseResult, DockerApi, ClusterNamespaces, CancellationToken, Task> work)
    {
        command.Add(_json);
        return command.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var spaces = new ClusterNamespaces(api);
            await work(arguments, api, spaces, cancellation);
            var isDryRun = command.Options.Contains(_confirmation.DryRun) && _confirmation.IsDryRun(arguments);
            if (arguments.GetValue(_json) && !isDryRun)
                NamespaceTable.Write(await spaces.ListAsync(cancellation), asJson: true);
        });
    }

    private Task RunAsync(ParseResult arguments, NodeMoves moves, CancellationToken cancellation) =>
        moves.RunAsync(TimeSpan.FromSeconds(arguments.GetValue(_limit)), new DeployProgress(Output(arguments).WriteLine), cancellation);

    private async Task<bool> ProceedAsync(ParseResult arguments, NodeMoves moves, string change, CancellationToken cancellation)
    {
        var (losses, costs) = (await moves.LossesAsync(cancellation), await moves.CostsAsync(cancellation));
        DataOption.Report(moves.Guard, costs, _confirmation.IsDryRun(arguments), Output(arguments));
        return Proceed(arguments, losses, change, DataOption.ToJson(moves.Guard, costs));
    }

    private bool Proceed(ParseResult arguments, IReadOnlyList<string> losses, string change, JsonArray? data = null)
    {
        if (_confirmation.IsDryRun(arguments))
            Output(arguments).WriteLine(change);
        foreach (var loss in losses)
            Output(arguments).WriteLine(loss);
        if (_confirmation.IsDryRun(arguments) && arguments.GetValue(_json))
        {
            var changes = new JsonArray(new JsonObject { ["change"] = change });
            var warnings = new JsonArray([.. losses.Select(loss => (JsonNode)loss)]);
            Console.WriteLine(new JsonObject { ["changes"] = changes, ["warnings"] = warnings, ["data"] = data ?? [] }.ToJsonString());
        }
        return _confirmation.Proceed(arguments, asks: losses.Count > 0);
    }

    private TextWriter Output(ParseResult arguments) => CommonOptions.TextOutput(arguments.GetValue(_json));
}
