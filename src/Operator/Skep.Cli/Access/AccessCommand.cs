using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Docker.Access;

namespace Skep.Cli.Access;

/// <summary>skep access lists, grants and revokes the users of the Docker API over TLS.</summary>
internal static class AccessCommand
{
    public static Command Create(Option<string?> host) => new("access", """
        Manage users and their roles (RBAC). The managers then serve the Docker API over TLS on port 2376. The cluster
        stores the users, so any admin can change them. Only the first grant needs cluster.yaml and ssh.

        Examples:
          skep access grant alice --role admin     writes alice.dockercontext, which alice imports
          skep access grant bob --namespace team-a
          skep access ls                           who has access, and until when
          skep access revoke alice                 also ends connections that are open
        """) { GrantCommand.Create(host), List(host), Revoke(host) };

    private static Command Revoke(Option<string?> host)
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
            var (user, isDryRun) = (arguments.GetValue(name)!, arguments.GetValue(options.DryRun));
            using var session = await AccessSession.OpenAsync(arguments, options, arguments.GetValue(host), cancellation);
            var users = await session.ReadAsync(migrates: !isDryRun, cancellation);
            var unknown = new CommandException($"no such user: '{user}'. Users with access: {string.Join(", ", users.Credentials.Keys.Order(StringComparer.Ordinal).DefaultIfEmpty("none"))}");
            var isListed = users.Credentials.ContainsKey(user);
            if (isDryRun)
            {
                session.ReportDryRun(isListed ? $"The access of {user} would be revoked." : throw unknown);
                return;
            }
            // Admins who revoke themselves lose this connection.
            var summary = await session.SummaryAsync(cancellation);
            if (isListed)
                await session.Users.RevokeAsync(user, cancellation);
            // A revocation that missed a host is finished by repeating it.
            var hosts = await session.UpdateHostsAsync(users, cancellation);
            if (!isListed && !hosts.WereChanged && hosts.Failures.Count == 0)
                throw unknown;
            session.Report(summary, new() { ["name"] = user }, hosts);
            hosts.ThrowIfFailed($"{user} is not in the cluster's list now, but these hosts may still accept that user", $"skep access revoke {user}");
            session.Output.WriteLine($"Revoked the access of {user}.");
            if (users.Users.Where(other => other.Permit == Permit.All).Select(other => other.Name).SequenceEqual([user]))
                Console.Error.WriteLine("warning: that was the last admin with TLS access. The next grant needs ssh and cluster.yaml");
        });
    }

    private static Command List(Option<string?> host)
    {
        var options = new HostOptions();
        var command = new Command("ls", "List users, their roles and expiry dates. Example: skep access ls --json") { options.File, options.Json };
        options.Ssh.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            using var session = await AccessSession.OpenAsync(arguments, options, arguments.GetValue(host), cancellation);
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
}
