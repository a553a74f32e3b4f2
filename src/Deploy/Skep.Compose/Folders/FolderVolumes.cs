using System.Text;
using System.Text.RegularExpressions;
using Skep.Compose.Model;
using Skep.Planning.Specs;

namespace Skep.Compose.Folders;

/// <summary>Names the volumes of data folders: PROJECT_FOLDER, with a hash where that is invalid or ambiguous.</summary>
/// <param name="folders">All mounted paths, relative to the project's folder.</param>
internal sealed partial class FolderVolumes(Project project, IEnumerable<string> folders, ProjectState state)
{
    private readonly ILookup<string, string> _folders = folders.ToLookup(folder => PlainName(project, folder));
    private readonly HashSet<string> _named = [.. project.Volumes?.Values.OfType<Volume>().Select(volume => volume.Name) ?? []];

    /// <param name="mounts">What the folder's services have at its place in the cluster.</param>
    /// <returns>The name, and whether the cluster has that volume.</returns>
    public (string Name, bool Exists) Of(string folder, IReadOnlyList<Mount> mounts)
    {
        var plain = PlainName(project, folder);
        var unique = ContentName.OfConfig(plain, Encoding.UTF8.GetBytes(folder));
        var mounted = mounts.FirstOrDefault(mount => mount.Type == "volume" && (mount.Source == plain || mount.Source == unique));
        var isPlain = ValidName().IsMatch(plain) && !_named.Contains(plain) && !state.Volumes.Contains(unique)
            && (_folders[plain].Count() == 1 || plain == $"{project.Name}_{folder}");
        var name = mounted?.Source ?? (isPlain ? plain : unique);
        return (name, state.Volumes.Contains(name) || state.Running.Values.Any(spec => spec.TaskTemplate.Sources().Contains(name)));
    }

    /// <summary>Finds a named volume that would be a folder's. Release 0.2.0 made one volume of both.</summary>
    public void Check(IEnumerable<DataFolder> data, Findings findings)
    {
        foreach (var folder in data.Where(folder => _named.Contains(folder.Volume)))
        {
            var users =
                from service in project.Services
                from mounted in service.Value.Volumes ?? []
                where mounted.Type == "volume" && project.Volumes!.GetValueOrDefault(mounted.Source)?.Name == folder.Volume
                select (service.Key, mounted.Source, IsNew: !IsDeployed(service.Key, mounted, folder.Volume));
            foreach (var (key, source, isNew) in users)
            {
                Action<string, string> report = isNew ? findings.Refuse : findings.Note;
                report($"services.{key}.volumes",
                    $"the volume {source} and the folder {folder.Name} are both {folder.Volume} in the cluster. Rename the volume");
            }
        }
    }

    /// <summary>Whether a service has the named volume already. It may have the same one only for the folder.</summary>
    private bool IsDeployed(string key, Mounted named, string volume)
    {
        bool IsOfFolder(string target) => project.Services[key].Volumes!.Any(mounted => mounted.Type == "bind"
            && $"{target}/".StartsWith($"{mounted.Target.TrimEnd('/')}/", StringComparison.Ordinal));
        return state.Last(ClusterName.Of(project.Name, key))?.Mounts()
            .Any(mount => mount.Source == volume && (mount.Target == named.Target || !IsOfFolder(mount.Target))) == true;
    }

    private static string PlainName(Project project, string folder) =>
        $"{project.Name}_{(folder == "." ? "folder" : folder.Replace('/', '_').TrimStart('.'))}";

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,200}\z")]
    private static partial Regex ValidName();
}
