using System.Text.RegularExpressions;
using Skep.Client;
using Skep.Compose;

namespace Skep.Operations.Sources;

/// <summary>The files with variables for a project, as docker compose can read them: UTF-16 and old ends of lines become usual text, in copies that go again.</summary>
internal sealed partial class VariableFiles : IDisposable
{
    public const string Option = "--env-file";

    private readonly List<string> _copies = [];

    private VariableFiles()
    {
    }

    /// <param name="options">Those of docker compose. They are changed where a copy takes a file's place.</param>
    /// <param name="folder">That of the project, whose .env counts where no file was asked for.</param>
    /// <exception cref="CommandException">A file is not in UTF-8, or has quotes that would be part of a value.</exception>
    public static VariableFiles Of(List<string> options, string folder)
    {
        var files = new VariableFiles();
        try
        {
            if (!options.Contains(Option) && Path.Combine(folder, ".env") is var usual && File.Exists(usual) && files.Readable(usual) is var readable && readable != usual)
                options.AddRange([Option, readable]);
            for (var at = options.IndexOf(Option); at >= 0; at = options.IndexOf(Option, at + 1))
                options[at + 1] = files.Readable(options[at + 1]);
            return files;
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Explains Compose's error about a file that no copy can stand in for, such as an env_file. That error quotes the
    /// file's first line, which may hold a password.
    /// </summary>
    /// <returns>Null if the error has another cause.</returns>
    public static string? EncodingFault(string errors) =>
        UnreadableFile().Match(errors).Groups["path"].Value is var path && File.Exists(path)
        && File.ReadAllBytes(path) is [0xff, 0xfe, ..] or [0xfe, 0xff, ..] or [_, 0, _, 0, ..] or [0, _, 0, _, ..]
            ? $"{path} is in UTF-16, which docker compose cannot read. Save the file as UTF-8"
            : null;

    /// <summary>False only if none of the files that Compose reads mentions the variable outside a comment.</summary>
    public static bool MaySet(string variable, IReadOnlyList<string> options, IEnumerable<string> folders)
    {
        var given = ProjectSources.ValuesOf(Option, options).ToList();
        var files = given.Count > 0 ? given : folders.Select(folder => Path.Combine(folder, ".env")).Where(File.Exists);
        return Environment.GetEnvironmentVariable("COMPOSE_ENV_FILES") is [_, ..] || files.Any(file => !File.Exists(file)
            || ProjectSources.ReadText(file).Split('\n').Any(line => line.Split('#')[0].Contains(variable, StringComparison.Ordinal)));
    }

    public void Dispose() => _copies.ForEach(File.Delete);

    /// <returns>The file, or its copy.</returns>
    private string Readable(string file)
    {
        // docker compose says that it is not there.
        if (!File.Exists(file))
            return file;
        var text = ProjectSources.ReadText(file);
        if (SourceFaults.Silent(Path.GetFileName(file), text) is { } fault)
            throw new CommandException(fault);
        var bytes = File.ReadAllBytes(file);
        if (bytes is not ([0xff, 0xfe, ..] or [0xfe, 0xff, ..]) && (!bytes.Contains((byte)'\r') || bytes.Contains((byte)'\n')))
            return file;
        // Only its owner can read it: there may be passwords in it.
        var copy = Path.GetTempFileName();
        _copies.Add(copy);
        File.WriteAllText(copy, text);
        return copy;
    }

    [GeneratedRegex(@"failed to (read|load) (env file )?(?<path>.+?): line \d+: ")]
    private static partial Regex UnreadableFile();
}
