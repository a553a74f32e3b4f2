using System.Text;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Planning;

namespace Skep.UnitTests.Compose;

/// <summary>The files of a project in /srv/shop, and what its cluster has.</summary>
internal sealed class FakeProject : IProjectFiles
{
    public const string SystemImage = "127.0.0.1:9326/skep:1";

    private readonly SortedDictionary<string, ProjectEntry> _entries = new(StringComparer.Ordinal);

    public string Folder => "/srv/shop";

    public CheckoutOwner Owner { get; set; }

    public ProjectState State { get; set; } = new() { SystemImage = SystemImage };

    /// <summary>By path: why a folder cannot be read.</summary>
    public Dictionary<string, string> Problems { get; } = [];

    /// <summary>A bind mount as docker compose config prints it.</summary>
    /// <param name="mount">SOURCE:TARGET, with :ro or without.</param>
    public static string Bind(string mount)
    {
        var parts = mount.Split(':');
        var (source, isReadOnly) = (Path.GetFullPath(parts[0], "/srv/shop"), parts.Length > 2 ? "true" : "false");
        return $$"""{ "type": "bind", "source": "{{source}}", "target": "{{parts[1]}}", "read_only": {{isReadOnly}} }""";
    }

    /// <summary>A service with bind mounts.</summary>
    public static string Service(string key, params string[] mounts) =>
        $$""" "{{key}}": { "image": "{{key}}:1", "volumes": [{{string.Join(", ", mounts.Select(Bind))}}] }""";

    /// <summary>Adds a file with its folders, or with a path that ends in a slash a folder.</summary>
    public FakeProject Add(string path, string content = "x", string? mode = null, uint? uid = null)
    {
        var (full, isFolder) = (Path.GetFullPath(path, Folder).TrimEnd('/'), path.EndsWith('/'));
        if (Path.GetDirectoryName(full) is { Length: > 1 } parent && !_entries.ContainsKey(parent))
            Add($"{parent}/");
        var bits = Convert.ToUInt32(mode ?? (isFolder ? "755" : "644"), 8) | (mode is null && Owner.IsGroupWritable ? 0b010_000u : 0);
        _entries[full] = new("", isFolder ? EntryKind.Folder : EntryKind.File, bits, uid ?? Owner.Uid, uid ?? Owner.Gid,
            isFolder ? [] : Encoding.UTF8.GetBytes(content));
        return this;
    }

    public ProjectPath? Look(string path, IReadOnlyCollection<string> skipped)
    {
        if (!_entries.TryGetValue(path, out var root))
            return null;
        var below = _entries.Where(entry => entry.Key.StartsWith($"{path}/", StringComparison.Ordinal))
            .Select(entry => entry.Value with { Path = entry.Key[(path.Length + 1)..] })
            .Where(entry => !skipped.Any(folder => $"{entry.Path}/".StartsWith($"{folder}/", StringComparison.Ordinal)));
        return Problems.TryGetValue(path, out var problem) ? new([root], problem) : new([root, .. below]);
    }

    public bool IsBeside(string path) => path.StartsWith("/srv/settings", StringComparison.Ordinal);

    public string? Variable(string name) => name == "TOKEN" ? "t" : null;

    public Deployment Translate(string services, string rest = "") =>
        Translation.Of(Project.Parse($$"""{ "name": "shop", "services": { {{services}} }{{rest}} }"""), this, State);

    /// <summary>Translates, and lets the cluster run the result.</summary>
    public Deployment Deploy(string services, string rest = "")
    {
        var deployment = Translate(services, rest);
        State = State with
        {
            Running = deployment.Services.ToDictionary(service => service.Name, service => service.Spec),
            Volumes = State.Volumes.Union(deployment.Services.SelectMany(service => service.Data)).ToHashSet(),
        };
        return deployment;
    }

    public void Declare(string image, params string[] volumes) => State = State with
    {
        Images = new Dictionary<string, ImageSettings?>(State.Images) { [image] = new(volumes, ["serve"], HasHealthCheck: false, RunsAsRoot: true) },
    };
}
