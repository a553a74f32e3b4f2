using System.CommandLine;
using Skep.Client;
using Skep.Client.View;
using Skep.Edge.Certificates;

namespace Skep.Cli.Edge;

/// <summary>skep edge certificate: those that do not come by themselves.</summary>
internal static class CertificateCommand
{
    /// <summary>Files in the binary forms of certificates begin with it.</summary>
    private const byte Binary = 0x30;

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
            var (certificates, wanted) = (new OperatorCertificates(api), HostnameOf(arguments.GetRequiredValue(name)));
            var found = await certificates.FindAsync(wanted, cancellation);
            if (found.Count == 0)
                throw new CommandException($"no certificate has the name {wanted}. See: skep edge routes");
            var changes = found.Select(certificate => certificate.About)
                .Select(about => $"remove the certificate for {string.Join(", ", about.Names)}, valid until {about.Until:yyyy-MM-dd}").ToList();
            changes.ForEach(CommonOptions.TextOutput(arguments.GetValue(json)).WriteLine);
            if (confirmation.Proceed(arguments))
                await certificates.RemoveAsync(found.Select(certificate => certificate.Id), cancellation);
            if (arguments.GetValue(json))
                Console.WriteLine(ChangeList.ToJson(changes));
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
            var text = string.Join('\n', new[] { arguments.GetRequiredValue(file), arguments.GetValue(key) }.OfType<string>().Select(ReadPem));
            OwnCertificate certificate;
            try
            {
                certificate = OwnCertificate.Read(text);
            }
            catch (FormatException e)
            {
                throw new CommandException($"{arguments.GetRequiredValue(file)}: {e.Message}");
            }
            using var api = DockerApi.Connect(arguments.GetValue(host));
            Tell(certificate, await new OperatorCertificates(api).AddAsync(certificate, cancellation));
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
            var (certificates, wanted) = (new OperatorCertificates(api), arguments.GetRequiredValue(names).Select(HostnameOf).Distinct().ToList());
            if (arguments.GetValue(dns) is { } command)
            {
                var issuer = authority.Of(arguments) with { Account = account.Of(arguments) };
                var order = new DnsOrder(wanted, issuer, command, TimeSpan.FromSeconds(Math.Max(0, arguments.GetValue(wait))),
                    AccountFileOf(issuer), arguments.GetValue(force));
                if (await certificates.OrderAsync(order, Console.WriteLine, cancellation) is { } made)
                    Tell(made.Certificate, made.IsTaken);
                else
                    Console.WriteLine("The current certificate is not due for renewal. To replace it anyway, add --force.");
                return;
            }
            if (Array.Find<Option>([authority.Directory, authority.IsStaging, authority.Email, account.KeyId], option => arguments.IsGiven(option)) is { } ignored)
                throw new CommandException($"{ignored.Name} applies only with --dns. To change the proxy's CA: skep edge up {ignored.Name} …");
            if (wanted.FirstOrDefault(name => name.StartsWith('*')) is { } many)
                throw new CommandException($"the wildcard {many} needs a DNS-01 challenge. Add --dns COMMAND");
            var routes = await StockAddresses.ReadAsync(api, await api.Services.ListWithStatusAsync(cancellation), cancellation);
            foreach (var name in wanted)
            {
                if (!routes.Rows.Any(row => row.Hosts.Contains(name, StringComparer.OrdinalIgnoreCase)))
                    Console.Error.WriteLine($"warning: no route has the hostname {name}, and the proxy requests certificates only for routes");
                if (arguments.GetValue(force))
                    await certificates.ForceAsync(name, cancellation);
                Console.WriteLine(arguments.GetValue(force) || await certificates.RetryAsync(name, cancellation)
                    ? $"{name}: a certificate will be requested within seconds. See: skep edge routes"
                    : $"{name}: no failed request is waiting for a retry. See: skep edge routes");
            }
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

    private static string AccountFileOf(Authority authority) => Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify),
        "skep", "acme", $"{authority.Directory.IdnHost}.pem");

    private static string ReadPem(string path)
    {
        using (var file = File.OpenRead(path))
        {
            if (file.ReadByte() == Binary)
                throw new CommandException(
                    $"{path} is not a PEM file. To convert it: openssl pkcs12 -in {path} -nodes -out certificate.pem "
                    + $"(for .pfx and .p12), or openssl x509 -inform der -in {path} -out certificate.pem");
        }
        return TextFile.Read(path);
    }

    private static void Tell(OwnCertificate certificate, bool isTaken)
    {
        Console.WriteLine(
            $"{string.Join(", ", certificate.About.Names)}: valid until {certificate.About.Until:yyyy-MM-dd}. "
            + $"{(isTaken ? "The reverse proxy is using it." : "It will be used once the edge controller is running: docker service ps skep-edge_control")}");
    }
}
