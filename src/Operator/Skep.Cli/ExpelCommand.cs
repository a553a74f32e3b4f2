using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Hosts;
using Skep.Operations;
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
        var options = new HostOptions();
        var command = new Command("expel", """
            Remove a compromised manager, and rotate the keys that it knew. This replaces the root CA, all node
            certificates, both join tokens and the unlock key. Containers keep running. What you must replace
            yourself, such as secrets, is listed at the end. On a terminal, it asks first, and then offers to run
            'skep cluster rotate-keys'.

            Examples:
              skep node expel db3         demote and remove db3, then rotate the keys
              skep node expel             rotate the keys after a node was removed
            """) { node, options.Json, options.DryRun, options.Yes, options.File };
        options.Ssh.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var (context, name) = (arguments.Context(), arguments.GetValue(node));
            var expel = new ExpelOperation(context, api, name);
            if (arguments.IsDryRun())
            {
                var changes = await expel.PlanAsync(cancellation);
                Console.WriteLine(arguments.IsJson() ? Json.Changes(changes).ToJsonString() : string.Join('\n', changes));
                Confirmation.ReportDryRun();
                return;
            }
            // Scripts have always run it without --yes.
            var asks = !Console.IsInputRedirected && !arguments.IsConfirmed();
            if (asks)
            {
                context.Report($"This will:\n  {string.Join("\n  ", await expel.PlanAsync(cancellation))}");
                context.Confirm();
            }
            var result = await expel.RunAsync(cancellation);
            Console.WriteLine(arguments.IsJson() ? ToJson(name, result).ToJsonString() : string.Join('\n', Advice(result.Secrets)));
            if (!asks || arguments.IsJson() || !await OfferRotationAsync(context, options.RequestOf(arguments), result, cancellation))
                context.Report(RotationAdvice(result.Host));
        });
    }

    internal static string RotationAdvice(SshTarget? removed) =>
        "The CA of the Docker API and the WireGuard keys are not rotated yet. If you use TLS access or the mesh, "
        + $"{(removed is null ? "" : $"remove {removed} from cluster.yaml, and ")}run: {RotateKeysOperation.Command}";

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
        var byAdvice = secrets.Where(name => !IsHelperKey(name)).ToLookup(name =>
            Array.Find(s_ownSecrets, own => name.StartsWith(own.Prefix, StringComparison.Ordinal)).Advice ?? "");
        if (byAdvice[""].ToList() is [_, ..] names)
            yield return $"  the contents of secrets: {Amounts.Shorten(names, MaxNames)}. See: docker secret ls";
        foreach (var own in byAdvice.Where(group => group.Key.Length > 0))
            yield return $"  {own.Key}";
        yield return "  credentials in the environment and configs of services, and in backups stored on a manager";
        yield return "The keys of encrypted overlay networks rotate automatically within 36 hours.";
    }

    /// <summary>Such a key ends with the command that has created it.</summary>
    private static bool IsHelperKey(string secret) => secret.StartsWith("skep-volumes_", StringComparison.Ordinal)
        && !secret.StartsWith("skep-volumes_backup-", StringComparison.Ordinal);

    /// <returns>Whether the keys were rotated. To decline is no error, because the node is expelled by now.</returns>
    private static async Task<bool> OfferRotationAsync(
        OperationContext context, HostRequest options, ExpelResult result, CancellationToken cancellation)
    {
        if (!HasHostKeys(options.File, result.ClusterId)
            || !Agreement.IsGiven("Plan the rotation of the API's CA and the WireGuard keys now?"))
            return false;
        var isDeclined = false;
        void Confirm()
        {
            isDeclined = !Agreement.IsGiven("Continue?");
            if (isDeclined)
                throw new CommandException("canceled");
        }
        try
        {
            await RotateKeysOperation.RunAsync(
                context with { Confirm = Confirm }, new(options) { Expelled = result.Host, StartsOver = true }, cancellation);
            return true;
        }
        catch (CommandException) when (isDeclined)
        {
            return false;
        }
        catch (CommandException)
        {
            context.Report(RotationAdvice(result.Host));
            throw;
        }
    }

    /// <summary>The file in this folder may be that of another cluster.</summary>
    private static bool HasHostKeys(string file, string clusterId)
    {
        try
        {
            return ClusterFile.Open(file) is var spec && spec.ClusterId == clusterId && RotateKeysOperation.HasKeys(spec);
        }
        catch (CommandException)
        {
            return false;
        }
    }
}
