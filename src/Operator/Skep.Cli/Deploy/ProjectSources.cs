using System.Text;
using Skep.Client;

namespace Skep.Cli.Deploy;

/// <summary>The files in which a project is written: those that docker compose reads first, and those that they name.</summary>
internal sealed class ProjectSources
{
    /// <summary>Of all YAML files in the project's folder, no more are looked through.</summary>
    private const int MostFiles = 500;

    private static readonly string[] s_usual = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
    private static readonly string[] s_additions = ["compose.override.yaml", "compose.override.yml", "docker-compose.override.yml", "docker-compose.override.yaml"];

    private readonly IReadOnlyList<string> _files;

    /// <param name="files">Those that were asked for; none: as docker compose finds them, here or in a folder above.</param>
    public ProjectSources(IReadOnlyList<string> files)
    {
        if (files.Count == 0 && Environment.GetEnvironmentVariable("COMPOSE_FILE") is { Length: > 0 } named)
            files = named.Split(Environment.GetEnvironmentVariable("COMPOSE_PATH_SEPARATOR") is { Length: > 0 } separator ? separator : ":");
        for (var at = new DirectoryInfo(Environment.CurrentDirectory); files.Count == 0 && at is not null; at = at.Parent)
            files = [.. new[] { s_usual, s_additions }.Select(names => names.Select(name => Path.Combine(at.FullName, name)).FirstOrDefault(File.Exists)).OfType<string>()];
        _files = [.. files.Select(Path.GetFullPath)];
        Folder = _files.Count > 0 ? Path.GetDirectoryName(_files[0])! : Environment.CurrentDirectory;
    }

    /// <summary>The project's folder, to which its paths are relative.</summary>
    public string Folder { get; }

    /// <summary>The files that docker compose reads first.</summary>
    /// <returns>Their names and texts.</returns>
    /// <exception cref="CommandException">One is no text. The message names the line.</exception>
    public List<(string Name, string Text)> Read() => [.. _files.Where(File.Exists).Select(file => (NameOf(file), ReadText(file)))];

    /// <summary>Those too that they include or extend. Their paths may have variables in them, so their names are looked for.</summary>
    public List<(string Name, string Text)> ReadAll()
    {
        var read = Read();
        var others = Directory.EnumerateFiles(Folder, "*.y*ml", new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = true }).Take(MostFiles).Except(_files).ToList();
        for (var next = 0; next < read.Count; next++)
        {
            foreach (var file in others.Where(file => read[next].Text.Contains(Path.GetFileName(file), StringComparison.Ordinal)).ToList())
            {
                others.Remove(file);
                read.Add((NameOf(file), ReadText(file)));
            }
        }
        // The last one counts most where a place is looked for.
        var first = read.Count(file => _files.Contains(Path.GetFullPath(file.Name, Folder)));
        return [.. read.Skip(first), .. read.Take(first)];
    }

    /// <summary>A text as its editor saved it, with \n at the end of each line.</summary>
    /// <exception cref="CommandException">It is neither in UTF-8 nor in UTF-16.</exception>
    public static string ReadText(string file)
    {
        var bytes = File.ReadAllBytes(file);
        if (bytes is [0xff, 0xfe, ..] or [0xfe, 0xff, ..])
            return TextFile.Read(file);
        var text = Encoding.UTF8.GetString(bytes is [0xef, 0xbb, 0xbf, ..] ? bytes.AsSpan(3) : bytes).ReplaceLineEndings("\n");
        var broken = text.IndexOfAny(['\ufffd', '\0']);
        return broken < 0 ? text : throw new CommandException(
            $"{Path.GetFileName(file)}:{text.AsSpan(0, broken).Count('\n') + 1}: invalid UTF-8. Save the file as UTF-8");
    }

    private string NameOf(string file) => Path.GetRelativePath(Folder, file) is var name && name.StartsWith("..", StringComparison.Ordinal) ? file : name;
}
