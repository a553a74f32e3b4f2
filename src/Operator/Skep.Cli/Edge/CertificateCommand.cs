using System.CommandLine;
using Skep.Client;
using Skep.Edge.Certificates;
using Skep.Operations.Addons;

namespace Skep.Cli.Edge;

/// <summary>skep edge certificate: those that do not come by themselves.</summary>
internal static class CertificateCommand
{
    public static Command Create(Option<string?> host)
    {
        var command = new Command("certificate", """
            Manage TLS certificates.

            Examples:
              skep edge certificate add fullchain.pem privkey.pem
              skep edge certificate order '*.example.com' example.com --dns /etc/skep/dns-record
              skep edge certificate root >skep-root.crt
            """);
        command.Subcommands.Add(CreateAdd(host));
        command.Subcommands.Add(CreateOrder(host));
        command.Subcommands.Add(CreateRemove(host));
        command.Subcommands.Add(CreateRoot(host));
        return command;
    }

    /// <summary>The name as certificates have it.</summary>
    public static string HostnameOf(string text)
    {
        try
        {
            var name = Routes.Hostname.ToAscii(text).ToLowerInvariant().TrimEnd('.');
            return Uri.CheckHostName(name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name) == UriHostNameType.Dns
                ? name
                : throw new FormatException();
        }
        catch (FormatException)
        {
            throw new CommandException($"invalid hostname '{text}'");
        }
    }

    private static Command CreateRemove(Option<string?> host)
    {
        var name = new Argument<string>("NAME") { Description = "One of the certificate's hostnames, such as '*.example.com'" };
        var (confirmation, json) = (new Confirmation(), CommonOptions.Json());
        return new Command("rm", """
            Remove a certificate with its key. Routes that it covered get a new one from the CA.
            """) { name, confirmation.DryRun, confirmation.Yes, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var changes = await new CertificateOperations(arguments.Context(), api)
                .RemoveAsync(HostnameOf(arguments.GetRequiredValue(name)), arguments.IsDryRun(), cancellation);
            arguments.Finish(() => Json.Changes(changes));
        });
    }

    private static Command CreateAdd(Option<string?> host)
    {
        var file = new Argument<string>("FILE") { Description = "PEM file with the certificate and its chain" };
        var key = new Argument<string?>("KEY") { Description = "PEM file with the private key, unless FILE contains it", Arity = ArgumentArity.ZeroOrOne };
        return new Command("add", """
            Add your own certificate. It is used for all its hostnames, and replaces one for the same hostnames.
            """) { file, key }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            await new CertificateOperations(arguments.Context(), api)
                .AddAsync(arguments.GetRequiredValue(file), arguments.GetValue(key), cancellation);
        });
    }

    private static Command CreateOrder(Option<string?> host)
    {
        var names = new Argument<string[]>("NAME")
        {
            Description = "Hostname such as app.example.com, or a wildcard such as '*.example.com'",
            Arity = ArgumentArity.OneOrMore,
        };
        var dns = new Option<string?>("--dns")
        {
            Description =
                "Program that sets the TXT record. It is called as COMMAND present|cleanup NAME VALUE, like lego's exec "
                + "provider",
            HelpName = "command",
        };
        var wait = CommonOptions.Seconds("--dns-wait", "How long to wait for a new DNS record to propagate", 30);
        var (authority, account) = (new AuthorityOptions(), new ExternalAccountOptions());
        var force = new Option<bool>("--force") { Description = "Replace a certificate that is not due for renewal" };
        return new Command("order", """
            Request a certificate now, without waiting for the next retry. With --dns, this machine answers a DNS-01
            challenge, which works for wildcards and for hostnames that are not public. Run that command daily from
            cron: it renews the certificate when that is due.
            """) { names, dns, wait, force, authority.Directory, authority.IsStaging, authority.Email, account.KeyId, account.KeyFile }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var (certificates, wanted) = (new CertificateOperations(arguments.Context(), api),
                arguments.GetRequiredValue(names).Select(HostnameOf).Distinct().ToList());
            if (arguments.GetValue(dns) is { } command)
            {
                var issuer = authority.Of(arguments).Resolve() with { Account = account.Of(arguments)?.Read() };
                var propagation = TimeSpan.FromSeconds(Math.Max(0, arguments.GetValue(wait)));
                await certificates.OrderByDnsAsync(wanted, issuer, command, propagation, arguments.GetValue(force), cancellation);
                return;
            }
            if (Array.Find<Option>([authority.Directory, authority.IsStaging, authority.Email, account.KeyId], option => arguments.IsGiven(option)) is { } ignored)
                throw new CommandException($"{ignored.Name} applies only with --dns. To change the proxy's CA: skep edge up {ignored.Name} …");
            await certificates.RequestAsync(wanted, arguments.GetValue(force), cancellation);
        });
    }

    private static Command CreateRoot(Option<string?> host) =>
        new Command("root", """
            Print the root certificate of the cluster's internal CA. That CA signs certificates for internal hostnames
            such as app.internal. Install it on machines that must trust them.
            """).Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            Console.WriteLine((await new OperatorCertificates(api).FindRootAsync(cancellation))?.Trim() ?? throw new CommandException(
                "the cluster has no internal CA yet. It is created for the first internal hostname, such as app.internal"));
        });
}
