using System.Globalization;
using System.Text;

namespace Skep.ComposeFiles;

/// <summary>What a container told of itself, see stand-in.sh. Times are seconds since this machine started, which all hosts of the lab share.</summary>
internal sealed record Seen
{
    /// <summary>The service's name in the cluster.</summary>
    public required string Service { get; init; }

    public double Started { get; init; }

    public double? Ended { get; init; }

    /// <summary>When its health was asked for first.</summary>
    public double? Asked { get; init; }

    public required IReadOnlyDictionary<string, string> Environment { get; init; }

    /// <summary>The SHA-256 of each file that was given to it, and "" for each folder.</summary>
    public required IReadOnlyDictionary<string, string> Files { get; init; }

    /// <summary>The mount points that are read-only.</summary>
    public required IReadOnlySet<string> ReadOnly { get; init; }

    /// <summary>All containers of a project, those that have ended too.</summary>
    public static async Task<IReadOnlyList<Seen>> ReadAsync(string project, IReadOnlyList<string> engines)
    {
        var seen = await Task.WhenAll(engines.Select(async engine =>
        {
            var all = new List<Seen>();
            foreach (var container in await EngineHttp.ListAsync(engine, $"/containers/json?all=1&filters={Uri.EscapeDataString($$"""{"label":["com.docker.stack.namespace={{project}}"]}""")}"))
                all.Add(await OfAsync(engine, container!["Id"]!.GetValue<string>(), container["Labels"]!["com.docker.swarm.service.name"]!.GetValue<string>(), container["State"]!.GetValue<string>() == "running"));
            return all;
        }));
        return [.. seen.SelectMany(all => all)];
    }

    private static async Task<Seen> OfAsync(string engine, string container, string service, bool isRunning)
    {
        var log = (await DockerAsync(engine, "logs", container)).AllLines().Where(line => line.StartsWith("stand-in: ", StringComparison.Ordinal)).Select(line => line.Split(' ', 3)).Select(words => (Kind: words[1], Text: words[^1])).ToList();
        var asked = isRunning ? (await DockerAsync(engine, "exec", container, "/box/cat", "/dev/shm/asked")).Out : "";
        return new Seen
        {
            Service = service,
            Started = Time("started") ?? 0,
            Ended = Time("ended"),
            Asked = Number(asked),
            Environment = Encoding.UTF8.GetString(Convert.FromBase64String(log.Find(line => line.Kind == "environment").Text ?? "")).Split('\0', StringSplitOptions.RemoveEmptyEntries).Select(variable => variable.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[^1]),
            Files = log.Where(line => line.Kind == "folder" || (line.Kind == "file" && line.Text.Length > 66)).Select(line => line.Kind == "folder" ? (Path: line.Text, Hash: "") : (Path: line.Text[66..], Hash: line.Text[..64])).GroupBy(file => file.Path).ToDictionary(file => file.Key, file => file.Last().Hash),
            ReadOnly = log.Where(line => line.Kind == "read-only").Select(line => line.Text).ToHashSet(),
        };

        double? Time(string kind) => Number(log.Find(line => line.Kind == kind).Text);
    }

    private static double? Number(string? text) => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static Task<CommandResult> DockerAsync(string engine, params string[] arguments) => Command.Run("/usr/bin/docker", ["-H", engine, .. arguments], TimeSpan.FromSeconds(30));
}
