using System.CommandLine;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Operations.Clusters;

namespace Skep.Cli.Tokens;

/// <summary>skep node token, and skep node approve.</summary>
internal static class TokenCommands
{
    public static Command Token() => new("token", """
        Manage join tokens with limits, also for untrusted nodes.
        Examples:
          skep node token create ann --untrusted --uses 50 --expires 2d
          skep node token ls
          skep node token revoke ann --nodes
        """) { Create(), List(), Revoke() };

    public static Command Approve()
    {
        var names = new Argument<string[]>("NODE") { Description = "Node names or IDs", Arity = ArgumentArity.ZeroOrMore };
        var token = new Option<string?>("--token") { Description = "Approve all waiting nodes of this token", HelpName = "name" };
        return Does(new("approve", """
            Approve nodes that wait after joining. Without arguments, list them. To reject one: docker node rm --force NODE
            Example:
              skep node approve --token ann
            """) { names, token }, async (arguments, tokens, cancellation) =>
        {
            var (nodes, all) = (arguments.GetValue(names) ?? [], arguments.GetValue(token));
            if (nodes is [_, ..] && all is not null)
                throw new CommandException("name either nodes or --token, not both");
            var lists = nodes is [] && all is null;
            var pending = await (lists ? tokens.ListPendingAsync(null, cancellation) : tokens.ApproveAsync(nodes, all, cancellation));
            if (lists || arguments.IsJson())
                TokenOutput.WritePending(pending, arguments.IsJson());
        });
    }

    private static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "Name of the token, such as that of its donor" };
        var expires = new Option<string>("--expires")
        {
            Description = "How long nodes can join. They stay afterwards",
            HelpName = CommonOptions.DurationValue,
            DefaultValueFactory = _ => "24h",
        };
        var uses = new Option<int?>("--uses") { Description = "How many nodes can join (default: any number)", HelpName = "count" };
        var labels = new Option<string[]>("--label") { Description = "Label for its nodes. Can be repeated", HelpName = "key=value" };
        var space = new Option<string?>("--namespace") { Description = "Namespace that gets its nodes", HelpName = "name" };
        var approve = new Option<bool>("--approve") { Description = "Its nodes get no tasks or keys until 'skep node approve'" };
        var untrusted = new Option<bool>("--untrusted") { Description = "Its nodes run only services that opt in, and get no secrets" };
        var quiet = new Option<bool>("--quiet", "-q") { Description = "Print only the token" };
        return Does(new("create", """
            Create a join token for workers. It is shown only once.
            Example:
              skep node token create rack-b --uses 20 --expires 1h --label rack=b
            """) { name, expires, uses, labels, space, approve, untrusted, quiet }, async (arguments, tokens, cancellation) =>
        {
            // A bare number could mean days as well as seconds.
            var duration = arguments.GetValue(expires)!;
            if (!Durations.TryParse(duration, out var lifetime, bareUnit: ""))
                throw new CommandException($"invalid duration '{duration}' for --expires: use a value such as 30m, 12h or 7d");
            if (arguments.GetValue(uses) < 1)
                throw new CommandException("--uses must be at least 1. Omit it to allow any number of nodes");
            var spec = new Types.NodeTokenSpec
            {
                Name = arguments.GetValue(name)!,
                LifetimeSeconds = (long)lifetime.TotalSeconds,
                MaxUses = arguments.GetValue(uses) ?? 0,
                Labels = ParseLabels(arguments.GetValue(labels) ?? []),
                Namespace = arguments.GetValue(space) ?? "",
                NeedsApproval = arguments.GetValue(approve),
                Untrusted = arguments.GetValue(untrusted),
            };
            TokenOutput.WriteCreated(await tokens.CreateAsync(spec, cancellation), arguments.IsJson(), arguments.GetValue(quiet));
        }, usesNamespace: true);
    }

    private static Command List()
    {
        var all = new Option<bool>("--all", "-a") { Description = "Include the tokens that skep created for its own hosts" };
        return Does(new("ls", "List join tokens with their nodes and running tasks. Example: skep node token ls --json") { all },
            async (arguments, tokens, cancellation) => TokenOutput.WriteList(
                [.. (await tokens.ListAsync(cancellation)).Where(token => !token.Spec.Automatic || arguments.GetValue(all))],
                arguments.IsJson()));
    }

    private static Command Revoke()
    {
        var names = new Argument<string[]>("NAME") { Description = "Token names", Arity = ArgumentArity.OneOrMore };
        var nodes = new Option<bool>("--nodes") { Description = "Also remove the nodes that have joined with it" };
        var (data, confirmation) = (new DataOption(), new Confirmation());
        return Does(new("revoke", """
            Revoke join tokens. Their nodes stay, unless you pass --nodes.
            Example:
              skep node token revoke ann --nodes
            """) { names, nodes, data.Option, confirmation.DryRun, confirmation.Yes }, async (arguments, tokens, cancellation) =>
        {
            var changes = await tokens.RevokeAsync(arguments.GetValue(names)!, arguments.GetValue(nodes), data.Of(arguments), cancellation);
            arguments.Finish(() => Json.Changes(changes));
        });
    }

    private static Dictionary<string, string> ParseLabels(string[] texts)
    {
        var labels = new Dictionary<string, string>();
        foreach (var text in texts)
        {
            if (text.Split('=', 2) is not [[_, ..] key, var value])
                throw new CommandException($"invalid label '{text}': use KEY=VALUE");
            labels[key] = value;
        }
        return labels;
    }

    /// <param name="usesNamespace">Whether the namespace that an admin has selected applies.</param>
    private static Command Does(
        Command command, Func<ParseResult, TokenOperations, CancellationToken, Task> work, bool usesNamespace = false)
    {
        command.Add(CommonOptions.Json());
        return command.Does(async (arguments, cancellation) =>
        {
            var context = arguments.Context();
            using var api = usesNamespace ? context.Connect() : context.ConnectToCluster();
            await work(arguments, new(context, api) { IsDryRun = arguments.IsDryRun() }, cancellation);
        });
    }
}
