using System.Diagnostics;

namespace Skep.Client;

/// <summary>The key files that --identity has named, which the Docker contexts remember for their hosts.</summary>
/// <param name="environment">Finds environment variables.</param>
public sealed class SshKeys(Func<string, string?> environment, string home)
{
    /// <summary>The docker command has no option for a key, but takes ssh from PATH.</summary>
    private const string Wrapper = """
        #!/bin/sh
        # Written by skep: gives the cluster's SSH key to the docker commands that skep starts.
        PATH=${PATH#*:}
        eval "exec ssh $SKEP_SSH_OPTIONS \"\$@\""

        """;

    private static readonly string[] s_defaultKeys = ["id_rsa", "id_ecdsa", "id_ecdsa_sk", "id_ed25519", "id_ed25519_sk"];

    private readonly string _settings = DockerSettings.FolderOf(environment("DOCKER_CONFIG"), home);

    private static string Home => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);

    /// <summary>By host.</summary>
    private Dictionary<string, string> OfCurrentContext => field ??= KeysOf(Find(host: null)?.Context);

    private List<Dictionary<string, string>> OfAllContexts => field ??=
        [OfCurrentContext, .. ContextFolders().Select(folder => KeysOf(Path.Combine(folder, "meta.json")))];

    public static SshKeys OfUser() => new(Environment.GetEnvironmentVariable, Home);

    /// <summary>ssh expands a tilde that the shell has left, as in --identity=~/key.pem.</summary>
    public static string FullPath(string key) => Path.GetFullPath(key is ['~', '/', .. var rest] ? Path.Combine(Home, rest) : key);

    /// <summary>Lets a docker command that connects over ssh use the remembered key.</summary>
    public static void PassToDocker(ProcessStartInfo docker) =>
        new SshKeys(name => docker.Environment.TryGetValue(name, out var value) ? value : null, Home).PassTo(docker);

    /// <summary>The options for ssh. A host that no context knows may be new in the current cluster, so it is offered its keys.</summary>
    public IReadOnlyList<string> OptionsFor(SshTarget target)
    {
        if (OfAllContexts.Select(keys => keys.GetValueOrDefault(target.KnownHost)).FirstOrDefault(File.Exists) is { } known)
            return ["-i", known, "-o", "IdentitiesOnly=yes"];
        var candidates = OfCurrentContext.Values.Distinct().Where(File.Exists).ToList();
        // With -i, ssh no longer tries its default keys.
        var defaults = s_defaultKeys.Select(name => Path.Combine(home, ".ssh", name)).Where(File.Exists);
        return candidates.Count == 0 ? [] : [.. defaults.Union(candidates).SelectMany(key => new[] { "-i", key })];
    }

    private void PassTo(ProcessStartInfo docker)
    {
        var address = Find(docker.ArgumentList is ["-H", var host, ..] ? host : null)?.Address;
        if (!Uri.TryCreate(address, UriKind.Absolute, out var url) || url.Scheme != "ssh"
            || OptionsFor(SshTarget.Parse(address.Split('/')[2])) is not [_, ..] options)
            return;
        var folder = Directory.CreateDirectory(Path.Combine(_settings, "skep")).FullName;
        var wrapper = Path.Combine(folder, "ssh");
        if (!File.Exists(wrapper))
        {
            var draft = Path.Combine(folder, Path.GetRandomFileName());
            File.WriteAllText(draft, Wrapper);
            File.SetUnixFileMode(draft, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            File.Move(draft, wrapper, overwrite: true);
        }
        docker.Environment["PATH"] = $"{folder}:{environment("PATH")}";
        docker.Environment["SKEP_SSH_OPTIONS"] = string.Join(' ', options.Select(Ssh.Quote));
    }

    private string[] ContextFolders() => OrNull(() => Directory.GetDirectories(Path.Combine(_settings, "contexts", "meta"))) ?? [];

    private DockerEndpoint? Find(string? host) => OrNull(() => DockerEndpoint.Find(host, environment, home));

    private static Dictionary<string, string> KeysOf(string? context) =>
        OrNull(() => context is null ? null : DockerSettings.Read<Types.ContextFile>(context)?.Metadata?.Identities) ?? [];

    /// <summary>A missing or damaged context must not stop commands that do not use it.</summary>
    private static T? OrNull<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is CommandException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
