using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;

namespace Skep.Cli;

/// <summary>skep expel [NODE] removes a manager that is no longer trusted, and replaces the root CA, the join tokens and the unlock key.</summary>
internal static class ExpelCommand
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan DemotionPatience = TimeSpan.FromSeconds(30);

    /// <summary>How long the command waits for the root rotation. A node that is away for longer only delays the rotation.</summary>
    private static readonly TimeSpan RotationPatience = TimeSpan.FromMinutes(3);

    public static Command Create(Option<string?> host)
    {
        var node = new Argument<string?>("NODE")
        {
            Description = "Node name or ID. Omit it if the node was already removed",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var json = CommonOptions.Json();
        var dryRun = CommonOptions.DryRun();
        var command = new Command("expel", """
            Remove a compromised manager, and rotate the keys that it knew. This replaces the root CA, all node
            certificates, both join tokens and the unlock key. Containers keep running. What you must replace
            yourself, such as secrets, is listed at the end.

            Examples:
              skep node expel db3         demote and remove db3, then rotate the keys
              skep node expel             rotate the keys after a node was removed
            """) { node, json, dryRun };
        command.Does((arguments, cancellation) => arguments.GetValue(dryRun)
            ? PreviewAsync(arguments.GetValue(host), arguments.GetValue(node), arguments.GetValue(json), cancellation)
            : RunAsync(arguments.GetValue(host), arguments.GetValue(node), arguments.GetValue(json), cancellation));
        return command;
    }

    private static async Task PreviewAsync(string? host, string? name, bool asJson, CancellationToken cancellation)
    {
        using var api = DockerApi.Connect(host);
        var changes = new List<string>();
        if (name is not null)
        {
            var node = await api.Nodes.GetAsync(name, cancellation);
            if (node.ManagerStatus is not null
                && (await api.Nodes.ListAsync(cancellation, Filter.Managers)).All(manager => manager.ID == node.ID))
                throw new CommandException($"cannot expel {node.Description.Hostname}, the only manager. Promote another node first: docker node promote NODE");
            changes.Add($"{(node.ManagerStatus is null ? "remove" : "demote and remove")} node {node.Description.Hostname}");
        }
        changes.Add("rotate the root CA and both join tokens");
        if ((await api.Swarm.GetAsync(cancellation)).Spec.EncryptionConfig.AutoLockManagers)
            changes.Add("rotate the unlock key");
        Console.WriteLine(asJson ? ChangeList.ToJson(changes) : string.Join('\n', changes));
        Confirmation.ReportDryRun();
    }

    private static async Task RunAsync(string? host, string? node, bool asJson, CancellationToken cancellation)
    {
        using var api = DockerApi.Connect(host);
        void Say(string line)
        {
            if (!asJson)
                Console.WriteLine(line);
        }

        if (node is not null)
        {
            await RemoveAsync(api, node, Say, cancellation);
            Say($"node {node} is removed, and its certificate is no longer accepted");
        }
        var isLocked = await RotateAsync(api, cancellation);
        Say(isLocked ? "rotated the join tokens and the unlock key. See: docker swarm join-token, docker swarm unlock-key"
            : "rotated the join tokens. See: docker swarm join-token");
        var isRotated = await FollowRotationAsync(api, Say, cancellation);
        var secrets = (await api.Secrets.ListAsync(cancellation)).Select(secret => secret.Spec.Name).Order(StringComparer.Ordinal).ToList();
        if (asJson)
        {
            Console.WriteLine(new JsonObject
            {
                ["removed"] = node,
                ["join_tokens_rotated"] = true,
                ["unlock_key_rotated"] = isLocked,
                ["root_ca_rotated"] = isRotated,
                ["secrets_it_could_read"] = new JsonArray([.. secrets.Select(name => (JsonNode)name)]),
            }.ToJsonString());
            return;
        }
        Say("The node could read the following, so replace them yourself:");
        if (secrets.Count > 0)
            Say($"  the contents of secrets: {string.Join(", ", secrets.Take(10))}{(secrets.Count > 10 ? $" and {secrets.Count - 10} more (docker secret ls)" : "")}");
        Say("  credentials in the environment and configs of services, and in backups stored on that host");
        Say("  (the keys of encrypted overlay networks rotate automatically within 36 hours)");
    }

    private static async Task RemoveAsync(DockerApi api, string name, Action<string> say, CancellationToken cancellation)
    {
        if ((await api.Nodes.GetAsync(name, cancellation)).ManagerStatus is not null)
        {
            say($"demoting {name} …");
            await api.Nodes.UpdateAsync(name, spec => spec.Role = "worker", cancellation);
        }
        // The node can be removed only when the demotion is complete.
        for (var began = DateTime.UtcNow; ; await Task.Delay(Poll, cancellation))
        {
            try
            {
                await api.Nodes.ForceRemoveAsync(name, cancellation);
                return;
            }
            catch (DockerException e) when (e.Error == DockerError.StillManager && DateTime.UtcNow - began < DemotionPatience)
            {
                // The demotion is not complete yet.
            }
        }
    }

    /// <returns>Whether there is an unlock key.</returns>
    private static async Task<bool> RotateAsync(DockerApi api, CancellationToken cancellation)
    {
        var isLocked = (await api.Swarm.GetAsync(cancellation)).Spec.EncryptionConfig.AutoLockManagers;
        await api.Swarm.RotateAsync(unlockKey: isLocked, cancellation);
        return isLocked;
    }

    private static async Task<bool> FollowRotationAsync(DockerApi api, Action<string> say, CancellationToken cancellation)
    {
        var told = "";
        for (var began = DateTime.UtcNow; ; await Task.Delay(Poll, cancellation))
        {
            var cluster = await api.Swarm.GetAsync(cancellation);
            if (!cluster.RootRotationInProgress)
            {
                say("rotated the root CA and all node certificates");
                return true;
            }
            if (DateTime.UtcNow - began > RotationPatience)
            {
                say(
                    "the root CA rotation is waiting for nodes that are down. Start them, or remove them with docker "
                    + "node rm");
                return false;
            }
            var next = cluster.TLSInfo.CertIssuerPublicKey ?? [];
            var nodes = await api.Nodes.ListAsync(cancellation);
            var news =
                "rotating the root CA: "
                + $"{nodes.Count(node => next.SequenceEqual(node.Description.TLSInfo.CertIssuerPublicKey ?? []))} of "
                + $"{nodes.Count} nodes have a new certificate";
            if (news != told)
                say(told = news);
        }
    }
}
