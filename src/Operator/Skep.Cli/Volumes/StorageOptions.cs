using System.CommandLine;
using Skep.Operations.Data;

namespace Skep.Cli.Volumes;

/// <summary>The options that say where backups are kept.</summary>
/// <param name="option">The name of the one with the address.</param>
internal sealed class StorageOptions(string option = "--to")
{
    public Option<string?> To { get; } = new(option)
    {
        Description =
            "Backup storage: s3:https://HOST/BUCKET, sftp:USER@HOST:/DIR, node:NAME, rest:URL, or a directory that all "
            + "nodes share. Required the first time",
        HelpName = "storage",
    };

    public Option<string?> SshKey { get; } = new("--ssh-key")
    {
        Description = "For sftp: a dedicated private key without a passphrase. It is sent to the nodes that have data",
        HelpName = "file",
    };

    public Option<string?> KnownHosts { get; } = new("--known-hosts")
    {
        Description = "For sftp: known_hosts file with the server's host key (default: ~/.ssh/known_hosts)",
        HelpName = "file",
    };

    /// <param name="folder">Where relative paths begin.</param>
    /// <returns>Null if none is named.</returns>
    public StorageChoice? Of(ParseResult arguments, string folder = "")
    {
        string? PathOf(Option<string?> file) => arguments.GetValue(file) is { } path ? Path.Combine(folder, path) : null;
        return arguments.GetValue(To) is { } address ? new(address, PathOf(SshKey), PathOf(KnownHosts)) : null;
    }
}
