using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Operations.Clusters;

namespace Skep.Cli;

/// <summary>skep expel [NODE] removes a manager that is no longer trusted, and replaces the root CA, the join tokens and the unlock key.</summary>
internal static class ExpelCommand
{
    private const string BackupAdvice =
        "the backup key and the storage's credentials: write a new key file, then run "
        + "skep volume enable-backups --to NEW_STORAGE --key-file FILE";

    /// <summary>Users must not edit these secrets, so each has a command instead.</summary>
    private static readonly (string Prefix, string Advice)[] s_ownSecrets =
    [
        ("skep-backup_", BackupAdvice),
        ("skep-volumes_", BackupAdvice),
        (Wire.FollowedRepository.Prefix, "the tokens and keys for GitOps: repeat skep deploy --follow with new ones"),
        ($"{Routes.EdgeNames.Stack}_", "the private keys of your TLS certificates: skep edge certificate order HOSTNAME --force. "
            + "The proxy's internal CA is not rotated, so remove its root from your clients"),
        ($"{Docker.ExecAgent.Stack}_",
            $"the keys of the exec agents, which start again on demand: docker stack rm {Docker.ExecAgent.Stack}"),
    ];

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
        return command.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var expel = new ExpelOperation(arguments.Context(), api, arguments.GetValue(node));
            if (arguments.IsDryRun())
            {
                var changes = await expel.PlanAsync(cancellation);
                Console.WriteLine(arguments.IsJson() ? Json.Changes(changes).ToJsonString() : string.Join('\n', changes));
                Confirmation.ReportDryRun();
                return;
            }
            var result = await expel.RunAsync(cancellation);
            Console.WriteLine(arguments.IsJson()
                ? ToJson(arguments.GetValue(node), result).ToJsonString()
                : string.Join('\n', Advice(result.Secrets)));
        });
    }

    internal static JsonObject ToJson(string? node, ExpelResult result) => new()
    {
        ["removed"] = node,
        ["join_tokens_rotated"] = true,
        ["unlock_key_rotated"] = result.IsUnlockKeyRotated,
        ["root_ca_rotated"] = result.IsRootRotated,
        ["secrets_it_could_read"] = Json.Array(result.Secrets),
    };

    internal static IEnumerable<string> Advice(IReadOnlyList<string> secrets)
    {
        const int MaxNames = 10;
        yield return "Whoever controlled a manager could also read the following, so replace them yourself:";
        var byAdvice = secrets.ToLookup(name =>
            Array.Find(s_ownSecrets, own => name.StartsWith(own.Prefix, StringComparison.Ordinal)).Advice ?? "");
        if (byAdvice[""].ToList() is [_, ..] names)
            yield return $"  the contents of secrets: {Amounts.Shorten(names, MaxNames)}. See: docker secret ls";
        foreach (var own in byAdvice.Where(group => group.Key.Length > 0))
            yield return $"  {own.Key}";
        yield return "  credentials in the environment and configs of services, and in backups stored on that host";
        yield return "The keys of encrypted overlay networks rotate automatically within 36 hours.";
        yield return "The CA of the Docker API is not rotated. If you use TLS access, limit port 2376 to known addresses.";
    }
}
