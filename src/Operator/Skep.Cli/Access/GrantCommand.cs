using System.CommandLine;
using System.Globalization;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts.Access;

namespace Skep.Cli.Access;

/// <summary>skep access grant issues a user's credential. Options that are left out keep their values.</summary>
internal sealed class GrantCommand(Option<string?> host)
{
    private readonly Argument<string> _name = new("NAME") { Description = "User name" };
    private readonly Option<int> _days = CommonOptions.Days("--days", "Days until the credential expires. A renewal keeps the former number", GrantRequest.DefaultDays);
    private readonly Option<string?> _address = new("--address")
    {
        Description = "Hostname or IP address at which the user reaches the managers (default: that of a manager)",
        HelpName = "host",
    };
    private readonly Option<string?> _pem = new("--pem")
    {
        Description = "Write ca.pem, cert.pem and key.pem to this directory instead, for DOCKER_CERT_PATH",
        HelpName = "dir",
    };
    private readonly Option<string?> _role = new("--role")
    {
        Description = $"One of {Permit.RoleNames} (default for a new user: developer in a namespace, otherwise admin)",
    };
    private readonly Option<string?> _namespace = new("--namespace") { Description = "Limit the user to this namespace. Pass '' for the whole cluster" };
    private readonly Option<string?> _project = new("--project")
    {
        Description = "Make the user a deployer, who can only push this project's images and deploy it",
        HelpName = "name",
    };
    private readonly Option<bool> _token = new("--token") { Description = "Issue a token instead of a certificate, for the team dashboard and for scripts" };
    private readonly HostOptions _options = new();

    public static Command Create(Option<string?> host)
    {
        var grant = new GrantCommand(host);
        var command = new Command("grant", """
            Grant a user access, change their role, or renew it. Options that you leave out keep their values. The user
            gets a new credential, and the former one stops working.

            Examples:
              skep access grant alice --role admin
              skep access grant bob --namespace team-a --role developer
              skep access grant ci --project shop --days 90 --pem certs
              skep access grant carol --role viewer --token
            """) { grant._name, grant._role, grant._namespace, grant._project, grant._token, grant._days, grant._address, grant._pem };
        grant._options.AddTo(command);
        return command.Does(grant.RunAsync);
    }

    private async Task RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var request = RequestOf(arguments);
        using var session = await AccessSession.OpenAsync(arguments, _options, arguments.GetValue(host), cancellation);
        var grant = request.Resolve(await session.ReadAsync(migrates: false, cancellation));
        await CheckAsync(grant, session, cancellation);
        if (arguments.GetValue(_options.DryRun))
        {
            var enablesTls = session.ServesTls ? "" : $", and the managers would be restarted one at a time to serve TLS on port {HostAccess.Port}";
            session.ReportDryRun($"{grant.Name} would get access as {grant.Permit} for {Amounts.Say((grant.Days, "day"))}{enablesTls}.");
            return;
        }
        var (authority, users) = await session.EnableTlsAsync(cancellation);
        grant = request.Resolve(users);
        var credential = Credential.Issue(grant, DateTimeOffset.UtcNow);
        var managers = await session.ManagersAsync(cancellation);
        if (arguments.GetValue(_address) is { } given)
            managers = [given, .. managers.Where(manager => manager != given)];
        var files = new CredentialFiles(grant.Name, credential, authority, session.Name, managers, arguments.GetValue(_pem));
        // Admins who renew themselves lose this connection, so all else is read before.
        var summary = await session.SummaryAsync(cancellation);
        await files.ReplaceAsync(() => session.Users.GrantAsync(grant.Name, credential, users.Credentials.GetValueOrDefault(grant.Name), cancellation));

        var user = new ApiUser(grant.Name, PersonCertificate.ReadAll(credential.Certificate)[0]);
        var former = users.Find(grant.Name);
        if (former is null && request is { Role: null } && grant.Permit == Permit.All)
            Console.Error.WriteLine($"warning: {grant.Name} is a new user without --role, and so is an admin, with root access to all hosts. If that was a typo: skep access revoke {grant.Name}");
        if (former is null && request.Namespace is null && Environment.GetEnvironmentVariable("SKEP_NAMESPACE") is [_, ..] current)
        {
            Console.Error.WriteLine($"warning: SKEP_NAMESPACE does not apply here, so {grant.Name} has the whole cluster. "
                + $"To limit that user, repeat this with: --namespace {current}");
        }
        session.Output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{grant.Name} is {grant.Permit} until {user.Expires:yyyy-MM-dd}")
            + (former is null ? "." : $"{(former.Permit == grant.Permit ? "" : $", and was {former.Permit}")}. The former {(former.HasToken ? "token" : "certificate")} no longer works."));
        session.Output.WriteLine(files.Usage);
        var hosts = await session.UpdateHostsAsync(users, cancellation);
        session.Report(summary, AccessCommand.ToJson(user), hosts);
        hosts.ThrowIfFailed("these hosts do not know of the change yet", "skep apply");
    }

    private GrantRequest RequestOf(ParseResult arguments)
    {
        var hasPem = arguments.GetValue(_pem) is not null;
        return arguments.GetValue(_token) && hasPem ? throw new CommandException("--pem and --token cannot be used together") : new(arguments.GetValue(_name)!)
        {
            Role = arguments.GetValue(_role),
            Project = arguments.GetValue(_project),
            Namespace = arguments.GetValue(_namespace),
            HasToken = arguments.IsGiven(_token) || hasPem ? arguments.GetValue(_token) : null,
            Days = arguments.IsGiven(_days) ? arguments.GetValue(_days) : null,
        };
    }

    private static async Task CheckAsync(Grant grant, AccessSession session, CancellationToken cancellation)
    {
        if ((grant.Permit != Permit.All || grant.HasToken) && !await session.Api.IsSkepAsync(cancellation))
            throw new CommandException("stock managers do not support roles, namespaces or tokens. To migrate to Skep's managers: skep cluster adopt");
        if (grant.Permit.Namespace is [_, ..] space && session.Spec?.Namespaces.Any(listed => listed.Name == space) != true
            && await session.Api.FindAsync<Types.ClusterNamespace>($"/skep/namespaces/{space}", cancellation) is null)
            Console.Error.WriteLine($"warning: there is no namespace {space}, so {grant.Name} can do nothing yet. To create it: skep namespace create {space}");
    }
}
