namespace Skep.Security.Keys;

/// <summary>
/// The secrets on a manager's disk: the data keys of its log, and the private key of its certificate. They are in one file that only its owner can read. It is
/// encrypted with the cluster's unlock key while autolock is on. A change is durable when its method returns. If it throws, the keys in memory are the old ones.
/// Thread-safe.
/// </summary>
public sealed class ManagerKeys
{
    /// <summary>The name of the file in the certificates directory.</summary>
    public const string FileName = "swarm-node.keys";

    private const int DataKeyBytes = 32;
    private const string LegacyKey = "swarm-node.key";

    private readonly Lock _changing = new();
    private readonly string _path;
    private volatile Content _content;

    private ManagerKeys(string directory, Content content)
    {
        _path = Path.Combine(directory, FileName);
        _content = content;
    }

    /// <summary>The keys of the log and the snapshots. The first encrypts, the others may be needed to read. An empty key stands for no encryption.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> DataKeys => [.. _content.Secrets.DataKeys.Select(key => (ReadOnlyMemory<byte>)key)];

    /// <summary>Whether a restart will need the unlock key.</summary>
    public bool AreLocked => !_content.UnlockKey.IsEmpty;

    /// <summary>Whether the certificate needs a new private key, because others may have read this one before the file had its present lock.</summary>
    public bool ArePrivateKeysExposed => _content.Secrets.PrivateKeysAreExposed;

    /// <summary>Raised when <see cref="ArePrivateKeysExposed"/> becomes true.</summary>
    public event Action? PrivateKeysExposed;

    /// <summary>The private keys of the manager's certificate, the newest first.</summary>
    internal IReadOnlyList<string> PrivateKeys => _content.Secrets.PrivateKeys;

    /// <summary>Makes and stores the keys of a new manager. If there is an unlock key, they never reach the disk unencrypted.</summary>
    /// <param name="unlockKey">The cluster's unlock key; empty without autolock.</param>
    /// <param name="unlockKeyVersion">The version of the cluster object that has the unlock key; 0 for a new cluster.</param>
    /// <exception cref="IOException">The keys could not be stored.</exception>
    public static ManagerKeys Create(string directory, ReadOnlyMemory<byte> unlockKey, ulong unlockKeyVersion)
    {
        var keys = new ManagerKeys(directory, new Content(new KeyFileSecrets(), unlockKey, unlockKeyVersion));
        keys.Change(content => content with { Secrets = content.Secrets with { DataKeys = [NewDataKey()] } });
        return keys;
    }

    /// <summary>Opens the keys that <see cref="Create"/> stored.</summary>
    /// <param name="unlockKey">The cluster's unlock key; empty when it is not known.</param>
    /// <exception cref="ManagerLockedException">The keys are locked, and the unlock key is missing or wrong.</exception>
    /// <exception cref="InvalidManagerCertificateException">The file is missing or damaged.</exception>
    public static ManagerKeys Open(string directory, ReadOnlyMemory<byte> unlockKey)
    {
        var path = Path.Combine(directory, FileName);
        var legacy = new[] { LegacyKey, LegacyKey + ".next" }.Select(name => Path.Combine(directory, name)).Where(File.Exists).ToList();
        if (legacy.Count > 0)
            TakeOver(legacy, path);
        var file = KeyFile.Read(path);
        var secrets = file.Open(unlockKey.Span) ?? throw new ManagerLockedException();
        if (secrets.DataKeys.Count == 0 || secrets.DataKeys[0].Length != DataKeyBytes)
            throw new InvalidManagerCertificateException($"{path} is damaged: it holds no data key");
        return new ManagerKeys(directory, new Content(secrets, file.Locked is null ? default : unlockKey, file.UnlockKeyVersion));
    }

    /// <summary>
    /// Encrypts the file with the cluster's present unlock key, or with none. Lower versions are ignored, so a manager that applies old log entries again after a
    /// start does not go back to an old unlock key.
    /// </summary>
    /// <returns>
    /// True when the file is now locked with another unlock key. Then there is a new data key too, because others may have read the old one. The new data key is stored
    /// already, and the log must now use it; see <see cref="DataKeys"/>.
    /// </returns>
    public bool Relock(ReadOnlyMemory<byte> unlockKey, ulong version)
    {
        var isNewlyLocked = false;
        Change(content =>
        {
            if (version <= content.UnlockKeyVersion || CryptographicOperations.FixedTimeEquals(unlockKey.Span, content.UnlockKey.Span))
                return content;
            isNewlyLocked = !unlockKey.IsEmpty;
            var secrets = isNewlyLocked
                ? content.Secrets with { DataKeys = [NewDataKey(), .. content.Secrets.DataKeys], PrivateKeysAreExposed = content.Secrets.PrivateKeys.Count > 0 }
                : content.Secrets;
            return new Content(secrets, unlockKey, version);
        });
        if (isNewlyLocked && ArePrivateKeysExposed)
            PrivateKeysExposed?.Invoke();
        return isNewlyLocked;
    }

    /// <summary>Stores the keys without encryption, because this host is no longer a manager.</summary>
    public void Unlock() => Change(content => content.UnlockKey.IsEmpty ? content : content with { UnlockKey = default, UnlockKeyVersion = 0 });

    /// <summary>Deletes all data keys except this one. Does nothing if a newer one is in use.</summary>
    public void KeepOnly(ReadOnlySpan<byte> dataKey)
    {
        var kept = dataKey.ToArray();
        Change(content => content.Secrets.DataKeys is [var present, _, ..] && present.AsSpan().SequenceEqual(kept)
            ? content with { Secrets = content.Secrets with { DataKeys = [present] } }
            : content);
    }

    internal void SetPrivateKeys(IReadOnlyList<string> pems) =>
        Change(content => content with { Secrets = content.Secrets with { PrivateKeys = pems } });

    /// <summary>Deletes the private keys that no longer fit the certificate.</summary>
    internal void KeepOnlyPrivateKey(string pem) =>
        Change(content => content with { Secrets = content.Secrets with { PrivateKeys = [pem], PrivateKeysAreExposed = false } });

    // Older versions kept the certificate's key in a file of its own (or in two, during a renewal), and did not encrypt the log.
    private static void TakeOver(List<string> legacy, string path)
    {
        if (!File.Exists(path))
            KeyFile.Write(path, new KeyFileSecrets { PrivateKeys = [.. legacy.Select(File.ReadAllText)], DataKeys = [NewDataKey(), []] }, default, 0);
        legacy.ForEach(File.Delete);
    }

    private static byte[] NewDataKey() => RandomNumberGenerator.GetBytes(DataKeyBytes);

    private void Change(Func<Content, Content> change)
    {
        lock (_changing)
        {
            var changed = change(_content);
            if (changed == _content)
                return;
            KeyFile.Write(_path, changed.Secrets, changed.UnlockKey.Span, changed.UnlockKeyVersion);
            _content = changed;
        }
    }

    private sealed record Content(KeyFileSecrets Secrets, ReadOnlyMemory<byte> UnlockKey, ulong UnlockKeyVersion);
}

/// <summary>The manager's keys are locked, and the unlock key was not given or is wrong.</summary>
public sealed class ManagerLockedException() : Exception("the manager's keys are locked with the cluster's unlock key");
