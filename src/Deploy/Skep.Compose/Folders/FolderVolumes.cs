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
                let running = state.Last(ClusterName.Of(project.Name, service.Key))
                select (service.Key, mounted.Source, IsNew: running?.TaskTemplate.Sources().Contains(folder.Volume) != true);
            foreach (var (key, source, isNew) in users)
            {
                Action<string, string> report = isNew ? findings.Refuse : findings.Note;
                report($"services.{key}.volumes",
                    $"the volume {source} and the folder {folder.Name} are both {folder.Volume} in the cluster. Rename the volume");
            }
        }
    }

    private static string PlainName(Project project, string folder) =>
        $"{project.Name}_{(folder == "." ? "folder" : folder.Replace('/', '_').TrimStart('.'))}";

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,200}\z")]
    private static partial Regex ValidName();
}
