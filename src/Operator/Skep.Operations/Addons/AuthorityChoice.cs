using Skep.Client;
using Skep.Edge.Certificates;
using Skep.Routes;

namespace Skep.Operations.Addons;

/// <summary>What the user says about the CA of the reverse proxy's certificates.</summary>
/// <param name="Directory">An ACME directory URL, or "internal".</param>
/// <param name="Email">Empty for none.</param>
public sealed record AuthorityChoice(string? Directory = null, bool? IsStaging = null, string? Email = null)
{
    /// <param name="former">Gives what the user has left out; null for the defaults.</param>
    /// <exception cref="CommandException">The choice is invalid.</exception>
    public Authority Resolve(Authority? former = null)
    {
        if (Directory is not null && IsStaging == true)
            throw new CommandException("--staging and --authority cannot be used together");
        if (Email is { Length: > 0 } && (!Email.Contains('@', StringComparison.Ordinal) || Email.Any(char.IsWhiteSpace)))
            throw new CommandException($"invalid email address '{Email}'");
        var directory = (Directory, IsStaging) switch
        {
            (KeptCertificate.Internal, _) => Authority.Inside,
            ({ } url, _) => UriOf(url),
            (_, true) => Authority.Staging,
            (_, false) => Authority.LetsEncrypt,
            _ => former?.Directory ?? Authority.LetsEncrypt,
        };
        return new(directory, Email is "" ? null : Email ?? former?.Email);
    }

    public static Uri UriOf(string text) => Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
        ? uri
        : throw new CommandException($"invalid URL '{text}': it must begin with https:// or http://");
}

/// <summary>An external account binding. Its key is in a file, to keep it out of the shell's history.</summary>
public sealed record AccountChoice(string KeyId, string KeyFile)
{
    public ExternalAccount Read() => ExternalAccount.Parse(KeyId, TextFile.Read(KeyFile));
}
