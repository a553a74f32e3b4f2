using System.Formats.Tar;
using System.Text;
using Skep.Hosts.Addons;
using Skep.Stacks;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>The packages of two releases in a temporary folder, as the operator's machine has them.</summary>
internal sealed class Releases : IDisposable
{
    public const string Former = "0.3.0";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-simulation-");

    public Releases()
    {
        foreach (var version in (string[])[Former, SystemImage.Version])
        {
            var (folder, package) = (_folder.CreateSubdirectory(version).FullName, $"skepd_{version}_amd64.deb");
            File.WriteAllText($"{folder}/SHA256SUMS", $"0  {package}\n");
            File.WriteAllText($"{folder}/{package}", "");
            File.WriteAllText($"{folder}/install", "");
        }
        using var image = new TarWriter(
            File.Create($"{FolderOf(SystemImage.Version)}/skep-system-{SystemImage.Version}-linux-amd64.image.tar"));
        image.WriteEntry(Entry("manifest.json", $$"""[{"RepoTags":["{{SystemImage.NameOf(Tag)}}"],"Config":"config.json"}]"""));
        image.WriteEntry(Entry("config.json", """{"architecture":"amd64"}"""));
    }

    /// <summary>That of this version's system image.</summary>
    public static string Tag => $"{SystemImage.Version}-0123456789ab";

    public string ClusterFile => Path.Combine(_folder.FullName, "cluster.yaml");

    public static string ServiceOf(Addon addon) =>
        addon == Addon.Registry ? Docker.BuiltInRegistry.Service
        : addon == Addon.Backups ? Docker.VolumeLabels.Scheduler
        : View.UsageNotes.Service;

    public string FolderOf(string version) => Path.Combine(_folder.FullName, version);

    public void Dispose() => _folder.Delete(recursive: true);

    private static UstarTarEntry Entry(string name, string text) =>
        new(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)) };
}
