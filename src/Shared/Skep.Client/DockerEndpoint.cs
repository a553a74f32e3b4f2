using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Skep.Docker.Json;

namespace Skep.Client;

/// <summary>Where a Docker API is: its address, and the folder with ca.pem, cert.pem and key.pem if it needs TLS. Each of these files may be missing.</summary>
public sealed record DockerEndpoint(string Address, string? TlsFolder)
{
    /// <summary>Docker's, also with TLS.</summary>
    private const int UsualPort = 2375;

    /// <summary>Names a cluster's managers where there is no context. DOCKER_HOST cannot, because docker reads it too.</summary>
    public const string ManagersVariable = "SKEP_MANAGERS";

    public const string SkepSocket = "/run/skep.sock";
    private const string EngineSocket = "/var/run/docker.sock";

    /// <summary>Whether any certificate of the server will do.</summary>
    public bool TrustsAnybody { get; init; }

    /// <summary>The file of the docker context that led here; null if none did.</summary>
    public string? Context { get; init; }

    /// <summary>Whether SKEP_MANAGERS applies. A docker command then does not find the manager in use by itself.</summary>
    public bool HasManagerList => ManagerList is not null;

    /// <summary>Whether SKEP_MANAGERS lacks the address in DOCKER_HOST, and so may name another cluster.</summary>
    internal bool IgnoresManagerList { get; private init; }

    /// <summary>The value of SKEP_MANAGERS, if it applies.</summary>
    private string? ManagerList { get; init; }

    /// <summary>
    /// Finds the API as the docker command does: by -H, DOCKER_HOST or the chosen context. Otherwise it is a socket of
    /// this host: skepd's, or else the engine's.
    /// </summary>
    /// <remarks>
    /// SKEP_MANAGERS adds to a DOCKER_HOST that it includes, or stands in for it. It never applies to -H or
    /// DOCKER_CONTEXT, which may name another cluster.
    /// </remarks>
    /// <param name="host">The value of -H; null when it was not given.</param>
    /// <exception cref="CommandException">The chosen context does not exist, or SKEP_MANAGERS is invalid.</exception>
    public static DockerEndpoint Find(string? host) => Find(host, Environment.GetEnvironmentVariable, Environment.GetFolderPath(Environment.SpecialFolder.UserProfile));

    internal static DockerEndpoint Find(string? host, Func<string, string?> environment, string home)
    {
        string? Variable(string name) => environment(name) is { Length: > 0 } value ? value : null;
        var settings = DockerSettings.FolderOf(Variable("DOCKER_CONFIG"), home);
        var usesList = host is null && (Variable("DOCKER_HOST") is not null || Variable("DOCKER_CONTEXT") is null);
        var list = usesList ? Variable(ManagersVariable) : null;
        var listed = ParseManagers(list);
        if ((host ?? Variable("DOCKER_HOST") ?? listed.FirstOrDefault()) is { } address)
        {
            var isVerified = Variable("DOCKER_TLS_VERIFY") is not null;
            var tls = isVerified || Variable("DOCKER_TLS") is not null ? Variable("DOCKER_CERT_PATH") ?? settings : null;
            var isListed = listed.Contains(Whole(address));
            return new DockerEndpoint(Whole(address), tls)
            {
                TrustsAnybody = !isVerified,
                ManagerList = isListed ? list : null,
                IgnoresManagerList = list is not null && !isListed,
            };
        }
        if ((Variable("DOCKER_CONTEXT") ?? DockerSettings.Read<Types.CommandConfig>(Path.Combine(settings, DockerSettings.ConfigFile))?.CurrentContext) is { Length: > 0 } context and not "default")
            return OfContext(settings, context) ?? throw new CommandException(
                $"Docker context '{context}' not found. List contexts with 'docker context ls', or use -H");
        return new DockerEndpoint("unix://" + (File.Exists(SkepSocket) || !File.Exists(EngineSocket) ? SkepSocket : EngineSocket), null);
    }

    /// <summary>The addresses of the managers that the context or SKEP_MANAGERS names, this one first.</summary>
    public IReadOnlyList<string> Managers()
    {
        var named = Context is null ? ParseManagers(ManagerList) : DockerSettings.Read<Types.ContextFile>(Context)?.Metadata.Managers;
        return [.. (named ?? []).Prepend(Address).Distinct()];
    }

    /// <summary>Notes in the context where the managers are, and leads it to the first one. Without a context it does nothing.</summary>
    public void Lead(IReadOnlyList<string> managers)
    {
        if (Context is null)
            return;
        EditContext(file =>
        {
            file.Metadata.Managers = [.. managers];
            file.Endpoints["docker"].Host = managers[0];
        });
    }

    /// <summary>Removes addresses from the context, unless it has no others.</summary>
    public void Forget(IEnumerable<string> addresses)
    {
        if (Managers().Except(addresses).ToList() is [_, ..] others)
            Lead(others);
    }

    /// <summary>Notes in the context where the cluster's files are on this machine. A null path stays as it is.</summary>
    public void Remember(string? clusterFile, string? packages) => EditContext(file =>
    {
        file.Metadata.ClusterFile = clusterFile is null ? file.Metadata.ClusterFile : Path.GetFullPath(clusterFile);
        file.Metadata.Packages = packages is null ? file.Metadata.Packages : Path.GetFullPath(packages);
    });

    /// <summary>Notes in the context which key file these hosts accept.</summary>
    public void RememberKey(string identity, IEnumerable<SshTarget> hosts) => EditContext(file =>
    {
        foreach (var host in hosts)
            (file.Metadata.Identities ??= [])[host.KnownHost] = SshKeys.FullPath(identity);
    });

    /// <summary>What the chosen context remembers; null if docker uses no context, or one that does not exist.</summary>
    public static Types.ContextMetadata? CurrentMetadata()
    {
        try
        {
            return Find(host: null).Context is { } file ? DockerSettings.Read<Types.ContextFile>(file)?.Metadata : null;
        }
        catch (CommandException)
        {
            return null;
        }
    }

    private void EditContext(Action<Types.ContextFile> edit)
    {
        var context = DockerSettings.Read<JsonNode>(Context!)!;
        GoDocument.Edit(context, edit);
        TextFile.Write(Context!, context.ToJsonString());
    }

    /// <summary>All are checked at once, so that a typo does not wait for the day when that manager is needed.</summary>
    private static List<string> ParseManagers(string? list)
    {
        var managers = new List<string>();
        foreach (var given in list?.Split([',', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries) ?? [])
        {
            var address = Whole(given);
            var isValid = address.Split("://", 2) switch
            {
                ["unix", [_, ..]] => true,
                ["tcp" or "ssh", _] => Uri.TryCreate(address, UriKind.Absolute, out var url) && url.Host.Length > 0,
                _ => false,
            };
            managers.Add(isValid ? address : throw new CommandException(
                $"invalid address '{given}' in {ManagersVariable}: use tcp://HOST:PORT, ssh://USER@HOST or unix://PATH, "
                + "separated by commas"));
        }
        return list is null || managers.Count > 0 ? managers : throw new CommandException(
            $"{ManagersVariable} names no manager: unset it, or list addresses such as tcp://HOST:PORT, separated by commas");
    }

    /// <summary>Adds what the docker command lets people leave out: "tcp://", and the port.</summary>
    private static string Whole(string address)
    {
        var (scheme, rest) = address.Split("://", 2) is [var given, var after] ? (given, after) : ("tcp", address);
        var place = rest.Split('/')[0];
        if (scheme != "tcp" || place.Length == 0)
            return address;
        // The colons of an IPv6 address stand in brackets.
        var hasPort = place.LastIndexOf(':') > place.LastIndexOf(']');
        return $"tcp://{place}{(hasPort ? "" : $":{UsualPort}")}{rest[place.Length..]}";
    }

    /// <summary>Where a context leads; null if there is none of this name.</summary>
    public static DockerEndpoint? Named(string context) => OfContext(DockerSettings.Folder, context);

    private static DockerEndpoint? OfContext(string settings, string name)
    {
        // The docker command names a context's folders by the hash of its name.
        var folder = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
        var tls = Path.Combine(settings, "contexts", "tls", folder, "docker");
        var file = Path.Combine(settings, "contexts", "meta", folder, "meta.json");
        return DockerSettings.Read<Types.ContextFile>(file)?.Endpoints.GetValueOrDefault("docker") is { Host.Length: > 0 } endpoint
            ? new DockerEndpoint(Whole(endpoint.Host), Directory.Exists(tls) || endpoint.SkipTLSVerify ? tls : null) { Context = file, TrustsAnybody = endpoint.SkipTLSVerify }
            : null;
    }
}
