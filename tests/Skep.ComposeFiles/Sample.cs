using System.Text.Json;
using Skep.Compose.Model;

namespace Skep.ComposeFiles;

/// <summary>A project in a folder of its own, copied to where the suite may write.</summary>
internal sealed class Sample : IDisposable
{
    /// <summary>What the guide of a project tells its users to do: options of docker compose, variables, and commands of docker.</summary>
    private static readonly Dictionary<string, (string[] Options, string[] Variables, string[] Commands)> s_guides = new(StringComparer.Ordinal)
    {
        ["airflow"] = ([], ["AIRFLOW_IMAGE_NAME=apache/airflow:3.1.0"], []),
        ["docker-traefik-hs"] = (["--profile", "all"], [], []),
        ["mailcow"] = (["--env-file", "mailcow.conf"], [], []),
        ["mattermost"] = (["-f", "docker-compose.yml", "-f", "docker-compose.without-nginx.yml"], [], []),
        ["media-stack"] = (["--profile", "no-vpn"], [], ["network create --driver overlay --attachable mynetwork"]),
        ["n8n-caddy"] = ([], ["DATA_FOLDER=/mnt/n8n"], []),
    };

    private readonly DirectoryInfo _copy = Directory.CreateTempSubdirectory("skep-compose-");

    private Sample(string folder)
    {
        Name = Path.GetFileName(folder);
        Folder = Path.Combine(_copy.FullName, Name);
        Copy(folder, Folder);
        (Options, var variables, Commands) = s_guides.GetValueOrDefault(Name, ([], [], []));
        // Its panel writes this file.
        if (Name == "superset-dokploy")
            File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_copy.FullName, "files/superset")).FullName, "superset_config.py"), "ROW_LIMIT = 5000\n");
        Variables = variables.Select(variable => variable.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[1]);
        if (!Options.Contains("-f"))
            Options = ["-f", Path.GetFileName(Directory.EnumerateFiles(Folder, "*.y*ml").Order(StringComparer.Ordinal).First(file => Path.GetFileName(file).Contains("compose", StringComparison.Ordinal))), .. Options];
    }

    public string Name { get; }

    public string Folder { get; }

    /// <summary>For docker compose and for skep deploy.</summary>
    public string[] Options { get; private set; }

    public Dictionary<string, string> Variables { get; }

    public string[] Commands { get; }

    /// <summary>What docker compose makes of it.</summary>
    public Project Project { get; private set; } = new();

    /// <param name="folder">That of the project.</param>
    /// <param name="path">The PATH with docker compose.</param>
    public static async Task<Sample> OpenAsync(string folder, string path)
    {
        var sample = new Sample(folder);
        sample.Variables["PATH"] = path;
        sample.Project = await sample.ReadAsync();
        var changes = sample.Project.Services.Select(service => (service.Key, Text: ChangesOf(sample.Name, service.Key, service.Value))).Where(change => change.Text.Length > 0).ToList();
        if (changes.Count > 0)
        {
            // A later file counts more, as for anybody who changes a project without touching its files.
            File.WriteAllText(Path.Combine(sample.Folder, "stand-ins.yaml"), $"services:\n{string.Concat(changes.Select(change => $"  {change.Key}:\n{change.Text}"))}");
            sample.Options = [.. sample.Options, "-f", "stand-ins.yaml"];
            sample.Project = await sample.ReadAsync();
        }
        foreach (var secret in sample.Project.Secrets?.Values ?? [])
        {
            // Everybody writes their own.
            if (secret.File is { } file && !File.Exists(file) && Directory.CreateDirectory(Path.GetDirectoryName(file)!).Exists)
                File.WriteAllText(file, "a stand-in's secret");
        }
        return sample;
    }

    /// <summary>The files and folders of the project that a service mounts, also those that are missing.</summary>
    public IEnumerable<Mounted> ProjectMounts(Service service) => (service.Volumes ?? [])
        .Where(mounted => mounted.Type == "bind" && $"{mounted.Source}/".StartsWith($"{Folder}/", StringComparison.Ordinal));

    public void Dispose() => _copy.Delete(recursive: true);

    /// <summary>An image that can be made here, where the project builds one or names one by its digest; and no more open files than this machine allows anybody.</summary>
    private static string ChangesOf(string project, string key, Service service)
    {
        var image = service.Image is null ? $"{project}-{key}" : service.Build is not null || service.Image.Contains('@', StringComparison.Ordinal) ? service.Image.Split('@')[0] : null;
        return (image is null ? "" : $"    image: {JsonSerializer.Serialize(image)}\n    build: !reset null\n") + (service.Ulimits is null ? "" : "    ulimits: !reset null\n");
    }

    private async Task<Project> ReadAsync()
    {
        var read = await Command.Run("sh", ["-c", "cd \"$1\"; shift; exec docker-compose \"$@\" config --format json", "sh", Folder, .. Options], TimeSpan.FromSeconds(60), environment: Variables);
        return Project.Parse(read.OrFail().Out.Replace("$$", "$", StringComparison.Ordinal));
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var folder in Directory.EnumerateDirectories(from))
            Copy(folder, Path.Combine(to, Path.GetFileName(folder)));
        foreach (var file in Directory.EnumerateFiles(from))
        {
            var copy = Path.Combine(to, Path.GetFileName(file));
            // A sample's programs may be emptied, and skep takes an empty writable file for a database.
            var isStub = new FileInfo(file).Length == 0 && Path.GetExtension(file) is ".sh" or ".js" or ".py" or ".php" or ".sql";
            File.WriteAllBytes(copy, isStub ? "\n"u8 : File.ReadAllBytes(file));
            if (copy.EndsWith(".sh", StringComparison.Ordinal))
                File.SetUnixFileMode(copy, (UnixFileMode)0x1ed); // 755
        }
    }
}
