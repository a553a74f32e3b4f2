using System.Buffers;
using System.Text.Unicode;
using Skep.Client;

namespace Skep.Operations.Sources;

/// <summary>The files in which a project is written: those that docker compose reads first, and those that they name.</summary>
internal sealed class ProjectSources
{
    /// <summary>Of all YAML files in the project's folder, no more are looked through.</summary>
    private const int MostFiles = 500;

    private const string StandardInput = "-";
    internal const string FileVariable = "COMPOSE_FILE";
    internal const string SeparatorVariable = "COMPOSE_PATH_SEPARATOR";

    private static readonly string[] s_usual = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
    private static readonly string[] s_additions =
        ["compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"];

    /// <summary>Standard input can be read only once, and Compose runs several times.</summary>
    private static readonly Lazy<string> s_input = new(Console.In.ReadToEnd);

    /// <param name="files">Those that were asked for; none: as docker compose finds them, here or in a folder above.</param>
    /// <param name="areOptions">Whether -f names them.</param>
    private ProjectSources(IReadOnlyList<string> files, bool areOptions)
    {
        var current = WorkingDirectory.Current;
        for (var folder = current; files.Count == 0 && folder is not null; folder = Path.GetDirectoryName(folder))
            files = UsualFilesIn(folder);
        Names = files;
        Input = files.Contains(StandardInput) ? s_input.Value : null;
        Files = [.. files.Where(file => file != StandardInput).Select(file => Path.GetFullPath(file, current))];
        Folder = Files.Count > 0 ? Path.GetDirectoryName(Files[0])! : current;
        EnvFolders = areOptions ? [Folder] : [current, Folder];
    }

    /// <summary>The project's folder, to which its paths are relative. It is spelled as in the paths that Compose prints.</summary>
    public string Folder { get; }

    /// <summary>The paths of the files that docker compose reads first.</summary>
    public IReadOnlyList<string> Files { get; }

    /// <summary>The same as they were given, with - and URLs.</summary>
    public IReadOnlyList<string> Names { get; }

    /// <summary>The text of -f -; null without that option.</summary>
    public string? Input { get; }

    /// <summary>The folders whose .env Compose reads. The first one takes precedence.</summary>
    public IReadOnlyList<string> EnvFolders { get; }

    /// <inheritdoc cref="ProjectName.Of" path="/returns"/>
    public string? PlainName => AreLocal && Path.GetFileName(WorkingDirectory.Resolve(Folder)) == Path.GetFileName(Folder)
        ? ProjectName.Of(Read().Select(file => file.Text), Path.GetFileName(Folder))
        : null;

    private bool AreLocal => Input is null && Files.Count > 0 && Files.All(File.Exists);

    /// <summary>False only if no file of the project has this text.</summary>
    public bool MayContain(string text) =>
        !AreLocal || Read().Exists(file => new[] { text, "include", "extends" }.Any(file.Text.Contains));

    /// <param name="options">Those of docker compose.</param>
    public static async Task<ProjectSources> FindAsync(IReadOnlyList<string> options, CancellationToken cancellation)
    {
        string[] names = [FileVariable, SeparatorVariable], folders = [WorkingDirectory.Current];
        return !options.Contains("-f") && names.Any(name => VariableFiles.MaySet(name, options, folders))
            ? Find(options, (await ComposeProbe.RunAsync(names, options, folders, cancellation)).Variables.GetValueOrDefault)
            : Find(options, Environment.GetEnvironmentVariable);
    }

    public static ProjectSources Find(IReadOnlyList<string> options, Func<string, string?> variable)
    {
        if (ValuesOf("-f", options).ToList() is [_, ..] given)
            return new(given, areOptions: true);
        var separator = variable(SeparatorVariable) is [_, ..] chosen ? chosen : ":";
        return new(variable(FileVariable) is [_, ..] named ? named.Split(separator) : [], areOptions: false);
    }

    /// <summary>The values of a repeatable option.</summary>
    public static IEnumerable<string> ValuesOf(string option, IReadOnlyList<string> options) =>
        options.Zip(options.Skip(1)).Where(pair => pair.First == option).Select(pair => pair.Second);

    /// <summary>The files that docker compose reads first.</summary>
    /// <returns>Their names and texts.</returns>
    /// <exception cref="CommandException">One is no text. The message names the line.</exception>
    public List<(string Name, string Text)> Read() => [.. Files.Where(File.Exists).Select(file => (NameOf(file), ReadText(file)))];

    /// <summary>Those too that they include or extend. Their paths may have variables in them, so their names are looked for.</summary>
    public List<(string Name, string Text)> ReadAll()
    {
        var read = Read();
        var others = Directory.EnumerateFiles(Folder, "*.y*ml", new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = true }).Take(MostFiles).Except(Files).ToList();
        for (var next = 0; next < read.Count; next++)
        {
            foreach (var file in others.Where(file => read[next].Text.Contains(Path.GetFileName(file), StringComparison.Ordinal)).ToList())
            {
                others.Remove(file);
                read.Add((NameOf(file), ReadText(file)));
            }
        }
        // The last one counts most where a place is looked for.
        var first = read.Count(file => Files.Contains(Path.GetFullPath(file.Name, Folder)));
        return [.. read.Skip(first), .. read.Take(first)];
    }

    /// <summary>A text as its editor saved it, with \n at the end of each line.</summary>
    /// <exception cref="CommandException">It is neither in UTF-8 nor in UTF-16.</exception>
    public static string ReadText(string file)
    {
        var bytes = File.ReadAllBytes(file);
        if (bytes is [0xff, 0xfe, ..] or [0xfe, 0xff, ..])
            return TextFile.Read(file);
        var chars = new char[bytes.Length];
        var status = Utf8.ToUtf16(
            bytes is [0xef, 0xbb, 0xbf, ..] ? bytes.AsSpan(3) : bytes, chars, out _, out var length, replaceInvalidSequences: false);
        // UTF-16 without a byte order mark has NUL characters.
        var valid = new string(chars, 0, length).ReplaceLineEndings("\n").Split('\0', 2);
        return status == OperationStatus.Done && valid is [var text] ? text : throw new CommandException(
            $"{Path.GetFileName(file)}:{valid[0].AsSpan().Count('\n') + 1}: invalid UTF-8. Save the file as UTF-8");
    }

    private static List<string> UsualFilesIn(string folder)
    {
        string? First(string[] names) => names.Select(name => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
        return First(s_usual) is { } file ? [.. new[] { file, First(s_additions) }.OfType<string>()] : [];
    }

    private string NameOf(string file) => Path.GetRelativePath(Folder, file) is var name && name.StartsWith("..", StringComparison.Ordinal) ? file : name;
}
