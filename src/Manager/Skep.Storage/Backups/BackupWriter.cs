using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using Skep.Log.Files;
using Skep.Security;

namespace Skep.Storage.Backups;

/// <summary>Writes backups of a running manager. Capturing the state takes about a millisecond, and it is written while the cluster continues.</summary>
public static class BackupWriter
{
    /// <summary>Writes a complete backup. It is encrypted with the cluster's unlock key, if there is one.</summary>
    /// <param name="store">The committed state. The caller must have waited until it is up to date.</param>
    /// <param name="certificate">Returns the manager's certificate. It is called only if the cluster needs it, see <see cref="ManagerCredentials"/>.</param>
    /// <param name="output">Receives the backup by synchronous writes, without seeking.</param>
    /// <exception cref="InvalidOperationException">There is no cluster.</exception>
    public static BackupManifest Write(StateStore store, Func<ManagerCertificate> certificate, string managerId, string skepVersion, DateTimeOffset now, Stream output)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(output);
        var (snapshot, cluster, manifest) = store.Read(state => Capture(state, managerId, skepVersion, now));
        var credentials = ManagerCredentials.Of(cluster, certificate) is { } needed ? JsonSerializer.SerializeToUtf8Bytes(needed, ManagerCredentialsJson.Default.ManagerCredentials) : [];
        using var blocks = new BlockStream(output, manifest.Encode(), manifest.Salt is { } salt ? BackupFormat.Cipher(Wire.UnlockKey.Of(cluster).Span, salt) : null);
        Span<byte> length = stackalloc byte[BackupFormat.LengthBytes];
        BinaryPrimitives.WriteInt32LittleEndian(length, credentials.Length);
        blocks.Write(length);
        blocks.Write(credentials);
        snapshot.WriteTo(blocks);
        blocks.Complete();
        return manifest;
    }

    private static (StateSnapshot Snapshot, Wire.Cluster Cluster, BackupManifest Manifest) Capture(ClusterState state, string managerId, string skepVersion, DateTimeOffset now)
    {
        var cluster = state.Cluster ?? throw new InvalidOperationException("there is no cluster yet");
        var snapshot = StateSnapshot.Capture(state);
        var manifest = new BackupManifest
        {
            SkepVersion = skepVersion,
            CreatedAt = now,
            ClusterId = cluster.Id,
            ManagerId = managerId,
            ManagerAddr = state.Managers.GetValueOrDefault(managerId)?.Addr ?? "",
            StateVersion = state.Version,
            StateFormat = snapshot.Format,
            Nodes = state.Nodes.Count,
            Services = state.Services.Count,
            Tasks = state.Tasks.Count,
            Secrets = state.Secrets.Count,
            Configs = state.Configs.Count,
            Networks = state.Networks.Count,
            Salt = Wire.UnlockKey.Of(cluster).IsEmpty ? null : RandomNumberGenerator.GetBytes(BackupFormat.SaltBytes),
        };
        return (snapshot, cluster, manifest);
    }

    /// <summary>Splits the written bytes into blocks, and computes the hash of the file.</summary>
    private sealed class BlockStream : BlockWriteStream
    {
        private readonly Stream _output;
        private readonly byte[] _manifest;
        private readonly AesGcmRecordCipher? _cipher;
        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        private readonly ArrayBufferWriter<byte> _sealed = new();
        private long _number;

        public BlockStream(Stream output, byte[] manifest, AesGcmRecordCipher? cipher)
            : base(BackupFormat.BlockBytes)
        {
            _output = output;
            _manifest = manifest;
            _cipher = cipher;
            var head = new byte[BackupFormat.HeadBytes];
            BackupFormat.Magic.CopyTo(head);
            head[BackupFormat.FormatOffset] = BackupFormat.Current;
            BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(BackupFormat.HeadBytes - BackupFormat.LengthBytes), manifest.Length);
            Put(head);
            Put(manifest);
        }

        public void Complete()
        {
            WriteRest();
            PutLength(0);
            _output.Write(_hash.GetHashAndReset());
            _output.Flush();
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                _hash.Dispose();
            base.Dispose(disposing);
        }

        protected override void WriteBlock(ReadOnlySpan<byte> content)
        {
            if (_cipher is not null)
            {
                _sealed.ResetWrittenCount();
                _cipher.Seal(content, BackupFormat.ContextOf(_manifest, _number), _sealed);
                content = _sealed.WrittenSpan;
            }
            PutLength(content.Length);
            Put(content);
            _number++;
        }

        private void PutLength(int length)
        {
            Span<byte> bytes = stackalloc byte[BackupFormat.LengthBytes];
            BinaryPrimitives.WriteInt32LittleEndian(bytes, length);
            Put(bytes);
        }

        private void Put(ReadOnlySpan<byte> bytes)
        {
            _hash.AppendData(bytes);
            _output.Write(bytes);
        }
    }
}
