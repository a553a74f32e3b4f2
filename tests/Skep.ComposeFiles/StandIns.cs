using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.Compose.Model;

namespace Skep.ComposeFiles;

/// <summary>
/// Small images under the names that a project wants. Every program in them is stand-in.sh, which serves the ports that the project states, passes its health checks, ends where it is
/// waited for, and tells what it sees.
/// </summary>
internal static partial class StandIns
{
    private const UnixFileMode Readable = (UnixFileMode)0x1ed; // 755

    /// <summary>Makes the images of a project on these engines.</summary>
    public static async Task MakeAsync(Sample sample, IReadOnlyList<string> engines)
    {
        var project = sample.Project;
        var tar = Image(project);
        var images = project.Services.Values.GroupBy(service => service.Image!).Select(services => (Name: services.Key, Variables: VariablesOf(sample, [.. services]))).ToList();
        await Task.WhenAll(engines.Select(async engine =>
        {
            using var client = EngineHttp.Client(engine);
            await SendAsync(client, $"/images/create?fromSrc=-&repo=stand-in&tag={project.Name}", new ByteArrayContent(tar));
            var container = (await SendAsync(client, "/containers/create", JsonContent.Create(new { Image = $"stand-in:{project.Name}", Cmd = new[] { "/box/stand-in" } })))["Id"]!.GetValue<string>();
            foreach (var (name, variables) in images)
            {
                var tag = name.LastIndexOf(':') is var colon && colon > name.LastIndexOf('/') ? colon : name.Length;
                await SendAsync(client, $"/commit?container={container}&repo={Uri.EscapeDataString(name[..tag])}&tag={(tag < name.Length ? name[(tag + 1)..] : "latest")}",
                    JsonContent.Create(new { Env = variables, Entrypoint = new[] { "/box/stand-in" }, Cmd = Array.Empty<string>() }));
            }
            (await client.DeleteAsync($"/v1.41/containers/{container}")).EnsureSuccessStatusCode();
        }));
    }

    /// <summary>What a service's container is given as arguments.</summary>
    public static IEnumerable<string> Arguments(Service service) => [.. (service.Entrypoint ?? []).Skip(1), .. service.Command ?? []];

    /// <summary>Whether a service ends by itself: somebody waits for that, or it is not wanted back and serves nothing.</summary>
    public static bool Ends(Project project, string key) =>
        project.Services.Values.Any(service => service.DependsOn?.GetValueOrDefault(key)?.Condition == "service_completed_successfully");

    /// <summary>The same for all ways to write an image's name.</summary>
    public static string FullName(string image)
    {
        var name = image.Replace("docker.io/", "", StringComparison.Ordinal).Replace("library/", "", StringComparison.Ordinal);
        return name.LastIndexOf(':') > name.LastIndexOf('/') ? name : $"{name}:latest";
    }

    private static string[] VariablesOf(Sample sample, IReadOnlyList<Service> services) =>
    [
        "PATH=/usr/local/bin:/usr/bin:/bin:/box",
        // Ports stand in health checks too.
        $"STANDIN_PORTS={string.Join(' ', services.SelectMany(service => (service.Ports ?? []).Where(port => port.Protocol == "tcp").Select(port => port.Target)
            .Concat(Number().Matches(CheckOf(service)).Select(match => uint.Parse(match.Value, System.Globalization.CultureInfo.InvariantCulture)))).Distinct())}",
        $"STANDIN_ENDS={string.Join(' ', sample.Project.Services.Where(service => services.Contains(service.Value) && Ends(sample.Project, service.Key)).Select(service => Hash(string.Join(' ', Arguments(service.Value)))))}",
        $"STANDIN_FOLDERS={string.Join(' ', services.SelectMany(sample.ProjectMounts).Select(mounted => mounted.Target.TrimEnd('/')))}",
    ];

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static string CheckOf(Service service) => string.Join(' ', service.Healthcheck?.Test ?? []);

    /// <summary>busybox, stand-in.sh, and links to it under all names that the project could call.</summary>
    private static byte[] Image(Project project)
    {
        using var bytes = new MemoryStream();
        using (var tar = new TarWriter(bytes, leaveOpen: true))
        {
            foreach (var folder in new[] { "box", "box/www", "bin", "usr", "usr/bin", "etc", "tmp", "proc", "sys", "dev" })
                tar.WriteEntry(new PaxTarEntry(TarEntryType.Directory, folder) { Mode = folder == "tmp" ? (UnixFileMode)0x3ff : Readable });
            AddFile(tar, "box/busybox", File.ReadAllBytes("/bin/busybox"));
            foreach (var applet in s_applets)
                tar.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, $"box/{applet}") { LinkName = "busybox", Mode = Readable });
            using var script = typeof(StandIns).Assembly.GetManifestResourceStream("stand-in.sh")!;
            using var text = new MemoryStream();
            script.CopyTo(text);
            AddFile(tar, "box/stand-in", text.ToArray());
            AddFile(tar, "box/www/index.html", "a stand-in\n"u8.ToArray());
            var users = project.Services.Values.Select(service => service.User?.Split(':')[0]).OfType<string>().Where(user => user != "root" && !uint.TryParse(user, out _)).Distinct().Select((user, index) => $"{user}:x:{100 + index}:{100 + index}::/:/bin/sh\n");
            AddFile(tar, "etc/passwd", Encoding.UTF8.GetBytes($"root:x:0:0:root:/:/bin/sh\n{string.Concat(users)}"));
            foreach (var program in Programs(project))
                tar.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, program) { LinkName = "/box/stand-in", Mode = Readable });
        }
        return bytes.ToArray();
    }

    private static IEnumerable<string> Programs(Project project)
    {
        var words = project.Services.Values.SelectMany(service => new[] { service.Entrypoint is [var program, ..] ? program : "" }.Concat(Word().Matches(CheckOf(service)).Select(match => match.Value)));
        // What the project itself puts there is no stand-in's.
        var given = project.Services.Values.SelectMany(service => service.Volumes ?? []).Select(mounted => mounted.Target.TrimEnd('/')).ToHashSet();
        return words.Concat(["/bin/sh", "/bin/bash", "sh", "bash"]).Where(word => !given.Any(path => word.StartsWith(path, StringComparison.Ordinal)) && word.Trim('/', '.').Length > 1 && !word.EndsWith('/') && !word.StartsWith("/dev/", StringComparison.Ordinal))
            .Select(word => word.StartsWith('/') ? word[1..] : word.Contains('/', StringComparison.Ordinal) ? "" : $"usr/bin/{word}").Where(path => path.Length > 0).Distinct();
    }

    private static void AddFile(TarWriter tar, string path, byte[] content)
    {
        using var data = new MemoryStream(content);
        tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, path) { DataStream = data, Mode = Readable });
    }

    private static async Task<JsonNode> SendAsync(HttpClient client, string path, HttpContent body)
    {
        using var answer = await client.PostAsync("/v1.41" + path, body);
        var text = await answer.Content.ReadAsStringAsync();
        return answer.IsSuccessStatusCode ? JsonNode.Parse(text.Split('\n')[0])! : throw new InvalidOperationException($"{path}: {text}");
    }

    private static readonly string[] s_applets = ["base64", "cat", "cut", "date", "echo", "find", "grep", "httpd", "ls", "mkdir", "sha256sum", "nc", "nslookup", "printf", "sleep", "test", "[", "true", "wget"];

    [GeneratedRegex(@"(?<![\w.])\d{2,5}(?![\w.]|\.\d)")]
    private static partial Regex Number();

    [GeneratedRegex(@"(?<![\w:/.$-])[\w./-]+(?![\w:=])")]
    private static partial Regex Word();
}
