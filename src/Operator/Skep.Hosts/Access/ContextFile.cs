using System.Formats.Tar;
using System.Text.Json;
using Skep.Docker.Json;

namespace Skep.Hosts.Access;

/// <summary>A file for `docker context import`, which leads a colleague's docker command to the cluster.</summary>
public static class ContextFile
{
    /// <summary>The value of DOCKER_HOST for a manager's TLS port.</summary>
    public static string AddressOf(string host) =>
        $"tcp://{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{HostAccess.Port}";

    /// <param name="managers">The names or addresses of the managers. docker goes to the first one; skep goes to another one when that does not answer.</param>
    public static byte[] Create(string cluster, IEnumerable<string> managers, string authority, string certificate, string key)
    {
        var addresses = managers.Select(AddressOf).ToList();
        var meta = new Types.ContextFile
        {
            Name = cluster,
            Metadata = new() { Description = "Skep cluster", Managers = addresses },
            Endpoints = { ["docker"] = new() { Host = addresses[0] } },
        };
        using var archive = new MemoryStream();
        using (var tar = new TarWriter(archive, leaveOpen: true))
        {
            foreach (var (name, text) in ((string, string)[])[("meta.json", JsonSerializer.Serialize(meta, GoJson.TypeOf<Types.ContextFile>())), ("tls/docker/ca.pem", authority), ("tls/docker/cert.pem", certificate), ("tls/docker/key.pem", key)])
                tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text)) });
        }
        return archive.ToArray();
    }
}
