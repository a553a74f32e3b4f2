using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Stock;

/// <summary>A stock manager's directory (/var/lib/docker/swarm) or a copy of it. It is only read.</summary>
public sealed class StockDirectory
{
    private const int DefaultPort = 2377;
    private const int MaxKeyFileBytes = 1 << 16;

    private readonly string _path;
    private readonly NodeKeyFile _key;

    /// <exception cref="InvalidDataException">It is not the directory of a stock manager.</exception>
    public StockDirectory(string path)
    {
        _path = path;
        var key = Path.Combine(path, StockFiles.Key);
        if (!Directory.Exists(Path.Combine(path, "raft")) || !File.Exists(key))
            throw new InvalidDataException($"{path} is not the swarm directory of Docker's built-in manager "
                + "(usually /var/lib/docker/swarm): it has no raft folder, or no certificates/swarm-node.key");
        if (new FileInfo(key).Length > MaxKeyFileBytes)
            throw new InvalidDataException($"{key} is damaged: it is too large for a private key");
        _key = new NodeKeyFile(key, File.ReadAllText(key));
    }

    /// <summary>Where the manager listens for engines.</summary>
    public IPEndPoint Port => IPEndPoint.TryParse(Setting("ListenAddr") ?? "", out var port) ? port : new IPEndPoint(IPAddress.Any, DefaultPort);

    /// <summary>True if it can be read only with the cluster's unlock key.</summary>
    public bool IsLocked => _key.IsLocked;

    /// <summary>Reads the cluster. A damaged log is read as far as possible.</summary>
    /// <param name="unlockKey">Empty if the directory is not locked.</param>
    /// <exception cref="InvalidDataException">The unlock key is wrong, or nothing can be read.</exception>
    public StockCluster Read(ReadOnlyMemory<byte> unlockKey)
    {
        var keys = _key.DataKeys(unlockKey) ?? throw new InvalidDataException(IsLocked
            ? $"wrong unlock key for {_path}: use the one that the cluster had when that manager last ran"
            : $"{_path} has no usable key of its Raft log: certificates/swarm-node.key is damaged");
        var raft = Path.Combine(_path, "raft");
        List<string> flaws = [];
        var store = new StockStore();
        var snapshot = LoadSnapshot(Path.Combine(raft, StockFiles.Snapshots), keys, store, flaws);
        var log = RaftLog.Read(Path.Combine(raft, StockFiles.Log), snapshot, keys);
        flaws.AddRange(log.Flaws);
        var last = Apply(log, keys, snapshot.Index, store, flaws);
        var isWhole = flaws.Count == 0 && log.Committed == last;
        if (LossOf(log, last) is { } loss)
            flaws.Add(loss);
        if (store.Clusters.Count == 0)
            throw new InvalidDataException($"{_path} holds no cluster that can be read: {(flaws.Count > 0 ? string.Join("; ", flaws) : "its log is empty")}");
        return new StockCluster(store, last, AddressOf(log.Owner, store), flaws) { IsWhole = isWhole };
    }

    /// <summary>Loads the newest snapshot that can be read, and returns its metadata. Without one, the log may still be complete.</summary>
    private static Etcd.SnapshotMetadata LoadSnapshot(string folder, RecordKeys keys, StockStore store, List<string> flaws)
    {
        foreach (var file in Enumerable.Reverse(NumberedFile.In(folder, ".snap")))
        {
            try
            {
                var (metadata, content) = RaftSnapshotFile.Read(file.Path, keys);
                store.Load(content.Store ?? new());
                return metadata;
            }
            catch (InvalidDataException e)
            {
                flaws.Add(e.Message);
            }
        }
        return new();
    }

    /// <summary>Applies the committed entries, and returns the index of the last one.</summary>
    private static ulong Apply(RaftLog log, RecordKeys keys, ulong snapshot, StockStore store, List<string> flaws)
    {
        var last = snapshot;
        foreach (var entry in log.CommittedEntries)
        {
            if (entry.Type == Etcd.LogEntry.Types.Kind.Normal && !entry.Data.IsEmpty)
            {
                if (Decode(keys.TryOpen(entry.Data.Span)) is not { } request)
                {
                    flaws.Add(string.Create(CultureInfo.InvariantCulture,
                        $"entry {entry.Index} of the log cannot be decrypted with the keys in swarm-node.key"));
                    return last;
                }
                foreach (var action in request.Action)
                    store.Apply(action);
            }
            last = entry.Index;
        }
        return last;
    }

    /// <summary>Which changes of the cluster are not in what was read; null if all are.</summary>
    private static string? LossOf(RaftLog log, ulong last)
    {
        if (log.Committed > last)
            return string.Create(CultureInfo.InvariantCulture, $"the changes in log entries {last + 1} to {log.Committed} are lost");
        if (log.Committed < last)
            return string.Create(CultureInfo.InvariantCulture, $"the log ends before the snapshot, so changes after log entry {last} are lost");
        return log.Last > last
            ? string.Create(CultureInfo.InvariantCulture, $"log entries from {last + 1} on are left out, because this manager does not know whether a majority had them")
            : null;
    }

    private static InternalRaftRequest? Decode(byte[]? content)
    {
        try
        {
            return content is null ? null : InternalRaftRequest.Parser.ParseFrom(content);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>The manager's address (host:port) for engines; empty if it is not known.</summary>
    private string AddressOf(RaftMember? owner, StockStore store)
    {
        var text = Setting("AdvertiseAddr") is { Length: > 0 } told ? told : owner?.Addr ?? "";
        if (!IPEndPoint.TryParse(text, out var address))
            return text;
        // A manager that joined without --advertise-addr does not know its address, but the others saw it.
        var seen = address.Address.Equals(IPAddress.Any) || address.Address.Equals(IPAddress.IPv6Any) ? store.Nodes.GetValueOrDefault(owner?.NodeId ?? "")?.Status?.Addr : null;
        return new IPEndPoint(IPAddress.TryParse(seen, out var ip) ? ip : address.Address, address.Port != 0 ? address.Port : DefaultPort).ToString();
    }

    /// <summary>A value from what the engine noted when it created or joined the swarm; null if it is not known.</summary>
    private string? Setting(string name)
    {
        var path = Path.Combine(_path, StockFiles.Settings);
        try
        {
            return File.Exists(path) && JsonNode.Parse(File.ReadAllBytes(path)) is JsonObject state ? (string?)state[name] : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
