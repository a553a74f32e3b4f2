using System.CommandLine;
using Skep.Client;
using Skep.Edge.Certificates;
using Skep.Routes;

namespace Skep.Cli.Edge;

/// <summary>The options that say who gives certificates.</summary>
internal sealed class AuthorityOptions
{
    public Option<string?> Directory { get; } = new("--authority")
    {
        Description = "ACME directory URL of the CA, or 'internal' for the cluster's own CA (default: Let's Encrypt)",
    };

    public Option<bool> IsStaging { get; } = new("--staging")
    {
        Description = "Use Let's Encrypt's staging CA, which has higher rate limits. Browsers do not trust it",
    };

    public Option<string?> Email { get; } = new("--email") { Description = "Contact address for the ACME account" };

    public Authority Of(ParseResult arguments)
    {
        var (directory, email) = (arguments.GetValue(Directory), arguments.GetValue(Email));
        if (directory is not null && arguments.GetValue(IsStaging))
            throw new CommandException("--staging and --authority cannot be used together");
        if (email is { Length: > 0 } && (!email.Contains('@', StringComparison.Ordinal) || email.Any(char.IsWhiteSpace)))
            throw new CommandException($"invalid email address '{email}'");
        return new Authority(directory switch
        {
            null => arguments.GetValue(IsStaging) ? Authority.Staging : Authority.LetsEncrypt,
            KeptCertificate.Internal => Authority.Inside,
            _ => UriOf(directory),
        }, email is "" ? null : email);
    }

    public static Uri UriOf(string text) => Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" ? uri : throw new CommandException($"invalid URL '{text}': it must begin with https:// or http://");
}
