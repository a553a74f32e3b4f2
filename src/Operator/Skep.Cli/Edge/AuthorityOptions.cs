using System.CommandLine;
using Skep.Client;
using Skep.Edge.Certificates;
using Skep.Routes;

namespace Skep.Cli.Edge;

/// <summary>The options that say who gives certificates.</summary>
internal sealed class AuthorityOptions
{
    public Option<string?> Directory { get; } = new("--authority") { Description = "Who gives certificates: the address of an ACME directory, or 'internal' for the cluster's own authority (default: Let's Encrypt)" };

    public Option<bool> IsStaging { get; } = new("--staging") { Description = "Let's Encrypt's authority for trials, with wide limits. No browser trusts its certificates" };

    public Option<string?> Email { get; } = new("--email") { Description = "Where the authority reaches you" };

    public Authority Of(ParseResult arguments)
    {
        var (directory, email) = (arguments.GetValue(Directory), arguments.GetValue(Email));
        if (directory is not null && arguments.GetValue(IsStaging))
            throw new CommandException("--staging is an authority itself: leave out --authority");
        if (email is not null && (!email.Contains('@', StringComparison.Ordinal) || email.Any(char.IsWhiteSpace)))
            throw new CommandException($"'{email}' is no address for mail");
        return new Authority(directory switch
        {
            null => arguments.GetValue(IsStaging) ? Authority.Staging : Authority.LetsEncrypt,
            KeptCertificate.Internal => Authority.Inside,
            _ => UriOf(directory),
        }, email);
    }

    public static Uri UriOf(string text) => Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" ? uri : throw new CommandException($"'{text}' is no address: give one that begins with https://");
}
