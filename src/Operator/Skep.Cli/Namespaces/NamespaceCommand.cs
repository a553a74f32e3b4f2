using System.CommandLine;
using Skep.Cli.Deploy;
using Skep.Client;
using Skep.Hosts.Namespaces;

namespace Skep.Cli.Namespaces;

/// <summary>skep namespace divides a cluster into several.</summary>
internal sealed class NamespaceCommand(Option<string?> host)
{
    private readonly Argument<string> _name = new("NAME") { Description = "The namespace" };
    private readonly Option<bool> _json = new("--json") { Description = "The namespaces as a JSON list; what happens is told on standard error" };
    private readonly Option<bool> _yes = new("--yes", "-y") { Description = "Do not ask" };
    private readonly Option<int> _limit = new("--timeout") { Description = "Seconds that the tasks of a node may take to end", DefaultValueFactory = _ => 300 };
    private readonly RuleOptions _rules = new();

    public static Command Create(Option<string?> host)
    {
        var commands = new NamespaceCommand(host);
        return new("namespace", """
            Divide the cluster between teams, each with its own names, ports and nodes. 'skep access grant' lets people into one.

            Examples:
              skep namespace create team-a --nodes a1,a2
              skep namespace ls
              skep namespace move a2 team-b
              SKEP_NAMESPACE=team-a skep deploy            an admin works in one
            """) { commands.Make(), commands.List(), commands.Update(), commands.Move(), commands.Remove() };
    }

    private Command Make()
    {
        var names = new Option<string[]>("--nodes") { Description = "Its own nodes, which are drained first", HelpName = "a1,a2" };
        var label = new Option<string?>("--label") { Description = "Its own nodes are those that have this label now", HelpName = "key=value" };
        return Does(_rules.AddTo(new("create", """
            Make a namespace. Without nodes of its own it shares the common ones, and their ports.

            Examples:
              skep namespace create team-a --nodes a1,a2
              skep namespace create team-b --label rack=b
              skep namespace create trials --cpus 4 --memory 8g --tasks 50
            """) { _name, names, label, _limit, _yes }), async (arguments, api, spaces, cancellation) =>
        {
            var spec = _rules.Apply(arguments, new() { Name = arguments.GetValue(_name)! });
            if ((await spaces.ListAsync(cancellation)).Any(space => space.ID == spec.Name))
                throw new CommandException($"namespace {spec.Name} exists already. 'skep namespace update' and 'skep namespace move' change it");
            var nodes = await NodeMoves.FindAsync(api, RuleOptions.ListOf(arguments.GetValue(names)), arguments.GetValue(label), cancellation);
            var moves = new NodeMoves(api, nodes, spec.Name);
            spec.OwnNodes |= nodes.Count > 0;
            Confirm(arguments, await moves.LossesAsync(cancellation));
            await spaces.CreateAsync(spec, cancellation);
            if (nodes.Count > 0)
                await RunAsync(arguments, moves, cancellation);
            Output(arguments).WriteLine($"Namespace {spec.Name} is ready. Let somebody in: skep access grant NAME --namespace {spec.Name}");
        });
    }

    private Command List() => Does(new("ls", "Show the namespaces, their nodes, and what they use of their limits. Example: skep namespace ls --json"), async (arguments, _, spaces, cancellation) =>
    {
        if (!arguments.GetValue(_json))
            NamespaceTable.Write(await spaces.ListAsync(cancellation), asJson: false);
    });

    private Command Update() => Does(_rules.AddTo(new("update", """
        Change the limits of a namespace, or what it allows. What runs goes on; the new rules hold for what is created or changed.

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
        var names = new Argument<string>("NODE") { Description = "A node, or several with commas between" };
        return Does(new("move", """
            Drain a node, and give it to another namespace. Its engine gets the other routing mesh without a restart.

            Examples:
              skep namespace move a2 team-b
              skep namespace move a1,a2 common        back to the common nodes
            """) { names, _name, _limit, _yes }, async (arguments, api, spaces, cancellation) =>
        {
            var goal = arguments.GetValue(_name) is var name and not "common" ? await spaces.FindAsync(name!, cancellation) : null;
            if (goal is { Spec.OwnNodes: false, Services: > 0 })
                throw new CommandException($"the services of namespace {goal.ID} are in the routing mesh of the common nodes. It can get nodes of its own while it has no services");
            var moves = new NodeMoves(api, await NodeMoves.FindAsync(api, arguments.GetValue(names)!.Split(','), label: null, cancellation), goal?.ID);
            Confirm(arguments, await moves.LossesAsync(cancellation));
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
        """) { _name, _yes }, async (arguments, _, spaces, cancellation) =>
    {
        var space = await spaces.FindAsync(arguments.GetValue(_name)!, cancellation);
        Confirm(arguments,
        [
            $"This removes namespace {space.ID}{(space.Nodes.Count > 0 ? $", and gives {NamespaceTable.Few([.. space.Nodes.Select(node => node.Hostname)])} to the common nodes" : "")}.",
            $"Its volumes ({Wire.FullName.VolumesOf(space.ID)}*) stay on their nodes, and its people on the list of 'skep access'. A new namespace of this name would have both.",
        ]);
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
            if (arguments.GetValue(_json))
                NamespaceTable.Write(await spaces.ListAsync(cancellation), asJson: true);
        });
    }

    private Task RunAsync(ParseResult arguments, NodeMoves moves, CancellationToken cancellation) =>
        moves.RunAsync(TimeSpan.FromSeconds(arguments.GetValue(_limit)), new DeployProgress(Output(arguments).WriteLine), cancellation);

    private void Confirm(ParseResult arguments, IReadOnlyList<string> losses)
    {
        foreach (var loss in losses)
            Output(arguments).WriteLine(loss);
        if (losses.Count > 0 && !arguments.GetValue(_yes))
            Agreement.Ask();
    }

    private TextWriter Output(ParseResult arguments) => arguments.GetValue(_json) ? Console.Error : Console.Out;
}
