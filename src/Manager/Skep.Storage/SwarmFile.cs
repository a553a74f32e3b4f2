using System.Text.Json;
using System.Text.Json.Serialization;
using Skep.Security;

namespace Skep.Storage;

/// <summary>The file swarm.json in the data directory: this host's membership in a cluster, as a manager or a standby. Without the file, the host is in no cluster.</summary>
public sealed record SwarmFile
{
    public const int CurrentFormat = 1;

    public int Format { get; init; } = CurrentFormat;

    public required string ManagerId { get; init; }

    public required ulong RaftId { get; init; }

    /// <summary>The host:port on which the cluster port listens.</summary>
    public required string ListenAddr { get; init; }

    /// <summary>The host:port at which other hosts reach it.</summary>
    public required string AdvertiseAddr { get; init; }

    public string DataPathAddr { get; init; } = "";

    /// <summary>The node id of the engine beside this manager; empty until the engine has joined.</summary>
    public string NodeId { get; init; } = "";

    /// <summary>Whether this host is a standby. It watches the managers for its promotion.</summary>
    public bool Standby { get; init; }

    /// <summary>Whether this host joins the Raft group and has no log yet. Otherwise a missing log was lost, and the member must not come back without it.</summary>
    public bool Joining { get; init; }

    /// <summary>Whether this manager continues alone (after docker swarm init --force-new-cluster, or from a backup), but its state still has the other managers.</summary>
    public bool GoesOnAlone { get; init; }

    /// <summary>The log's folder in the data directory. A new Raft group gets a new folder, so that writing this file switches from one group to the other.</summary>
    public string LogFolder { get; init; } = DataDirectory.FirstLogFolder;

    /// <summary>The last known managers. They are needed to reach the cluster while the log here does not name them.</summary>
    public IReadOnlyList<SwarmPeer> Peers { get; init; } = [];

    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, "swarm.json");

    /// <summary>Reads the file; null when this host is in no cluster.</summary>
    /// <exception cref="InvalidDataException">The file exists but cannot be used.</exception>
    public static SwarmFile? Read(string dataDirectory) =>
        PathIn(dataDirectory) is var path && File.Exists(path) ? Parse(File.ReadAllBytes(path), path) : null;

    /// <exception cref="InvalidDataException">The file cannot be used.</exception>
    public static SwarmFile Parse(ReadOnlySpan<byte> content, string path)
    {
        try
        {
            var file = JsonSerializer.Deserialize(content, SwarmFileJson.Default.SwarmFile);
            if (file is null || file.Format > CurrentFormat)
                throw new InvalidDataException($"{path} is of format {file?.Format}, this skepd knows {CurrentFormat}; upgrade skepd on this host");
            return file;
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"{path} is damaged ({e.Message}); restore it from a backup, or remove the data directory and join again", e);
        }
    }

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, SwarmFileJson.Default.SwarmFile);

    /// <summary>Stores the file, so that it survives a power failure.</summary>
    public void Write(string dataDirectory) => DurableFile.Replace(PathIn(dataDirectory), ToBytes());
}

/// <summary>A Raft member and its address (host:port).</summary>
public sealed record SwarmPeer(ulong RaftId, string Addr);

[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SwarmFile))]
internal sealed partial class SwarmFileJson : JsonSerializerContext;
