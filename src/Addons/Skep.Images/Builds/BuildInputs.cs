using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Skep.Images.Builds;

/// <summary>
/// What an image is built from: the Dockerfile, the build's settings and the files that it reads. Their hash is the same
/// on every machine, unlike the image, which has times and the output of RUN in it.
/// </summary>
public sealed class BuildInputs
{
    private const string ImageScheme = "docker-image://";
    private const string ServiceScheme = "service:";
    private const int HashLength = 12;

    private readonly List<string> _settings = [];
    private readonly SortedDictionary<string, BuildContext> _contexts = new(StringComparer.Ordinal);
    private readonly List<string> _images = [];
    private readonly List<string> _services = [];
    private readonly string _context;
    private readonly string? _dockerfile;

    /// <summary>False if only the builder can tell whether something has changed.</summary>
    private bool _isKnown = true;

    /// <param name="build">A service's build key, as docker compose config prints it.</param>
    public BuildInputs(JsonElement build)
    {
        _context = Text(build, "context") ?? ".";
        if (!Path.IsPathRooted(_context))
        {
            _isKnown = false;
            return;
        }
        var inline = Text(build, "dockerfile_inline");
        _dockerfile = inline is null ? Path.GetFullPath(Text(build, "dockerfile") ?? "Dockerfile", _context) : null;
        try
        {
            Read(build, inline ?? File.ReadAllText(_dockerfile!));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The builder reports it, if it is an error there too.
            _isKnown = false;
        }
    }

    /// <summary>The images that it starts from, or copies from.</summary>
    public IReadOnlyList<string> Images => _images;

    /// <summary>The services that its additional contexts name.</summary>
    public IReadOnlyList<string> Services => _services;

    /// <param name="others">Its platform, and the hashes of the base images that the project builds.</param>
    /// <returns>Null for remote sources, unreadable files, pull: true and no_cache: true.</returns>
    public string? Hash(IEnumerable<string> others)
    {
        if (!_isKnown)
            return null;
        try
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            var files = _contexts.SelectMany(context => context.Value.Describe().Prepend($"context {context.Key}"));
            foreach (var line in _settings.Concat(others).Concat(files))
                hash.AppendData(Encoding.UTF8.GetBytes($"{line.Length} {line}"));
            return Convert.ToHexStringLower(hash.GetHashAndReset())[..HashLength];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="BuildContext.Reads"/>
    public bool Reads(string path, bool byName) =>
        new[] { _context, _dockerfile }.Any(own => $"{own}/".StartsWith($"{path}/", StringComparison.Ordinal))
        || _contexts.Values.Any(context => context.Reads(path, byName));

    private void Read(JsonElement build, string text)
    {
        var (target, arguments, named) = (Text(build, "target"), Map(build, "args"), Map(build, "additional_contexts"));
        var dockerfile = new Dockerfile(text, target, arguments, named.Keys);
        _isKnown = !dockerfile.HasRemoteSources && !IsTrue(build, "pull") && !IsTrue(build, "no_cache");
        _settings.AddRange([text, $"target {target}"]);
        _settings.AddRange(arguments.Select(argument => $"arg {argument.Key}={argument.Value}"));
        _settings.AddRange(Map(build, "labels").Select(label => $"label {label.Key}={label.Value}"));

        var sources = dockerfile.Sources.ToLookup(source => source.From, source => source.Path);
        var ownIgnore = $"{_dockerfile}.dockerignore";
        AddContext("", _context, sources[""], _dockerfile is not null && File.Exists(ownIgnore) ? ownIgnore : null);
        _images.AddRange(sources.Select(source => source.Key).Where(from => from.Length > 0 && !named.ContainsKey(from)));
        foreach (var (name, place) in named)
        {
            if (Path.IsPathRooted(place))
            {
                AddContext(name, place, sources[name].DefaultIfEmpty("."), ignoreFile: null);
                continue;
            }
            _settings.Add($"context {name}={place}");
            if (place.StartsWith(ImageScheme, StringComparison.Ordinal))
                _images.Add(place[ImageScheme.Length..]);
            else if (place.StartsWith(ServiceScheme, StringComparison.Ordinal))
                _services.Add(place[ServiceScheme.Length..]);
            else
                _isKnown = false;
        }
    }

    private void AddContext(string name, string folder, IEnumerable<string> sources, string? ignoreFile)
    {
        ignoreFile ??= Path.Combine(folder, ".dockerignore");
        var ignore = new DockerIgnore(File.Exists(ignoreFile) ? File.ReadAllText(ignoreFile) : "");
        _contexts[name] = new(folder, ignore, [.. sources.Distinct().Select(source => new PathPattern(source))]);
    }

    private static string? Text(JsonElement build, string key) =>
        build.TryGetProperty(key, out var value) && value.ToString() is [_, ..] text ? text : null;

    private static bool IsTrue(JsonElement build, string key) =>
        build.TryGetProperty(key, out var value) && value.ValueKind == JsonValueKind.True;

    /// <summary>Without unset arguments, which only some versions of Compose print.</summary>
    private static SortedDictionary<string, string> Map(JsonElement build, string key)
    {
        var map = new SortedDictionary<string, string>(StringComparer.Ordinal);
        if (!build.TryGetProperty(key, out var value) || value.ValueKind != JsonValueKind.Object)
            return map;
        foreach (var entry in value.EnumerateObject().Where(entry => entry.Value.ValueKind != JsonValueKind.Null))
            map[entry.Name] = entry.Value.ToString();
        return map;
    }
}
