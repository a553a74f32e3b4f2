using System.Collections;
using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Skep.Client;
using Skep.Planning;
using Skep.Volumes;
using Skep.Volumes.Moving;
using Skep.Volumes.Storage;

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

    /// <returns>Null if none is named.</returns>
    public async Task<BackupStorage?> ReadAsync(ParseResult arguments, DockerApi api, CancellationToken cancellation)
    {
        if (arguments.GetValue(To) is not { } address)
            return null;
        await NodeAsync(api, address.TrimEnd('/'), cancellation);
        return await ReadAsync(arguments, address);
    }

    public async Task<BackupStorage> ReadAsync(ParseResult arguments, string address)
    {
        var storage = BackupStorage.At(address, Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(variable => KeyValuePair.Create($"{variable.Key}", $"{variable.Value}".Trim())));
        if (address.StartsWith("s3:", StringComparison.Ordinal) && !storage.Settings.ContainsKey("AWS_SECRET_ACCESS_KEY"))
            await Console.Error.WriteLineAsync("note: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are not set here, so the storage must let the nodes in without");
        foreach (var token in storage.Expiring)
            await Console.Error.WriteLineAsync($"warning: {token} expires, and backups fail from then on. Use credentials that last");
        if (!address.StartsWith(BackupStorage.OverSsh, StringComparison.Ordinal))
            return storage;
        var key = TextFile.Read(arguments.GetValue(SshKey) ?? throw new CommandException("sftp needs a key for the nodes: make one with ssh-keygen -N '' -f backups.ssh, let the server take it, and give --ssh-key backups.ssh"));
        if (!key.Contains("PRIVATE KEY", StringComparison.Ordinal))
            throw new CommandException($"{arguments.GetValue(SshKey)} is no private key of ssh");
        var (server, file) = (ServerIn(address), arguments.GetValue(KnownHosts) ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".ssh/known_hosts"));
        var known = KnownKeysOf(server, file) is { Length: > 0 } found ? found : throw new CommandException($"{file} has no key of {server}, so the nodes could not trust it: connect to it once with sftp");
        (storage.Settings[BackupStorage.SshKey], storage.Settings[BackupStorage.KnownHosts]) = (Convert.ToBase64String(Encoding.UTF8.GetBytes(key.TrimEnd() + "\n")), Convert.ToBase64String(Encoding.UTF8.GetBytes(known)));
        return storage;
    }

    /// <summary>Starts what the storage needs in the cluster.</summary>
    /// <returns>Null if it needs nothing.</returns>
    public static async Task<DeployPlan?> PrepareAsync(
        VolumeWork work, VolumeProgram program, BackupStorage? storage, CancellationToken cancellation) =>
        storage is not null && await NodeAsync(work.Api, storage.Address, cancellation) is { } node
            ? await NodeStorage.UpAsync(work.Api, program, node, storage, work.IsDryRun, work.Say, cancellation)
            : null;

    /// <summary>The server of sftp:USER@HOST:FOLDER or sftp://USER@HOST:PORT/FOLDER, as known_hosts names it.</summary>
    internal static string ServerIn(string address) => address.StartsWith("sftp://", StringComparison.Ordinal) && Uri.TryCreate(address, UriKind.Absolute, out var uri)
        ? uri.Port is -1 or 22 ? uri.IdnHost : $"[{uri.IdnHost}]:{uri.Port}"
        : address.Split(':')[1].Split('@')[^1];

    /// <summary>The lines of a known_hosts file about a server. ssh-keygen also finds hashed names.</summary>
    private static string KnownKeysOf(string server, string file)
    {
        var start = new ProcessStartInfo("ssh-keygen", ["-F", server, "-f", file]) { RedirectStandardOutput = true, RedirectStandardError = true };
        try
        {
            using var process = ChildProcess.Start(start);
            return process.StandardOutput.ReadToEnd();
        }
        catch (Win32Exception)
        {
            throw new CommandException("ssh-keygen is missing on this machine: install openssh-client");
        }
    }

    private static async Task<Types.Node?> NodeAsync(DockerApi api, string address, CancellationToken cancellation) =>
        address.StartsWith(BackupStorage.OnNode, StringComparison.Ordinal)
            ? MovePlan.Find(address[BackupStorage.OnNode.Length..], await api.Nodes.ListAsync(cancellation))
            : null;
}
