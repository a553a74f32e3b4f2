using System.CommandLine;
using System.Text;
using Skep.Cli.Hosts;
using Skep.Cli.Volumes;
using Skep.Client;
using Skep.Docker;
using Skep.Hosts.Recovery;
using Skep.Volumes.Storage;

namespace Skep.Cli.Recovery;

/// <summary>skep cluster recover brings a lost cluster back on fresh hosts.</summary>
internal sealed class RecoverCommand
{
    private readonly StorageOptions _storage = new("--from");
    private readonly Option<string> _keyFile = new("--key-file") { Description = "The key file of the backups", HelpName = "file", Required = true };
    private readonly Option<string?> _snapshot = new("--snapshot") { Description = "Backup of the cluster's state (default: the newest)", HelpName = "id" };

    public Argument<string[]> Hosts { get; } = new("HOST") { Description = "Fresh hosts, as for skep up", Arity = ArgumentArity.OneOrMore };

    public Option<int?> Managers { get; } = new("--managers")
    {
        Description = "Number of managers, taken from the first hosts (default: 3, or 1 with fewer hosts)",
        HelpName = "count",
    };

    public Option<string?> Name { get; } = new("--name") { Description = "Name in a new cluster.yaml, and of the Docker context (default: swarm, or drill)" };

    public Option<bool> Drill { get; } = new("--drill")
    {
        Description = "Test the backups while the cluster lives. The copy makes no backups, and its cron jobs, autoscaling and GitOps stay paused",
    };

    public Option<int> Timeout { get; } = CommonOptions.Seconds("--timeout", "How long to wait for a service to start", 300);

    public NetworkOptions Network { get; } = new();

    public HostOptions Options { get; } = new();

    public static Command Create(Option<string?> host) => new RecoverCommand().Build(host);

    private Command Build(Option<string?> host)
    {
        (_storage.To.Description, _storage.To.Required) = ("Backup storage, as it was given to skep volume enable-backups", true);
        Options.Data.Option.Description = "Start this volume empty, if it has no backup. Can be repeated";
        var command = new Command("recover", """
            Recover a lost cluster on fresh hosts, from its backups. This brings back services, volumes, built images,
            secrets, certificates and users, and writes cluster.yaml. If it is interrupted, run it again.

            Example:
              skep cluster recover --from s3:https://s3.example.com/backups --key-file backups.key root@198.51.100.[1:3]
            """)
        {
            Hosts, _storage.To, _keyFile, _storage.SshKey, _storage.KnownHosts, _snapshot, Drill, Managers, Name,
            Network.WireGuard, Network.Firewall, Timeout,
        };
        Options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            HostOptions.RefuseHost(arguments, host);
            var (address, keyFile) = (arguments.GetRequiredValue(_storage.To)!, arguments.GetRequiredValue(_keyFile));
            if (address.StartsWith(BackupStorage.OnNode, StringComparison.Ordinal))
            {
                throw new CommandException($"{address} was in the lost cluster. If its disk has survived, copy the volume "
                    + $"{NodeStorage.Volume} to another storage, and name that");
            }
            var key = KeyFile.FindKey(keyFile) ?? throw new CommandException(
                $"{keyFile} {(File.Exists(keyFile) ? "has no backup key" : "does not exist")}. Name the file that skep volume enable-backups has written");
            var storage = await _storage.ReadAsync(arguments, address);
            var source = new BackupSource(SettingsOf(storage, key), Path.IsPathRooted(storage.Address) ? storage.Address : "", arguments.GetValue(_snapshot));
            await new RecoveryRun(arguments, this, storage, source).RunAsync(cancellation);
        });
    }

    /// <summary>With the CAs that this machine trusts, as the scheduler has them.</summary>
    private static string SettingsOf(BackupStorage storage, string key) =>
        storage.KeyOf(VolumeLabels.ClusterRepository, Passwords.Of(key, VolumeLabels.ClusterRepository))
        + (TrustedAuthorities.Read() is { } pem ? $"{BackupStorage.FilePrefix}SSL_CERT_FILE={Convert.ToBase64String(Encoding.UTF8.GetBytes(pem))}\n" : "");
}
