using System.Collections;
using Skep.Client;
using Skep.Operations.Deploy;
using Skep.Operations.Sources;
using Skep.Planning;

namespace Skep.Operations.GitOps;

/// <summary>The commit lacks the Compose file, so the managers could not deploy it either.</summary>
internal sealed class NoComposeFileException(string message) : CommandException(message);

/// <param name="Decrypted">The files that sops has decrypted, by their paths without symbolic links.</param>
internal sealed record CheckedOutCommit(string Id, IReadOnlySet<string> Decrypted);

/// <summary>
/// One commit of a repository, in a temporary folder that only this user reads. Keys reach git and sops as variables,
/// and no Compose file sees them.
/// </summary>
internal sealed class Checkout : IDisposable
{
    private const int MaxLfsPointerBytes = 1024;

    /// <summary>The first words of the variables that a preview keeps: programs need them to run and to connect.</summary>
    private static readonly string[] s_toolVariables =
        ["PATH", "HOME", "USER", "LANG", "TMPDIR", "DOCKER", "SSH", "SSL", "XDG", "DBUS", "DOTNET", "HTTP", "HTTPS", "NO"];

    private readonly DirectoryInfo _parent = Directory.CreateTempSubdirectory("skep-follow-");
    private readonly FollowSettings _settings;
    private readonly string _folder;
    private readonly MissingFiles _missing;
    private readonly HashSet<string> _decrypted = [];
    private string _commit = "";

    public Checkout(FollowSettings settings)
    {
        _settings = settings;
        _folder = _parent.CreateSubdirectory(settings.Folder).FullName;
        _missing = new(_folder);
        Git = new(settings, _folder);
    }

    public GitRemote Git { get; }

    internal string Folder => _folder;

    /// <summary>Whether this is not the leader. Compose then sees none of the shell's variables, as on the leader.</summary>
    public bool IsPreview { get; init; }

    public Task FetchAsync(string commit, CancellationToken cancellation) => Git.CheckOutAsync(_commit = commit, cancellation);

    /// <summary>Decrypts and reads the project. Call it once, before <see cref="DeployAsync"/>.</summary>
    /// <exception cref="CommandException">Also if the project needs something that the checkout lacks.</exception>
    public async Task<ComposeProject> ReadAsync(CancellationToken cancellation)
    {
        await PrepareFilesAsync(cancellation);
        return await InFolderAsync(async () =>
        {
            try
            {
                await CheckSourcesAsync(cancellation);
                var (compose, builds) = await DeployOperation.ReadAsync(StoredArguments.Parse(_settings.Arguments), cancellation);
                _missing.CheckUsed(compose, builds);
                CheckVariables(compose);
                return compose;
            }
            catch (CommandException e)
            {
                _missing.Explain(e);
                throw;
            }
        });
    }

    public Task<DeployPlan> DeployAsync(OperationContext context, bool isDryRun, CancellationToken cancellation)
    {
        var stored = StoredArguments.Parse(_settings.Arguments);
        var request = stored with { Commit = new(_commit, _decrypted), Options = stored.Options with { IsDryRun = isDryRun } };
        return InFolderAsync(() => DeployOperation.RunAsync(context, request, cancellation));
    }

    /// <summary>Makes the paths in a message relative to the repository, because the folder is gone when somebody reads it.</summary>
    public string WithoutFolder(string message) => message.Replace($"{_folder}/", "", StringComparison.Ordinal);

    public void Dispose() => _parent.Delete(recursive: true);

    /// <summary>Files that cannot be decrypted stay as they are: they may be for other clusters, with other keys.</summary>
    private async Task PrepareFilesAsync(CancellationToken cancellation)
    {
        foreach (var submodule in await Git.SubmodulesAsync(cancellation))
            _missing.AddSubmodule(submodule);
        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        foreach (var file in new DirectoryInfo(_folder).GetFiles("*", options).OrderBy(file => file.FullName, StringComparer.Ordinal))
        {
            var name = Path.GetRelativePath(_folder, file.FullName);
            try
            {
                if (IsLfsPointer(file))
                    _missing.AddLfsPointer(file.FullName);
                if (!SopsFile.IsEncrypted(file))
                    continue;
                await SopsFile.DecryptAsync(_folder, name, _settings.SopsKey, GitRemote.Timeout, cancellation);
                _decrypted.Add(WorkingDirectory.Resolve(file.FullName));
            }
            catch (CommandException e)
            {
                _missing.AddEncrypted(file.FullName, e.Message);
            }
        }
    }

    private static bool IsLfsPointer(FileInfo file) => file.Length < MaxLfsPointerBytes
        && File.ReadAllBytes(file.FullName).AsSpan().StartsWith("version https://git-lfs.github.com/spec/"u8);

    private async Task CheckSourcesAsync(CancellationToken cancellation)
    {
        var sources = await ProjectSources.FindAsync(_settings.Arguments, cancellation);
        _missing.CheckNamed(sources, _settings.Arguments);
        // Compose would go on to look in the folders above.
        var isAbove = _folder.StartsWith($"{sources.Folder.TrimEnd('/')}/", StringComparison.Ordinal);
        var absent = sources.Files.Count == 0 || isAbove
            ? "compose.yaml in its root directory"
            : sources.Files.Where(file => !File.Exists(file)).Select(file => Path.GetRelativePath(_folder, file)).FirstOrDefault();
        if (absent is not null)
            throw new NoComposeFileException($"the commit has no {absent}. Specify the Compose file with -f");
    }

    private void CheckVariables(ComposeProject compose)
    {
        if (_settings.IsFromRelease020 || ComposeOutput.UnsetVariables(compose.Warnings) is not [var first, ..] unset)
            return;
        throw new CommandException($"no value for {string.Join(", ", unset)}: GitOps does not see the variables of your shell. "
            + $"Commit a .env file, which sops may encrypt, or allow an empty value with ${{{first}:-}}");
    }

    /// <summary>Runs an action with the folder as the process's working directory, and with the leader's variables.</summary>
    private async Task<T> InFolderAsync<T>(Func<Task<T>> action)
    {
        var (formerFolder, formerVariables) = (Environment.CurrentDirectory, Environment.GetEnvironmentVariables());
        foreach (var name in formerVariables.Keys.Cast<string>())
        {
            if (IsPreview && !s_toolVariables.Contains(name.Split('_')[0], StringComparer.OrdinalIgnoreCase))
                Environment.SetEnvironmentVariable(name, null);
        }
        Environment.SetEnvironmentVariable("SKEP_COMMIT", _commit);
        Environment.SetEnvironmentVariable("PWD", Environment.CurrentDirectory = _folder);
        try
        {
            return await action();
        }
        finally
        {
            Environment.CurrentDirectory = formerFolder;
            foreach (DictionaryEntry variable in formerVariables)
                Environment.SetEnvironmentVariable((string)variable.Key, (string?)variable.Value);
        }
    }
}
