using System.Buffers.Binary;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Stock;
using Skep.Stock.Etcd;
using Skep.Wire;

namespace Skep.UnitTests.Stock;

/// <summary>Writes the directory of a stock cluster with any number of nodes and tasks, in one snapshot without encryption.</summary>
internal static class LargeStockDirectory
{
    private const ulong Index = 1_000_000;

    public static void Write(string directory, int nodes, int tasks)
    {
        foreach (var folder in new[] { "certificates", "raft/wal-v3-encrypted", "raft/snap-v3-encrypted" })
            Directory.CreateDirectory(Path.Combine(directory, folder));
        File.WriteAllText(Path.Combine(directory, "certificates/swarm-node.key"), $"-----BEGIN PRIVATE KEY-----\nraft-dek: {Sealed(new byte[32]).ToBase64()}\n\nAAAA\n-----END PRIVATE KEY-----\n");
        var snapshot = new RaftSnapshot { Data = Sealed(new Snapshot { Store = Store(nodes, tasks) }.ToByteArray()), Metadata = new SnapshotMetadata { Index = Index, Term = 2 } }.ToByteString();
        File.WriteAllBytes(Path.Combine(directory, $"raft/snap-v3-encrypted/{2:x16}-{Index:x16}.snap"), new SnapshotFile { Crc = RaftLog.Checksum(0, snapshot.Span), Data = snapshot }.ToByteArray());
        var state = new HardState { Term = 2, Commit = Index }.ToByteString();
        var record = new LogRecord { Type = LogRecord.Types.Kind.State, Data = state, Crc = RaftLog.Checksum(0, state.Span) }.ToByteArray();
        var log = new byte[8 + ((record.Length + 7) / 8 * 8)];
        var padding = log.Length - 8 - record.Length;
        BinaryPrimitives.WriteInt32LittleEndian(log, record.Length);
        log[7] = (byte)(padding == 0 ? 0 : 0x80 | padding);
        record.CopyTo(log, 8);
        File.WriteAllBytes(Path.Combine(directory, $"raft/wal-v3-encrypted/{0:x16}-{0:x16}.wal"), log);
    }

    private static ByteString Sealed(byte[] content) => new MaybeEncryptedRecord { Data = ByteString.CopyFrom(content) }.ToByteString();

    private static StoreSnapshot Store(int nodes, int tasks)
    {
        var network = new Network { Id = "front", Meta = MetaOf(5), Spec = new NetworkSpec { Annotations = new Annotations { Name = "front" } }, DriverState = new Driver { Name = "overlay" }, Ipam = new IPAMOptions { Configs = { new IPAMConfig { Subnet = "10.0.0.0/8" } } } };
        var spec = new TaskSpec { Container = new ContainerSpec { Image = "box:1", Command = { "sleep", "1d" }, Env = { "A=1", "B=2" } }, Networks = { new NetworkAttachmentConfig { Target = "front" } } };
        var service = new Service { Id = "web", Meta = MetaOf(6), SpecVersion = new Wire.Version { Index = 6 }, Spec = new ServiceSpec { Annotations = new Annotations { Name = "web" }, Task = spec, Replicated = new ReplicatedService { Replicas = (ulong)tasks } } };
        return new StoreSnapshot
        {
            Clusters = { new Cluster { Id = "cluster", Meta = MetaOf(1), RootCa = new RootCA { CaKey = ByteString.CopyFromUtf8("key") } } },
            Nodes = { Enumerable.Range(0, nodes).Select(i => new Node { Id = $"node{i}", Meta = MetaOf(7), Spec = new NodeSpec(), Description = new NodeDescription { Hostname = $"h{i}" } }) },
            Networks = { network },
            Services = { service },
            Tasks =
            {
                Enumerable.Range(0, tasks).Select(i => new Wire.Task
                {
                    Id = $"task{i}",
                    Meta = MetaOf((ulong)i),
                    Spec = spec,
                    SpecVersion = service.SpecVersion,
                    ServiceId = service.Id,
                    ServiceAnnotations = service.Spec.Annotations,
                    Slot = (ulong)i + 1,
                    NodeId = $"node{i % nodes}",
                    DesiredState = TaskState.Running,
                    Status = new Wire.TaskStatus { State = TaskState.Running },
                    Networks = { new NetworkAttachment { Network = network, Addresses = { $"10.{i >> 16}.{(i >> 8) & 255}.{i & 255}/8" } } },
                }),
            },
        };
    }

    private static Meta MetaOf(ulong version) => new() { Version = new Wire.Version { Index = version }, CreatedAt = new Timestamp { Seconds = 1_700_000_000 }, UpdatedAt = new Timestamp { Seconds = 1_700_000_000 } };
}
