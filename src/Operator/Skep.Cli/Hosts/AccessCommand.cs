using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts;
using Skep.Hosts.Access;

namespace Skep.Cli.Hosts;

/// <summary>skep access gives colleagues a way to the cluster with TLS, and takes it back.</summary>
internal static class AccessCommand
{
    public static Command Create() => new("access", """
        Manage users and their roles (RBAC). The managers then serve the Docker API over TLS on port 2376. A user
        without a role is an admin, and so has root access to all hosts.

        Examples:
          skep access grant alice                  writes alice.dockercontext, which alice imports
          skep access grant bob --namespace team-a
          skep access ls                           who has access, and until when
          skep access revoke alice                 also ends connections that are open
        """) { Grant(), List(), Revoke() };

    private static Command Grant()
    {
        var name = new Argument<string>("NAME") { Description = "User name" };
        var days = CommonOptions.Days("--days", "Days until the certificate expires", 365);
        var host = new Option<string?>("--address")
        {
            Description =
                "Hostname or IP address at which the user reaches the managers (default: that of a manager)",
            HelpName = "host",
        };
        var pem = new Option<string?>("--pem")
        {
            Description = "Write ca.pem, cert.pem and key.pem to this directory instead, for DOCKER_CERT_PATH",
            HelpName = "dir",
        };
        var role = new Option<string?>("--role")
        {
            Description =
                $"One of {Permit.RoleNames} (default: developer in a namespace; otherwise the user's current role, or admin)",
        };
        var space = new Option<string?>("--namespace") { Description = "Limit the user to this namespace" };
        var byToken = new Option<bool>("--token")
        {
            Description = "Issue a token instead of a certificate, for the team dashboard and for scripts",
        };
        var command = new Command("grant", """
            Grant a user access, or renew their certificate.

            Examples:
              skep access grant alice
              skep access grant ci --days 30 --pem ./certs
              skep access grant bob --namespace team-a --role developer
              skep access grant carol --role viewer --token
            """) { name, role, space, byToken, days, host, pem };
        return Runnable(command, (arguments, options, text, cancellation) =>
        {
            if (arguments.GetValue(days) is not (> 0 and <= 3650))
                throw new CommandException("--days must be between 1 and 3650");
            if (arguments.GetValue(byToken) && arguments.GetValue(pem) is not null)
                throw new CommandException("--pem and --token cannot be used together");
            var file = options.ExistingFile(arguments);
            var spec = ClusterFile.Parse(text, file, Environment.GetEnvironmentVariable);
            var (person, token) = (arguments.GetValue(name)!, arguments.GetValue(byToken) ? RandomNumberGenerator.GetHexString(48, lowercase: true) : null);
            var permit = PermitOf(arguments.GetValue(role), arguments.GetValue(space), PeopleOf(spec).FirstOrDefault(known => known.Name == person).Permit);
            if (spec.HasStockManagers && (permit != Permit.All || token is not null))
                throw new CommandException(
                    "stock managers do not support roles, namespaces or tokens. To migrate to Skep's managers: skep "
                    + "cluster adopt");
            if (arguments.GetValue(options.DryRun))
            {
                var enablesTls = spec.Tls == TlsPlaces.None ? $", and the managers would be restarted one at a time to serve TLS on port {HostAccess.Port}" : "";
                return Preview($"{person} would get access as {permit} for {Amounts.Say((arguments.GetValue(days), "day"))}{enablesTls}.");
            }
            if (spec.Tls == TlsPlaces.None)
            {
                text = ClusterFile.Set(text, "tls", "managers");
                TextFile.Write(file, text);
            }
            var folder = AccessFolder.Create(AccessFolder.PathOf(spec.Name), DateTimeOffset.UtcNow);
            var (certificate, key) = folder.Grant(person, arguments.GetValue(days), DateTimeOffset.UtcNow, permit, token);
            var standing = permit == Permit.All ? "" : $"{person} is {permit}. ";
            return (text, async managers =>
            {
                var addresses = managers.Select(manager => manager.Host).ToList();
                if (arguments.GetValue(host) is { } given)
                    addresses = [given, .. addresses.Where(address => address != given)];
                if (token is not null)
                    return standing + await WriteTokenAsync($"{person}.docker", token, folder.Authority, addresses[0], cancellation);
                if (arguments.GetValue(pem) is { } pemFolder)
                {
                    Directory.CreateDirectory(pemFolder);
                    foreach (var (part, content) in ((string, string)[])[("ca.pem", folder.Authority), ("cert.pem", certificate), ("key.pem", key)])
                        await WriteSecretAsync(Path.Combine(pemFolder, part), System.Text.Encoding.UTF8.GetBytes(content), cancellation);
                    return $"{standing}With the files in {pemFolder}: DOCKER_HOST=tcp://{addresses[0]}:{HostAccess.Port} DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH={pemFolder} docker node ls";
                }
                var context = $"{person}.dockercontext";
                await WriteSecretAsync(context, ContextFile.Create(spec.Name, addresses, folder.Authority, certificate, key), cancellation);
                return $"{standing}{context} contains a private key: send it to {person} securely. To use it: docker "
                    + $"context import {spec.Name} {context} && docker context use {spec.Name}";
            }
            );
        });
    }

    private static Command Revoke()
    {
        var name = new Argument<string>("NAME") { Description = "User name" };
        var command = new Command("revoke", """
            Revoke a user's access. Managers close open connections at once. Engines that serve TLS are restarted one
            at a time.

            Example:
              skep access revoke alice
            """) { name };
        return Runnable(command, (arguments, options, text, _) =>
        {
            var spec = ClusterFile.Parse(text, options.ExistingFile(arguments), Environment.GetEnvironmentVariable);
            var (path, person) = (AccessFolder.PathOf(spec.Name), arguments.GetValue(name)!);
            if (spec.Tls == TlsPlaces.None && !Directory.Exists(path))
                throw new CommandException($"'{person}' has no access: no user has been granted access to this cluster");
            var folder = AccessFolder.Open(path);
            if (arguments.GetValue(options.DryRun))
            {
                return folder.People.Any(known => known.Name == person)
                    ? Preview($"The access of {person} would be revoked.")
                    : throw new CommandException($"no such user: '{person}'. See: skep access ls");
            }
            folder.Revoke(person);
            return (text, _ => Task.FromResult($"Revoked the access of {arguments.GetValue(name)}."));
        });
    }

    private static Command List()
    {
        var options = new HostOptions();
        return new Command("ls", "List users, their roles and expiry dates. Example: skep access ls --json") { options.File, options.Json }.Does(async (arguments, cancellation) =>
        {
            var file = options.ExistingFile(arguments);
            var spec = ClusterFile.Open(file);
            var people = PeopleOf(spec);
            if (arguments.GetValue(options.Json))
                Console.WriteLine(new JsonArray([.. people.Select(person => (JsonNode)new JsonObject { ["name"] = person.Name, ["role"] = Permit.NameOf(person.Permit.Role), ["namespace"] = person.Permit.Namespace, ["ends"] = person.Ends.ToUniversalTime().ToString("O", CultureInfo.InvariantCulture) })]).ToJsonString());
            else if (people.Count == 0)
                Console.WriteLine("No users have TLS access. To add one: skep access grant NAME");
            else
            {
                foreach (var (name, ends, permit) in people)
                    Console.WriteLine($"{name.PadRight(people.Max(person => person.Name.Length))}  until {ends.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)}{(permit == Permit.All ? "" : $"  as {permit}")}{(ends < DateTimeOffset.UtcNow ? ", expired. To renew: skep access grant " + name : "")}");
            }
        });
    }

    /// <param name="change">Changes who has access. It returns the text of cluster.yaml, and what is left to do when the hosts know: that gets the managers, and says what the user should know.</param>
    private static Command Runnable(Command command, Func<ParseResult, HostOptions, string, CancellationToken, (string Text, Func<IReadOnlyList<SshTarget>, Task<string>> Finish)> change)
    {
        var options = new HostOptions();
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var file = options.ExistingFile(arguments);
            var (text, finish) = change(arguments, options, ClusterFile.Read(file), cancellation);
            if (arguments.GetValue(options.DryRun))
            {
                var preview = await finish([]);
                Console.WriteLine(arguments.GetValue(options.Json)
                    ? ChangeList.ToJson([preview])
                    : preview);
                Confirmation.ReportDryRun();
                return;
            }
            var spec = ClusterFile.Parse(text, file, Environment.GetEnvironmentVariable);
            var run = new HostRun(arguments, options, spec, file);
            await run.MakeAsync(all => all.Tls == TlsPlaces.All ? all.Hosts : all.Managers, cancellation);
            CommonOptions.TextOutput(arguments.GetValue(options.Json)).WriteLine("\n" + await finish(run.Reachable));
        });
    }

    /// <summary>The result of a dry run: no new cluster.yaml, and what would happen.</summary>
    private static (string Text, Func<IReadOnlyList<SshTarget>, Task<string>> Finish) Preview(string change) =>
        ("", _ => Task.FromResult(change));

    private static IReadOnlyList<(string Name, DateTimeOffset Ends, Permit Permit)> PeopleOf(ClusterSpec spec) =>
        Directory.Exists(AccessFolder.PathOf(spec.Name)) ? AccessFolder.Open(AccessFolder.PathOf(spec.Name)).People : [];

    /// <param name="former">Null for somebody new. A renewal must not make an admin of a viewer.</param>
    private static Permit PermitOf(string? role, string? space, Permit? former)
    {
        try
        {
            var permit = role is null && space is null ? former ?? Permit.All : Permit.Of(role, space);
            return permit is { Role: Role.Admin, Namespace.Length: > 0 } ? throw new FormatException(
                "an admin cannot be limited to a namespace. The highest role in a namespace is operator") : permit;
        }
        catch (FormatException e)
        {
            throw new CommandException(e.Message);
        }
    }

    /// <summary>Writes a folder of settings with which the docker command sends the token.</summary>
    private static async Task<string> WriteTokenAsync(string folder, string token, string authority, string manager, CancellationToken cancellation)
    {
        Directory.CreateDirectory(folder);
        var settings = new JsonObject { ["HttpHeaders"] = new JsonObject { ["Authorization"] = $"Bearer {token}" } };
        foreach (var (part, content) in ((string, string)[])[("ca.pem", authority), ("config.json", settings.ToJsonString() + "\n"), ("token", token + "\n")])
            await WriteSecretAsync(Path.Combine(folder, part), System.Text.Encoding.UTF8.GetBytes(content), cancellation);
        return $"The token for the team dashboard is in {Path.Combine(folder, "token")}. For docker: "
            + $"DOCKER_CONFIG={folder} DOCKER_HOST=tcp://{manager}:{HostAccess.Port} DOCKER_TLS_VERIFY=1 docker "
            + "service ls";
    }

    private static async Task WriteSecretAsync(string file, byte[] content, CancellationToken cancellation)
    {
        File.Delete(file);
        await using var output = new FileStream(file, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite });
        await output.WriteAsync(content, cancellation);
    }
}
