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
            Bring certificates of your own, order some by DNS, or get the root certificate of the cluster's own authority.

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
        var file = new Argument<string>("FILE") { Description = "The certificate, with those that it builds on" };
        var key = new Argument<string?>("KEY") { Description = "Its key, if that is not in FILE", Arity = ArgumentArity.ZeroOrOne };
        return new Command("add", "Give the edges a certificate of your own. It counts for all its names, and replaces one for the same names.") { file, key }.Does(async (arguments, cancellation) =>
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
        var names = new Argument<string[]>("NAME") { Description = "Like app.example.com, or '*.example.com' for all names below", Arity = ArgumentArity.OneOrMore };
        var dns = new Option<string?>("--dns") { Description = "Writes the records: COMMAND present NAME VALUE, then COMMAND cleanup NAME VALUE (as for lego's exec)", HelpName = "command" };
        var wait = new Option<int>("--dns-wait") { Description = "Seconds until all DNS servers know a new record", DefaultValueFactory = _ => 30, HelpName = "seconds" };
        var authority = new AuthorityOptions();
        return new Command("order", """
            Ask the authority for a certificate now, and not only after the pause that follows a failure.

            With --dns, this machine asks, and the names need not be reached from outside. That is the way to certificates for all names
            below one. Run the same command daily, by cron: it does nothing until two thirds of the certificate's life are over.
            """) { names, dns, wait, authority.Directory, authority.IsStaging, authority.Email }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var (certificates, wanted) = (new OperatorCertificates(api), arguments.GetRequiredValue(names));
            if (arguments.GetValue(dns) is { } command)
            {
                var seconds = Math.Max(0, arguments.GetValue(wait));
                Console.WriteLine($"{string.Join(", ", wanted)}: the authority is asked{(seconds > 0 ? $"; this takes {seconds} s for each name" : "")}");
                if (await certificates.OrderAsync(wanted, authority.Of(arguments), command, TimeSpan.FromSeconds(seconds), Console.WriteLine, cancellation) is { } made)
                    Tell(made.Certificate, made.IsTaken);
                else
                    Console.WriteLine("They have a certificate that need not be renewed yet.");
                return;
            }
            if (wanted.FirstOrDefault(name => name.StartsWith('*')) is { } many)
                throw new CommandException($"a certificate for {many} comes only by DNS: add --dns COMMAND");
            foreach (var name in wanted)
            {
                Console.WriteLine(await certificates.RetryAsync(name, cancellation) ? $"{name}: the authority is asked within seconds. See: skep routes"
                    : $"{name}: nothing keeps the authority from being asked. See: skep routes");
            }
        });
    }

    private static Command CreateRoot(Option<string?> host) =>
        new Command("root", """
            Print the root certificate of the cluster's own authority, which gives certificates for names inside, such as app.internal.
            Machines on which it is installed trust these names.
            """).Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            Console.WriteLine((await new OperatorCertificates(api).FindRootAsync(cancellation))?.Trim() ?? throw new CommandException("the cluster has no authority of its own yet: it is made for the first name inside, such as app.internal"));
        });

    private static string ReadPem(string path)
    {
        using (var file = File.OpenRead(path))
        {
            if (file.ReadByte() == Binary)
                throw new CommandException($"{path} is no text. Make one of it: openssl pkcs12 -in {path} -nodes -out certificate.pem (for .pfx and .p12), or openssl x509 -inform der -in {path} -out certificate.pem");
        }
        return TextFile.Read(path);
    }

    private static void Tell(OwnCertificate certificate, bool isTaken)
    {
        Console.WriteLine($"{string.Join(", ", certificate.About.Names)}: until {certificate.About.Until:yyyy-MM-dd}. {(isTaken ? "The edges have it." : "The edges get it as soon as their control runs: docker service ps skep-edge_control")}");
    }
}
