using System.Security.Cryptography;
using System.Text;
using Skep.Compose.Model;

namespace Skep.ComposeFiles;

/// <summary>What one service must find at its mounts, by "Mounts: code or data" in docs/guides/deploy.md.</summary>
/// <param name="plan">What skep deploy printed.</param>
internal sealed class ExpectedMounts(Sample sample, string key, string plan)
{
    /// <summary>Stands for the hash of a folder, see <see cref="Seen.Files"/>.</summary>
    private const string Folder = "";

    private static readonly string[] s_placeholders = [".gitkeep", ".keep", ".gitignore"];
    private static readonly string[] s_system = ["/proc", "/sys", "/dev", "/var/run", "/etc/localtime"];

    private readonly Service _service = sample.Project.Services[key];

    /// <returns>A line for each difference.</returns>
    public IEnumerable<string> Differences(Seen seen)
    {
        var expected = Files().ToList();
        foreach (var (path, hash) in expected.Where(file => seen.Files.GetValueOrDefault(file.Path) != file.Hash))
            yield return $"{path} is {(seen.Files.ContainsKey(path) ? "another file" : "missing")}";

        foreach (var mounted in sample.ProjectMounts(_service))
        {
            var target = TargetOf(mounted);
            var files = seen.Files.Where(file => file.Value != Folder && IsBelow(file.Key, target)).Select(file => file.Key);
            foreach (var path in files.Except(expected.Select(file => file.Path)))
                yield return $"{path} is not expected there";

            var isCode = IsCode(mounted.Source);
            var isReadOnly = isCode || mounted.ReadOnly;
            if (seen.ReadOnly.Contains(target) != isReadOnly)
                yield return $"{target} is {(isReadOnly ? "writable" : "read-only")}";
            var name = NameOf(mounted.Source);
            var choice = !isCode ? "is the volume" : File.Exists(mounted.Source) ? "is read-only" : "is mounted read-only";
            if (!mounted.ReadOnly && !plan.Contains($" {name} {choice}", StringComparison.Ordinal))
                yield return $"the plan does not say that {name} {choice}";
        }
    }

    /// <summary>The paths in the container, and the hashes of the files that the project puts there.</summary>
    private IEnumerable<(string Path, string Hash)> Files()
    {
        var ofProject = sample.ProjectMounts(_service).ToList();
        foreach (var mounted in (_service.Volumes ?? []).Where(mounted => mounted.Type is "bind" or "volume"))
        {
            if (ofProject.Contains(mounted))
            {
                foreach (var file in FilesOf(mounted))
                    yield return file;
            }
            else if (!IsSystem(mounted.Target) && !IsSystem(mounted.Source) && !File.Exists(mounted.Source))
            {
                yield return (TargetOf(mounted), Folder);
            }
        }
        foreach (var use in _service.Configs ?? [])
        {
            if (sample.Project.Configs![use.Source] is not { External: false } config)
                continue;
            var content = config.Content is { } text ? Encoding.UTF8.GetBytes(text) : File.ReadAllBytes(config.File!);
            yield return (use.Target ?? $"/{use.Source}", HashOfConfig(content, $"configs.{use.Source}"));
        }
        foreach (var use in _service.Secrets ?? [])
        {
            if (sample.Project.Secrets![use.Source].File is not { } file)
                continue;
            var path = use.Target is ['/', ..] ? use.Target : $"/run/secrets/{use.Target ?? use.Source}";
            yield return (path, HashOfConfig(File.ReadAllBytes(file), $"secrets.{use.Source}"));
        }
    }

    private IEnumerable<(string Path, string Hash)> FilesOf(Mounted mounted)
    {
        var target = TargetOf(mounted);
        if (File.Exists(mounted.Source))
        {
            yield return (target, HashOfConfig(File.ReadAllBytes(mounted.Source), NameOf(mounted.Source)));
            yield break;
        }
        yield return (target, Folder);
        var inner = _service.Volumes!.Select(TargetOf).Where(other => IsBelow(other, target)).ToList();
        foreach (var file in IsCode(mounted.Source) ? FilesIn(mounted.Source) : [])
        {
            var path = $"{target}/{Path.GetRelativePath(mounted.Source, file)}";
            if (!inner.Exists(other => path == other || IsBelow(path, other)))
                yield return (path, Hash(File.ReadAllBytes(file)));
        }
    }

    /// <summary>A config cannot be empty. A file that is mounted alone may get a newline, if the plan says so.</summary>
    private string HashOfConfig(byte[] content, string name)
    {
        bool IsNote(string line) =>
            line.Contains(name, StringComparison.Ordinal) && line.Contains("newline", StringComparison.Ordinal);
        return Hash(content.Length == 0 && plan.Split('\n').Any(IsNote) ? "\n"u8.ToArray() : content);
    }

    private string NameOf(string source) => Path.GetRelativePath(sample.Folder, source);

    /// <summary>The stand-ins declare no VOLUME, and no project has a local database.</summary>
    private static bool IsCode(string source) =>
        File.Exists(source) || FilesIn(source).Any(file => !s_placeholders.Contains(Path.GetFileName(file)));

    private static string[] FilesIn(string folder) =>
        Directory.Exists(folder) ? Directory.GetFiles(folder, "*", SearchOption.AllDirectories) : [];

    private static string TargetOf(Mounted mounted) => mounted.Target.TrimEnd('/');

    private static bool IsBelow(string path, string folder) => path.StartsWith($"{folder}/", StringComparison.Ordinal);

    private static bool IsSystem(string path) =>
        path == "/" || s_system.Any(system => path.StartsWith(system, StringComparison.Ordinal));

    private static string Hash(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));
}
