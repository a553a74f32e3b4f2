using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Skep.Monitor;

/// <summary>
/// A container image with this program and the shared libraries that it runs with, and nothing else: no shell, no package manager. So the agents need no registry and have the version of the
/// operator's tool.
/// </summary>
public sealed class ProgramImage
{
    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;

    /// <summary>The engine locks its list of tasks as long as it runs, and .NET would respect that even where it only reads.</summary>
    private static readonly string[] s_environment = ["LD_LIBRARY_PATH=/lib", "DOTNET_EnableDiagnostics=0", "DOTNET_SYSTEM_IO_DISABLEFILELOCKING=1"];

    private readonly byte[] _layer;
    private readonly byte[] _config;

    private ProgramImage(byte[] layer, string layerDigest)
    {
        _layer = layer;
        _config = Encoding.UTF8.GetBytes(new JsonObject
        {
            ["architecture"] = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64",
            ["os"] = "linux",
            ["config"] = new JsonObject { ["Entrypoint"] = new JsonArray("/usr/bin/skep"), ["Env"] = new JsonArray([.. s_environment.Select(setting => (JsonNode)setting)]) },
            ["rootfs"] = new JsonObject { ["type"] = "layers", ["diff_ids"] = new JsonArray(layerDigest) },
        }.ToJsonString());
        Manifest = Encoding.UTF8.GetBytes(new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = ManifestType,
            ["config"] = Blob("application/vnd.docker.container.image.v1+json", _config),
            ["layers"] = new JsonArray(Blob("application/vnd.docker.image.rootfs.diff.tar.gzip", _layer)),
        }.ToJsonString());
    }

    internal const string ManifestType = "application/vnd.docker.distribution.manifest.v2+json";

    /// <summary>What a registry tells about the image.</summary>
    internal byte[] Manifest { get; }

    /// <summary>A tag that changes with the content.</summary>
    public string Tag => Digest(_config)["sha256:".Length..][..12];

    /// <summary>Makes the image of the running program.</summary>
    /// <param name="others">Further files, each with its place in the image. Libraries belong in lib.</param>
    /// <exception cref="CommandException">The program does not run alone.</exception>
    public static ProgramImage OfThisProgram(params IReadOnlyList<(string Place, string File)> others)
    {
        var program = Environment.ProcessPath!;
        if (File.Exists(Path.ChangeExtension(program, ".dll")))
            throw new CommandException("this skep is a quick build, which needs the .NET runtime and makes no image: use one that './build skep' has made, or give --image");
        // This loads the library for hashes, which the image needs to hand itself out.
        Digest([]);
        // The kernel knows which libraries this program has loaded.
        var libraries = File.ReadLines("/proc/self/maps").Select(line => line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries)).Where(line => line.Length == 6 && line[5].Contains(".so", StringComparison.Ordinal)).Select(line => line[5]).Distinct();
        return Make(program, libraries.Order(StringComparer.Ordinal), others);
    }

    internal static ProgramImage Make(string program, IEnumerable<string> libraries, params IReadOnlyList<(string Place, string File)> others)
    {
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, TarEntryFormat.Ustar, leaveOpen: true))
        {
            Add(writer, "usr/bin/skep", program);
            foreach (var (place, file) in others)
                Add(writer, place, file);
            foreach (var library in libraries)
            {
                // Programs ask for a library by a name that is often a link to the file: libz.so.1 for libz.so.1.2.13.
                foreach (var name in NamesOf(library).Where(name => !others.Any(other => other.Place == "lib/" + name)))
                    Add(writer, "lib/" + name, library);
                if (Path.GetFileName(library).StartsWith("ld-linux-x86-64", StringComparison.Ordinal))
                    Add(writer, "lib64/" + Path.GetFileName(library), library);
            }
        }
        var digest = Digest(tar.GetBuffer().AsSpan(0, (int)tar.Length));
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
            gzip.Write(tar.GetBuffer(), 0, (int)tar.Length);
        return new ProgramImage(packed.ToArray(), digest);
    }

    /// <summary>Writes the image as docker load reads it.</summary>
    public void WriteTo(Stream output, string name)
    {
        using var writer = new TarWriter(output, TarEntryFormat.Ustar, leaveOpen: true);
        var manifest = new JsonArray(new JsonObject { ["Config"] = "config.json", ["RepoTags"] = new JsonArray(name), ["Layers"] = new JsonArray("layer.tar") });
        foreach (var (file, content) in ((string, byte[])[])[("layer.tar", _layer), ("config.json", _config), ("manifest.json", Encoding.UTF8.GetBytes(manifest.ToJsonString()))])
            writer.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, file) { DataStream = new MemoryStream(content), ModificationTime = DateTimeOffset.UnixEpoch });
    }

    /// <summary>Puts the image on the manager's engine.</summary>
    /// <exception cref="CommandException">The engine does not take it.</exception>
    public async Task LoadAsync(DockerApi api, string name, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        using var archive = new MemoryStream();
        WriteTo(archive, name);
        archive.Position = 0;
        using var body = new StreamContent(archive) { Headers = { ContentType = new("application/x-tar") } };
        var answer = await api.UploadAsync("/images/load?quiet=1", body, cancellation);
        if (answer.Contains("\"error\"", StringComparison.Ordinal))
            throw new CommandException($"the manager's engine does not take the image of this program: {answer.ReplaceLineEndings(" ")}");
    }

    /// <summary>Answers the requests of an engine that pulls the image.</summary>
    internal (string Type, byte[] Content)? Answer(string path)
    {
        if (path is "/v2/" or "/v2")
            return ("application/json", "{}"u8.ToArray());
        if (path.StartsWith("/v2/", StringComparison.Ordinal) && path.Contains("/manifests/", StringComparison.Ordinal))
            return (ManifestType, Manifest);
        return path[(path.LastIndexOf('/') + 1)..] switch
        {
            var digest when digest == Digest(_config) => ("application/octet-stream", _config),
            var digest when digest == Digest(_layer) => ("application/octet-stream", _layer),
            _ => null,
        };
    }

    private static IEnumerable<string> NamesOf(string library) => Directory.EnumerateFiles(Path.GetDirectoryName(library)!, Path.GetFileName(library).Split(".so")[0] + ".so*")
        .Where(file => file == library || File.ResolveLinkTarget(file, returnFinalTarget: true)?.FullName == library).Select(file => Path.GetFileName(file)).Order(StringComparer.Ordinal);

    private static void Add(TarWriter writer, string name, string file)
    {
        using var content = File.OpenRead(file);
        writer.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = content, Mode = Executable, ModificationTime = DateTimeOffset.UnixEpoch });
    }

    private static JsonObject Blob(string type, byte[] content) => new() { ["mediaType"] = type, ["size"] = content.Length, ["digest"] = Digest(content) };

    private static string Digest(ReadOnlySpan<byte> content) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(content))}";
}
