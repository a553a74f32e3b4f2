using System.Diagnostics;
using System.Text;
using Skep.Cli.Deploy;
using Skep.Client;
using Skep.Planning;

namespace Skep.Cli.Follow;

/// <summary>The commit lacks the Compose file, so the managers could not deploy it either.</summary>
internal sealed class NoComposeFileException(string message) : CommandException(message);

/// <summary>One commit of a repository, in a folder that only this user reads and that goes again. Keys reach git and sops as variables, and no Compose file sees them.</summary>
internal sealed class Checkout(FollowSettings settings) : IDisposable
{
    /// <summary>No secret or config can be larger.</summary>
    private const int LargestEncrypted = 2 << 20;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly DirectoryInfo _parent = Directory.CreateTempSubdirectory("skep-follow-");

    private string Folder => _parent.CreateSubdirectory(settings.Folder).FullName;

    public async Task<string> HeadAsync(CancellationToken cancellation)
    {
        var name = settings.Branch.Length == 0 ? "HEAD" : $"refs/heads/{settings.Branch}";
        return (await GitAsync(["ls-remote", "--", settings.Url, name], cancellation)).Split('\n').Select(line => line.Split('\t')).FirstOrDefault(line => line[^1] == name)?[0]
            ?? throw new CommandException($"the repository has no {(settings.Branch.Length == 0 ? "default branch. Specify one, such as #main" : $"branch {settings.Branch}")}");
    }

    public async Task FetchAsync(string commit, CancellationToken cancellation)
    {
        await GitAsync(["init", "-q"], cancellation);
        await GitAsync(["fetch", "-q", "--depth=1", "--", settings.Url, commit], cancellation);
        await GitAsync(["checkout", "-q", "FETCH_HEAD"], cancellation);
    }

    /// <param name="mode">--yes or --dry-run.</param>
    public Task<DeployPlan> DeployAsync(
        string commit, string mode, string? host, TextWriter output, CancellationToken cancellation) =>
        InFolderAsync(commit, () => DeployCommand.DeployCommitAsync(
            [.. settings.Arguments, mode], commit, host, output, cancellation), cancellation);

    public Task<string> ProjectNameAsync(string commit, CancellationToken cancellation) =>
        InFolderAsync(commit, () => DeployCommand.ProjectNameAsync(settings.Arguments, cancellation), cancellation);

    /// <summary>Decrypts the project, and runs an action with the folder as the process's working directory.</summary>
    private async Task<T> InFolderAsync<T>(string commit, Func<Task<T>> action, CancellationToken cancellation)
    {
        List<string> files = [.. settings.Arguments.Zip(settings.Arguments.Skip(1)).Where(pair => pair.First == "-f").Select(pair => Path.Combine(Folder, pair.Second))];
        // docker compose would go on to look in the folders above.
        if (files.Count == 0)
            files.AddRange(((string[])["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]).Select(name => Path.Combine(Folder, name)).Where(File.Exists));
        if (files.Count == 0 || !files.TrueForAll(File.Exists))
            throw new NoComposeFileException(
                "the commit has no "
                + $"{(files.Find(file => !File.Exists(file)) is { } missing ? Path.GetRelativePath(Folder, missing) : "compose.yaml in its root directory")}. "
                + "Specify the Compose file with -f");
        await DecryptAsync(new ProjectSources(files), cancellation);
        var former = Environment.CurrentDirectory;
        Environment.SetEnvironmentVariable("SKEP_COMMIT", commit);
        Environment.SetEnvironmentVariable("PWD", Environment.CurrentDirectory = Folder);
        try
        {
            return await action();
        }
        finally
        {
            Environment.SetEnvironmentVariable("PWD", Environment.CurrentDirectory = former);
        }
    }

    public void Dispose() => _parent.Delete(recursive: true);

    /// <summary>Decrypts in place. Files that the project does not name may be for other clusters, with other keys.</summary>
    private async Task DecryptAsync(ProjectSources sources, CancellationToken cancellation)
    {
        var named = string.Join('\n', sources.ReadAll().Select(source => source.Text).Append(".env"));
        var files = new DirectoryInfo(Folder).GetFiles("*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint });
        foreach (var file in files.Where(file => file.Length < LargestEncrypted).Select(file => file.FullName).Where(IsEncrypted))
        {
            var start = new ProcessStartInfo("sops", ["--decrypt", "--in-place", file]) { WorkingDirectory = Folder };
            if (settings.SopsKey is { } key)
                start.Environment["SOPS_AGE_KEY"] = key;
            var name = Path.GetRelativePath(Folder, file);
            try
            {
                await ShellCommand.RunAsync(start, $"{name} cannot be decrypted{(settings.SopsKey is null ? " without --sops-key" : "")}", Limit, cancellation);
            }
            catch (CommandException) when (!named.Contains(Path.GetRelativePath(sources.Folder, file), StringComparison.Ordinal) && !settings.Arguments.Any(argument => argument.EndsWith(name, StringComparison.Ordinal)))
            {
                File.Delete(file);
            }
        }
    }

    private static bool IsEncrypted(string file) => File.ReadLines(file).Any(line => line.TrimStart(' ', '\t', '"') is ['m', 'a', 'c', ..] or ['s', 'o', 'p', 's', ..] && line.Contains("ENC[AES256_GCM,", StringComparison.Ordinal));

    private async Task<string> GitAsync(string[] arguments, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo("git", arguments) { WorkingDirectory = Folder, Environment = { ["GIT_TERMINAL_PROMPT"] = "0", ["GIT_ALLOW_PROTOCOL"] = "https:http:ssh:git:file", ["GIT_DIR"] = ".git", ["LC_ALL"] = "C" } };
        if (settings.Token is { } token)
        {
            var login = Convert.ToBase64String(Encoding.UTF8.GetBytes(token.Contains(':', StringComparison.Ordinal) ? token : $"oauth2:{token}"));
            start.Environment["GIT_CONFIG_PARAMETERS"] = $"'http.extraHeader=Authorization: Basic {login}' 'http.followRedirects=false'";
        }
        try
        {
            return await ShellCommand.RunAsync(start, "git", Limit, cancellation);
        }
        catch (CommandException e) when (e.Message.Contains("could not read Username", StringComparison.Ordinal))
        {
            throw new CommandException(settings.Token is null
                ? "the repository is private, or its URL is wrong. Pass an access token with --token-file"
                    : "the repository rejected the token from --token-file");
        }
    }
}
