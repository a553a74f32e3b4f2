using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Skep.Hosts;
using Skep.Hosts.Network;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>A server's WireGuard keys and TLS files, and the scripts that change them.</summary>
internal sealed class ServerKeys(Server server)
{
    /// <summary>No file: what the host says of its CA.</summary>
    private const string Fingerprint = "fingerprint";

    private string? _nextKey;
    private string _self = "";
    private string _mark = "";
    private string? _settings;

    /// <summary>What waits for another host's first handshake with its next key.</summary>
    private (string Key, string Peers, string Mark)? _expected;

    /// <summary>The public one.</summary>
    public string? MeshKey { get; private set; }

    public IReadOnlyList<MeshPeer> Peers { get; private set; } = [];

    /// <summary>By name.</summary>
    public Dictionary<string, string> SkepdFiles { get; } = [];

    /// <inheritdoc cref="SkepdFiles"/>
    public Dictionary<string, string> EngineFiles { get; } = [];

    public string? RotationMark { get; private set; }

    public string Facts => $"""
        mesh-key={MeshKey}
        mesh-self={_self}
        mesh-mark={_mark}
        mesh-peers={(server.Skepd is null ? "" : string.Join(';', Peers))}
        mtus={(MeshKey is null ? "" : $"{server.Address}:1500")}
        settings={(_settings is null ? "" : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(_settings))))}
        manager-serves={(_settings?.Contains("people.pem", StringComparison.Ordinal) == true ? "true" : "")}
        manager-tls={SkepdFiles.GetValueOrDefault("mark.new")}
        engine-tls={EngineFiles.GetValueOrDefault("mark.new")}
        manager-ca={SkepdFiles.GetValueOrDefault(Fingerprint)}
        engine-ca={EngineFiles.GetValueOrDefault(Fingerprint)}
        rotation={RotationMark}

        """;

    public bool Admits(Server other) => Peers.Any(peer => peer.Key == other.Keys.MeshKey);

    /// <returns>The script's output; null if it is none of these.</returns>
    public string? Run(HostScript? script, IReadOnlyList<string> arguments, Stream? input, Datacenter datacenter, LifecycleMutant mutant)
    {
        string NewKey() => $"{new string(datacenter.Cluster.Random.GetItems<char>("abcdefgh", 43))}=";
        string Input() => new StreamReader(input!).ReadToEnd();
        switch (script)
        {
            case HostScript.InstallMesh:
                MeshKey ??= NewKey();
                return "";
            case HostScript.CreateMeshKey:
                return _nextKey = NewKey();
            case HostScript.ExpectMeshKey:
                _expected = arguments[5] == _mark
                    ? (arguments[6], Input(), arguments[4])
                    : throw new Client.CommandException("another command has changed its WireGuard peers meanwhile");
                return "";
            case HostScript.SetPeers:
                _self = $"{arguments[0]} {arguments[2]}";
                SetPeers(Input(), arguments[4]);
                foreach (var other in datacenter.Servers.Where(_ => mutant is not RotationMutant.IgnoresHandshakes))
                    other.Keys.HearFrom(server);
                return "";
            case HostScript.ConfigureSkepd:
                _settings = arguments is [] ? Input() : _settings;
                return "";
            case HostScript.CertifySkepd:
                Unpack(input!, SkepdFiles, keepsUsers: mutant is RotationMutant.KeepsCaFile);
                return "";
            case HostScript.MarkRotation:
                RotationMark = arguments[0];
                return "";
            case HostScript.FinishRotation:
                (RotationMark, _nextKey) = (null, null);
                return "";
            case HostScript.ReachManagers:
                return "";
            default:
                return null;
        }
    }

    public void CertifyEngine(Stream archive) => Unpack(archive, EngineFiles, keepsUsers: false);

    private static void Unpack(Stream archive, Dictionary<string, string> files, bool keepsUsers)
    {
        using var tar = new TarReader(archive, leaveOpen: true);
        while (tar.GetNextEntry() is { } entry)
        {
            var text = new StreamReader(entry.DataStream!).ReadToEnd();
            if (entry.Name == "people.pem")
                files[Fingerprint] = Hosts.Rotation.RotationMark.FingerprintOf($"{text[PemEncoding.Find(text).Location]}\n");
            if (!(keepsUsers && entry.Name == "people.pem" && files.ContainsKey(entry.Name)))
                files[entry.Name] = text;
        }
    }

    private void HearFrom(Server other)
    {
        if (_expected is var (key, peers, mark) && key == other.Keys.MeshKey)
            SetPeers(peers, mark);
    }

    private void SetPeers(string text, string mark)
    {
        const string Comment = "# peer ";
        var lines = text.Split('\n').Where(line => line.StartsWith(Comment, StringComparison.Ordinal));
        Peers = [.. lines.Select(line => MeshPeer.Parse(line[Comment.Length..])!)];
        (_mark, _expected) = (mark, null);
        if (Peers.Any(peer => peer.Key == _nextKey))
            (MeshKey, _nextKey) = (_nextKey, null);
    }
}
