using System.Globalization;
using System.Text.Json;
using Skep.Client;
using Skep.Docker;
using Skep.Docker.Json;

namespace Skep.Cli.Tokens;

/// <summary>Prints join tokens, and the nodes that await approval.</summary>
internal static class TokenOutput
{
    public static void WriteCreated(Types.NodeToken token, bool asJson, bool isQuiet)
    {
        if (asJson || isQuiet)
        {
            Console.WriteLine(asJson ? JsonSerializer.Serialize(token, GoJson.TypeOf<Types.NodeToken>()) : token.Token);
            return;
        }
        var kind = token.Spec.Untrusted ? "untrusted node" : "trusted node";
        var nodes = token.Spec.MaxUses > 0 ? Amounts.Say((token.Spec.MaxUses, kind)) : $"any number of {kind}s";
        Console.WriteLine($"""
            The token {token.ID} admits {nodes} until {Expiry(token)}. It is not shown again. To join:

                docker swarm join --token {token.Token} {token.Managers.FirstOrDefault("MANAGER:2377")}

            """);
        if (token.Spec.NeedsApproval)
            Console.WriteLine("Nodes then wait for: skep node approve");
        if (token.Spec.Untrusted)
            Console.WriteLine($"Services opt in with the constraint {NodeTrust.OptIn}");
    }

    public static void WriteList(IReadOnlyList<Types.NodeToken> tokens, bool asJson)
    {
        if (asJson)
            Console.WriteLine(JsonSerializer.Serialize(tokens, GoJson.TypeOf<IEnumerable<Types.NodeToken>>()));
        else if (tokens.Count == 0)
            Console.WriteLine("No join tokens. To create one: skep node token create NAME");
        else
            TextTable.Write(["NAME", "STATE", "EXPIRES", "USES", "READY", "PENDING", "TASKS", "NODES"], tokens.Select(Row));
    }

    public static void WritePending(IReadOnlyList<Types.Node> nodes, bool asJson)
    {
        if (asJson)
            Console.WriteLine(JsonSerializer.Serialize(nodes, GoJson.TypeOf<IEnumerable<Types.Node>>()));
        else if (nodes.Count == 0)
            Console.WriteLine("No node awaits approval.");
        else
            TextTable.Write(["NODE", "TOKEN", "CLAIMED HOSTNAME", "ADDRESS", "STATE"], nodes.Select(Row));
    }

    private static string[] Row(Types.NodeToken token) =>
    [
        token.ID,
        token.State,
        token.State == Types.NodeToken.Revoked ? "-" : Expiry(token),
        token.Spec.MaxUses > 0 ? $"{token.Used}/{token.Spec.MaxUses}" : $"{token.Used}",
        $"{token.ReadyNodes}/{token.NodeIDs.Count}",
        token.Spec.NeedsApproval ? $"{token.PendingNodes}" : "-",
        $"{token.RunningTasks}",
        (token.Spec.Untrusted ? "untrusted" : "trusted") + (token.Spec.NeedsApproval ? ", need approval" : "")
            + (token.Spec.Namespace is [_, ..] space ? $", in {space}" : "")
            + string.Concat((token.Spec.Labels ?? []).Select(label => $", {label.Key}={label.Value}")),
    ];

    private static string[] Row(Types.Node node) =>
    [
        node.Description.Hostname is [_, ..] name ? name : node.ID,
        node.Spec.Labels!.GetValueOrDefault(NodeTrust.TokenLabel, ""),
        node.Spec.Labels!.GetValueOrDefault(NodeTrust.HostnameLabel, ""),
        node.Status.Addr,
        node.Status.State.Name(),
    ];

    private static string Expiry(Types.NodeToken token) =>
        token.ExpiresAt.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
