using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Hosts.Namespaces;
using Skep.Operations.Namespaces;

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
            """) { _name, names, label, _limit, _data.Option, _confirmation.DryRun, _confirmation.Yes }), async (arguments, operations, _, cancellation) =>
                await operations.CreateAsync(_rules.Apply(arguments, new() { Name = arguments.GetValue(_name)! }),
                    RuleOptions.ListOf(arguments.GetValue(names)), arguments.GetValue(label), cancellation));
    }

    private Command List() => Does(new("ls", "List namespaces with their nodes and quota usage. Example: skep namespace ls --json"), async (arguments, _, spaces, cancellation) =>
    {
        if (!arguments.GetValue(_json))
            NamespaceTable.Write(await spaces.ListAsync(cancellation), asJson: false);
        return null;
    });

    private Command Update() => Does(_rules.AddTo(new("update", """
        Update a namespace's quotas and permissions. They apply to new and updated services; running tasks are not
        affected.

        Example:
          skep namespace update team-a --memory 32g --allow host-mounts
        """) { _name }), async (arguments, operations, _, cancellation) =>
    {
        var space = await operations.ChangeAsync(arguments.GetValue(_name)!, spec => _rules.Apply(arguments, spec), cancellation);
        if (!arguments.GetValue(_json))
            NamespaceTable.Write([space], asJson: false);
        return null;
    });

    private Command Move()
    {
        var names = new Argument<string>("NODE") { Description = "Node, or a comma-separated list" };
        return Does(new("move", """
            Drain a node, and give it to another namespace. Its engine gets the other routing mesh without a restart.

            Examples:
              skep namespace move a2 team-b
              skep namespace move a1,a2 common        back to the common nodes
            """) { names, _name, _limit, _data.Option, _confirmation.DryRun, _confirmation.Yes }, async (arguments, operations, _, cancellation) =>
                await operations.MoveAsync(
                    arguments.GetValue(names)!.Split(','), arguments.GetValue(_name) is var name and not "common"
                        ? name
                        : null, cancellation));
    }

    private Command Remove() => Does(new("rm", """
        Remove a namespace that has no services, networks, secrets and configs. Its nodes become common ones.

        Example:
          skep namespace rm team-a
        """) { _name, _confirmation.DryRun, _confirmation.Yes }, async (arguments, operations, _, cancellation) =>
            await operations.RemoveAsync(arguments.GetValue(_name)!, cancellation));

    internal static JsonObject ToJson(NamespacePlan plan, IReadOnlySet<string> abandoned)
    {
        var json = Json.Changes([plan.Change]);
        (json["warnings"], json["data"]) = (Json.Array(plan.Losses), DataOption.ToJson(abandoned, plan.Costs));
        return json;
    }

    /// <param name="work">Returns null if the command has no dry run.</param>
    private Command Does(Command command, Func<ParseResult, NamespaceOperations, ClusterNamespaces, CancellationToken,
        Task<NamespacePlan?>> work)
    {
        command.Add(_json);
        return command.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var operations = new NamespaceOperations(arguments.Context(), api)
            {
                IsDryRun = arguments.IsDryRun(),
                Timeout = TimeSpan.FromSeconds(arguments.GetValue(_limit)),
                AbandonedVolumes = _data.Of(arguments),
            };
            var spaces = new ClusterNamespaces(api);
            var plan = await work(arguments, operations, spaces, cancellation);
            if (operations.IsDryRun)
                arguments.Finish(() => ToJson(plan!, operations.AbandonedVolumes));
            else if (arguments.IsJson())
                NamespaceTable.Write(await spaces.ListAsync(cancellation), asJson: true);
        });
    }
}
