using System.Collections;
using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Skep.Client;
using Skep.Volumes.Moving;
using Skep.Volumes.Storage;

namespace Skep.Operations.Data;

/// <summary>Where the user wants backups kept. Credentials come from the environment, and for sftp from files.</summary>
/// <param name="SshKey">The file with a private key.</param>
/// <param name="KnownHosts">Null for the user's own file.</param>
public sealed record StorageChoice(string Address, string? SshKey = null, string? KnownHosts = null)
{
    /// <summary>Also checks that a node which the address names exists.</summary>
    internal async Task<BackupStorage> ReadAsync(OperationContext context, DockerApi api, CancellationToken cancellation)
    {
        await NodeAsync(api, Address.TrimEnd('/'), cancellation);
        return Read(context);
    }

    internal BackupStorage Read(OperationContext context)
    {
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Select(variable => KeyValuePair.Create($"{variable.Key}", $"{variable.Value}".Trim()));
        var storage = BackupStorage.At(Address, variables);
        if (Address.StartsWith("s3:", StringComparison.Ordinal) && !storage.Settings.ContainsKey("AWS_SECRET_ACCESS_KEY"))
        {
            context.Errors.WriteLine(
                "note: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are not set here, "
                + "so the storage must accept the nodes without credentials");
        }
        foreach (var token in storage.Expiring)
            context.Warn($"{token} expires, and backups fail from then on. Use long-lived credentials");
        if (Address.StartsWith(BackupStorage.OverSsh, StringComparison.Ordinal))
        {
            storage.Settings[BackupStorage.SshKey] = Convert.ToBase64String(Encoding.UTF8.GetBytes(ReadSshKey()));
            storage.Settings[BackupStorage.KnownHosts] = Convert.ToBase64String(Encoding.UTF8.GetBytes(ReadHostKeys()));
        }
        return storage;
    }

    private string ReadSshKey()
    {
        var key = TextFile.Read(SshKey ?? throw new CommandException("sftp needs a key for the nodes: "
            + "create one with ssh-keygen -N '' -f backups.ssh, add backups.ssh.pub to the server's authorized_keys, "
            + "and pass --ssh-key backups.ssh"));
        return key.Contains("PRIVATE KEY", StringComparison.Ordinal)
            ? $"{key.TrimEnd()}\n"
            : throw new CommandException($"{SshKey} is not an SSH private key. Pass the private key file with --ssh-key");
    }

    private string ReadHostKeys()
    {
        var file = KnownHosts ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".ssh/known_hosts");
        return KnownKeysOf(ServerIn(Address), file) is { Length: > 0 } found ? found : throw new CommandException(
            $"{file} has no host key for {ServerIn(Address)}, so the nodes cannot verify that server. "
            + "Connect to the server once with sftp");
    }

    /// <summary>The server of sftp:USER@HOST:FOLDER or sftp://USER@HOST:PORT/FOLDER, as known_hosts names it.</summary>
    internal static string ServerIn(string address) =>
        address.StartsWith("sftp://", StringComparison.Ordinal) && Uri.TryCreate(address, UriKind.Absolute, out var uri)
        ? uri.Port is -1 or 22 ? uri.IdnHost : $"[{uri.IdnHost}]:{uri.Port}"
        : address.Split(':')[1].Split('@')[^1];

    /// <summary>The lines of a known_hosts file about a server. ssh-keygen also finds hashed names.</summary>
    private static string KnownKeysOf(string server, string file)
    {
        var start = new ProcessStartInfo("ssh-keygen",
            ["-F", server, "-f", file])
        { RedirectStandardOutput = true, RedirectStandardError = true };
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

    internal static async Task<Types.Node?> NodeAsync(DockerApi api, string address, CancellationToken cancellation)
    {
        if (!address.StartsWith(BackupStorage.OnNode, StringComparison.Ordinal))
            return null;
        var (name, nodes) = (address[BackupStorage.OnNode.Length..], await api.Nodes.ListAsync(cancellation));
        await MovePlan.RequireTrustedAsync(api, name, nodes, cancellation);
        return MovePlan.Find(name, nodes);
    }
}
