using System.CommandLine;
using Skep.Client;
using Skep.Operations.Addons;

namespace Skep.Cli.Edge;

/// <summary>The options of an external account binding. The key is in a file, to keep it out of the shell's history.</summary>
internal sealed class ExternalAccountOptions
{
    public Option<string?> KeyId { get; } = new("--eab-key-id")
    {
        Description = "Key ID of the external account binding, if the CA requires one",
        HelpName = "id",
    };

    public Option<string?> KeyFile { get; } = new("--eab-key-file") { Description = "File with its HMAC key", HelpName = "file" };

    /// <param name="folder">Where a relative path begins.</param>
    public AccountChoice? Of(ParseResult arguments, string folder = "") =>
        (arguments.GetValue(KeyId), arguments.GetValue(KeyFile)) switch
        {
            (null, null) => null,
            ({ Length: > 0 } id, { Length: > 0 } file) => new(id, Path.Combine(folder, file)),
            _ => throw new CommandException($"{KeyId.Name} and {KeyFile.Name} must be used together"),
        };
}
