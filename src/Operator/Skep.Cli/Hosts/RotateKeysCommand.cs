using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Access;
using Skep.Hosts.Rotation;
using Skep.Operations.Clusters;

namespace Skep.Cli.Hosts;

/// <summary>skep cluster rotate-keys replaces the keys that <see cref="ExpelCommand"/> cannot reach without ssh.</summary>
internal static class RotateKeysCommand
{
    public static Command Create(Option<string?> host)
    {
        var options = new HostOptions();
        var only = new Option<string?>("--only")
        {
            Description = "Rotate only one kind of key: api-ca or wireguard",
            HelpName = "keys",
        }.AcceptOnlyFromAmong("api-ca", "wireguard");
        var command = new Command("rotate-keys", """
            Replace the CA of the Docker API and the WireGuard keys. Use it after an admin has left, or a backup was
            stolen. It needs cluster.yaml, and ssh to all hosts. All TLS credentials and tokens stop working, and the
            plan says how to issue them again. If it is interrupted, run it again. For the nodes' CA and the join tokens,
            use 'skep node expel'.

            Examples:
              skep cluster rotate-keys --dry-run           what would restart, and whose credentials would end
              skep cluster rotate-keys
              skep cluster rotate-keys --only wireguard    all credentials keep working
            """) { only, options.File, options.Data.Option, options.Json, options.Yes, options.DryRun };
        options.Ssh.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            HostOptions.RefuseHost(arguments, host);
            var keys = arguments.GetValue(only) switch
            {
                null => RotatedKeys.All,
                "wireguard" => RotatedKeys.WireGuard,
                _ => RotatedKeys.ApiAuthority,
            };
            var result = await RotateKeysOperation.RunAsync(arguments.Context(), new(options.RequestOf(arguments), keys), cancellation);
            arguments.Finish(() => ToJson(result, arguments.IsDryRun()));
        });
    }

    internal static JsonObject ToJson(RotateKeysResult result, bool isDryRun)
    {
        var json = Json.HostChanges(result.Changes);
        json["api_ca_rotated"] = !isDryRun && result.Keys.HasFlag(RotatedKeys.ApiAuthority);
        json["wireguard_keys_rotated"] = !isDryRun && result.Keys.HasFlag(RotatedKeys.WireGuard);
        json["users_to_grant_again"] = Json.Array(result.Users.Select(AccessCommand.ToJson));
        json["seconds"] = Json.Seconds(result.Elapsed);
        return json;
    }
}
