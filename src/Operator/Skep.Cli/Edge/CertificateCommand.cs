using System.CommandLine;
using Skep.Client;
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
        command.Subcommands.Add(CreateRoot(host));
        return command;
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
        var authority = new AuthorityOptions();
        return new Command("order", """
            Request a certificate now, without waiting for the next retry. With --dns, this machine answers a DNS-01
            challenge, which works for wildcards and for hostnames that are not public. Run that command daily from
            cron: it renews after two thirds of the certificate's lifetime.
            """) { names, dns, wait, authority.Directory, authority.IsStaging, authority.Email }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var (certificates, wanted) = (new OperatorCertificates(api), arguments.GetRequiredValue(names));
            if (arguments.GetValue(dns) is { } command)
            {
                var seconds = Math.Max(0, arguments.GetValue(wait));
                Console.WriteLine(
                    "Requesting a certificate for "
                    + $"{string.Join(", ", wanted)}{(seconds > 0 ? $" (about {seconds} s per hostname)" : "")}");
                if (await certificates.OrderAsync(wanted, authority.Of(arguments), command, TimeSpan.FromSeconds(seconds), Console.WriteLine, cancellation) is { } made)
                    Tell(made.Certificate, made.IsTaken);
                else
                    Console.WriteLine("The current certificate is not due for renewal.");
                return;
            }
            if (wanted.FirstOrDefault(name => name.StartsWith('*')) is { } many)
                throw new CommandException($"the wildcard {many} needs a DNS-01 challenge. Add --dns COMMAND");
            foreach (var name in wanted)
            {
                Console.WriteLine(await certificates.RetryAsync(name, cancellation)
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
