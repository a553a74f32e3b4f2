using System.CommandLine;
using Skep.Client;
using Skep.Operations.Addons;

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

    /// <exception cref="CommandException">The options are invalid.</exception>
    public AuthorityChoice Of(ParseResult arguments)
    {
        var choice = new AuthorityChoice(arguments.GetValue(Directory), arguments.Given(IsStaging), arguments.GetValue(Email));
        choice.Resolve();
        return choice;
    }
}
