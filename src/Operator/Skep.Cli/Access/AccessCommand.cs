using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Cli.Hosts;
using Skep.Docker.Access;
using Skep.Operations.Users;

namespace Skep.Cli.Access;

/// <summary>skep access lists, grants and revokes the users of the Docker API over TLS.</summary>
internal static class AccessCommand
{
    public static Command Create() => new("access", """
        Manage users and their roles (RBAC). The managers then serve the Docker API over TLS on port 2376. The cluster
        stores the users, so any admin can change them. Only the first grant needs cluster.yaml and ssh.

        Examples:
          skep access grant alice --role admin     writes alice.dockercontext, which alice imports
          skep access grant bob --namespace team-a
          skep access ls                           who has access, and until when
          skep access revoke alice                 also ends connections that are open
        """) { GrantCommand.Create(), List(), Revoke() };

    private static Command Revoke()
    {
        var name = new Argument<string>("NAME") { Description = "User name" };
        var options = new HostOptions();
        var command = new Command("revoke", """
            Revoke a user's access on all managers, which close open connections. Engines that serve TLS are restarted
            one at a time. The exit code is 1 if a host may still accept the user.

            Example:
              skep access revoke alice
            """) { name };
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            using var session = await OpenAsync(arguments, options, cancellation);
            Finish(arguments, await AccessOperations.RevokeAsync(session, arguments.GetValue(name)!, cancellation));
        });
    }

    private static Command List()
    {
        var options = new HostOptions();
        var command = new Command("ls", "List users, their roles and expiry dates. Example: skep access ls --json") { options.File, options.Json };
        options.Ssh.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            using var session = await OpenAsync(arguments, options, cancellation);
            var users = (await session.ReadAsync(migrates: false, cancellation)).Users;
            if (arguments.GetValue(options.Json))
                Console.WriteLine(new JsonArray([.. users.Select(ToJson)]).ToJsonString());
            else if (users.Count == 0)
                Console.WriteLine("No users have TLS access. To add one: skep access grant NAME");
            foreach (var user in arguments.GetValue(options.Json) ? [] : users)
            {
                var expired = user.Expires < DateTimeOffset.UtcNow ? $", expired. To renew: skep access grant {user.Name}" : "";
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                    $"{user.Name.PadRight(users.Max(other => other.Name.Length))}  until {user.Expires:yyyy-MM-dd}  as {user.Permit}{(user.HasToken ? ", by token" : "")}{expired}"));
            }
        });
    }

    public static JsonObject ToJson(ApiUser user) => new()
    {
        ["name"] = user.Name,
        ["role"] = user.Permit.Project.Length > 0 ? Permit.Deployer : Permit.NameOf(user.Permit.Role),
        ["namespace"] = user.Permit.Namespace,
        ["project"] = user.Permit.Project,
        ["token"] = user.HasToken,
        ["ends"] = user.Expires.ToUniversalTime().ToString("O", CultureInfo.InvariantCulture),
    };

    public static Task<AccessSession> OpenAsync(ParseResult arguments, HostOptions options, CancellationToken cancellation) =>
        AccessSession.OpenAsync(arguments.Context(), options.RequestOf(arguments), needsFile: arguments.IsGiven(options.File),
            cancellation);

    public static void Finish(ParseResult arguments, AccessResult result)
    {
        if (result.Change is not null && !arguments.IsJson())
            Console.WriteLine(result.Change);
        arguments.Finish(() => ToJson(result));
        result.ThrowIfFailed();
    }

    /// <summary>It has the fields that all commands on hosts have.</summary>
    internal static JsonObject ToJson(AccessResult result)
    {
        var json = result.Change is not null ? Json.Changes([result.Change]) : HostsJson(result);
        if (result.Variables is { } variables)
            json["environment"] = Json.Object(variables);
        return json;
    }

    private static JsonObject HostsJson(AccessResult result) => new()
    {
        ["cluster"] = result.Cluster.Cluster?.ID,
        ["managers"] = result.Cluster.Managers,
        ["workers"] = result.Cluster.Nodes - result.Cluster.Managers,
        ["differences"] = new JsonArray(),
        ["seconds"] = Json.Seconds(result.Elapsed),
        ["failures"] = Json.Object(result.Hosts.Failures),
        ["user"] = result.User is { } user ? ToJson(user) : new JsonObject { ["name"] = result.Name },
    };
}
