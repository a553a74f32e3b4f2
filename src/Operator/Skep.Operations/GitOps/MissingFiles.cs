using Skep.Client;
using Skep.Operations.Builds;
using Skep.Operations.Sources;

namespace Skep.Operations.GitOps;

/// <summary>What a checkout has in name only. A commit fails if its project uses any of it.</summary>
/// <param name="root">The checkout's folder.</param>
internal sealed class MissingFiles(string root)
{
    private readonly List<(string Path, string Why, bool IsEncrypted)> _files = [];

    public void AddEncrypted(string path, string why) => _files.Add((path, why, IsEncrypted: true));

    public void AddSubmodule(string path) =>
        Add(path, "is a Git submodule, which GitOps does not fetch. Commit its files to this repository, or put them into an image");

    public void AddLfsPointer(string path) =>
        Add(path, "is stored in Git LFS, which GitOps does not fetch. Commit the file itself, or put it into an image");

    /// <summary>Checks the files that Compose reads. They are in no output of it, so their names are looked for.</summary>
    /// <param name="arguments">Those of skep deploy.</param>
    public void CheckNamed(ProjectSources sources, IReadOnlyList<string> arguments)
    {
        var named = string.Join('\n', sources.ReadAll().Select(source => source.Text));
        var read = ProjectSources.ValuesOf(VariableFiles.Option, arguments).Select(file => Path.GetFullPath(file, root))
            .DefaultIfEmpty(Path.Combine(root, ".env"))
            .Concat([.. sources.Files, Path.Combine(sources.Folder, ".env")])
            .ToList();
        Fail(_files.Where(file => read.Exists(path => IsIn(path, file.Path))
            || (file.IsEncrypted && named.Contains(Path.GetRelativePath(sources.Folder, file.Path), StringComparison.Ordinal))));
    }

    /// <summary>Adds what is missing to an error of Compose that names it.</summary>
    public void Explain(CommandException failure) =>
        Fail(_files.Where(file => failure.Message.Contains(file.Path, StringComparison.Ordinal)));

    /// <summary>Checks mounts, configs, secrets and builds.</summary>
    public void CheckUsed(ComposeProject compose, ProjectBuilds builds)
    {
        var project = compose.Project;
        var files = new[] { project.Configs, project.Secrets }.SelectMany(objects => objects?.Values ?? []).Select(file => file.File);
        var used = project.Services.Values.SelectMany(service => service.Volumes ?? [])
            .Where(mount => mount.Type == "bind")
            .Select(mount => mount.Source)
            .Concat(files.OfType<string>())
            .Where(path => IsIn(path, Path.GetDirectoryName(root)!))
            .ToList();
        if (used.Find(path => !IsIn(path, root)) is { } outside)
        {
            throw new CommandException($"the project uses {Path.GetRelativePath(root, outside)}, which is outside the "
                + "repository. Commit it, or use an absolute path on the nodes");
        }
        // COPY . takes the files of other clusters along, encrypted, as it does in any checkout.
        Fail(_files.Where(file => used.Exists(path => IsIn(path, file.Path) || IsIn(file.Path, path))
            || builds.Inputs.Values.Any(inputs => inputs.Reads(file.Path, byName: file.IsEncrypted))));
    }

    private static bool IsIn(string path, string folder) => $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    private static void Fail(IEnumerable<(string Path, string Why, bool IsEncrypted)> files)
    {
        if (files.Select(file => file.Why).ToList() is [_, ..] reasons)
            throw new CommandException(string.Join("; ", reasons));
    }

    private void Add(string path, string why) => _files.Add((path, $"{Path.GetRelativePath(root, path)} {why}", IsEncrypted: false));
}
