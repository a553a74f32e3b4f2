using Skep.Stock.Etcd;

namespace Skep.Stock;

/// <summary>A snapshot of a stock manager, in etcd's format. Its content is encrypted.</summary>
internal static class RaftSnapshotFile
{
    /// <summary>Reads a snapshot and decrypts it.</summary>
    /// <exception cref="InvalidDataException">The snapshot is damaged, or of a newer format.</exception>
    public static (SnapshotMetadata Metadata, Snapshot Content) Read(string path, RecordKeys keys)
    {
        try
        {
            var file = SnapshotFile.Parser.ParseFrom(File.ReadAllBytes(path));
            if (file.Data.IsEmpty || RaftLog.Checksum(0, file.Data.Span) != file.Crc)
                throw new InvalidDataException($"the snapshot {path} is damaged");
            var snapshot = RaftSnapshot.Parser.ParseFrom(file.Data);
            var content = Snapshot.Parser.ParseFrom(keys.TryOpen(snapshot.Data.Span) ?? throw new InvalidDataException(
                $"the snapshot {path} cannot be decrypted with the keys in swarm-node.key"));
            if (content.Version != 0)
                throw new InvalidDataException($"the snapshot {path} is of format {content.Version}, "
                    + "which this version of skep does not know: upgrade skep");
            return (snapshot.Metadata ?? new(), content);
        }
        catch (InvalidProtocolBufferException)
        {
            throw new InvalidDataException($"the snapshot {path} is damaged");
        }
    }
}
