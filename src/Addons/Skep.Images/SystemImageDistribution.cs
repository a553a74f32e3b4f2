using Skep.Docker;
using Skep.Stacks;

namespace Skep.Images;

/// <summary>Brings one tag of the system image to the nodes that do not keep it on disk.</summary>
internal sealed class SystemImageDistribution
{
    private const string Repository = "skep";

    private readonly DockerApi _api;
    private readonly SystemImage _image;
    private readonly SystemImageLoader _loader;
    private readonly Action<string> _log;
    private IReadOnlyList<Types.Node> _nodes = [];
    private string _tag = "";

    private SystemImageDistribution(DockerApi api, SystemImage image, Action<string> log) =>
        (_api, _image, _loader, _log) = (api, image, new(api, image, log), log);

    public string Name => SystemImage.NameOf(_tag);

    /// <summary>Loads the image on the manager, and on the nodes of namespaces: the routing mesh does not reach these.</summary>
    public static async Task<SystemImageDistribution> BeginAsync(DockerApi api, Action<string> log, CancellationToken cancellation)
    {
        var distribution = new SystemImageDistribution(api, SystemImage.Find(), log);
        distribution._tag = await distribution._loader.LoadOnManagerAsync(cancellation);
        distribution._nodes = await api.Nodes.ListAsync(cancellation);
        await distribution.CopyAsync(node => DockerLabels.NamespaceOf(node) is not null, cancellation);
        return distribution;
    }

    /// <summary>For a registry on every node, which cannot pull its own image. Only hosts of cluster.yaml are known to have ssh.</summary>
    public Task CopyToHostsAsync(CancellationToken cancellation) => CopyAsync(
        node => DockerLabels.NamespaceOf(node) is null && node.Spec.Labels?.ContainsKey(DockerLabels.Host) == true,
        cancellation);

    /// <summary>Adds the architectures that the registry lacks.</summary>
    public async Task PushAsync(StoreClient store, CancellationToken cancellation)
    {
        var present = (await store.ArchitecturesAsync(Repository, _tag, cancellation)).ToHashSet();
        foreach (var file in _image.WithTag(_tag).Where(file => present.Add(file.Architecture)))
        {
            using var archive = await ImageArchive.OpenAsync(File.OpenRead(file.Path), cancellation);
            await PushAsync(store, archive, file.Architecture, cancellation);
        }
        var manager = SystemImage.ArchitectureOf((await _api.InfoAsync(cancellation)).Architecture);
        if (present.Add(manager))
        {
            using var archive = await SaveFromManagerAsync(cancellation);
            await PushAsync(store, archive, manager, cancellation);
        }
        var uncovered = _nodes
            .GroupBy(node => SystemImage.ArchitectureOf(node.Description.Platform.Architecture))
            .Where(nodes => nodes.Key is "amd64" or "arm64" && !present.Contains(nodes.Key));
        foreach (var nodes in uncovered)
        {
            _log($"warning: {nodes.Key} nodes, such as {nodes.First().Description.Hostname}, cannot pull the system image: "
                + SystemImage.Missing(nodes.Key));
        }
    }

    private Task CopyAsync(Func<Types.Node, bool> isChosen, CancellationToken cancellation) =>
        _loader.CopyAsync(_tag, _nodes.Where(isChosen), cancellation);

    private Task PushAsync(StoreClient store, ImageArchive archive, string architecture, CancellationToken cancellation)
    {
        _log($"pushing the system image {_tag} ({architecture}) to the built-in registry");
        return store.AddArchitectureAsync(archive, Repository, _tag, architecture, cancellation);
    }

    private Task<ImageArchive> SaveFromManagerAsync(CancellationToken cancellation) =>
        ImageArchive.SaveAsync(output => _api.Images.SaveAsync(Name, output.Write, cancellation), cancellation);
}
