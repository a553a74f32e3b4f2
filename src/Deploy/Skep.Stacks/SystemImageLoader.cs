using Skep.Docker;

namespace Skep.Stacks;

/// <summary>Loads the system image into engines directly, without a registry.</summary>
/// <param name="api">A manager's API.</param>
/// <param name="log">Reports progress.</param>
public sealed class SystemImageLoader(DockerApi api, SystemImage image, Action<string> log)
{
    private const int MaxParallelCopies = 4;

    public static async Task<bool> HasAsync(DockerApi engine, string name, CancellationToken cancellation) =>
        (await engine.Images.ListAsync(cancellation, Filter.Reference(name))).Count > 0;

    /// <summary>Makes sure that the manager's engine has the image of this skep's version.</summary>
    /// <returns>Its tag.</returns>
    /// <exception cref="CommandException">Neither this machine nor the manager has it for the manager's architecture.</exception>
    public async Task<string> LoadOnManagerAsync(CancellationToken cancellation)
    {
        var info = await api.InfoAsync(cancellation);
        if (info.Architecture.Length == 0)
            throw new CommandException("this manager has no running engine, which the system image needs. Use another manager");
        if (image.For(info.Architecture) is not { } archive)
        {
            return await FindOnManagerAsync(cancellation) ?? throw new CommandException(
                $"{info.Name} lacks the system image of skep {SystemImage.Version}, and {SystemImage.Missing(info.Architecture)}");
        }
        if (!await HasAsync(api, archive.Name, cancellation))
        {
            log($"loading the system image {archive.Tag} on {info.Name}");
            await archive.LoadAsync(api, cancellation);
        }
        return archive.Tag;
    }

    /// <summary>The name of the image that <see cref="LoadOnManagerAsync"/> would provide.</summary>
    public async Task<string> NameAsync(CancellationToken cancellation)
    {
        var architecture = (await api.InfoAsync(cancellation)).Architecture;
        // Without an archive, nothing is loaded.
        return image.For(architecture)?.Name ?? SystemImage.NameOf(await LoadOnManagerAsync(cancellation));
    }

    /// <summary>Loads the image over ssh on nodes that cannot pull it. A node that fails is reported and left out.</summary>
    public async Task CopyAsync(string tag, IEnumerable<Types.Node> nodes, CancellationToken cancellation)
    {
        var copies = (
            from node in nodes
            from archive in image.WithTag(tag)
            where node.Status.State == NodeState.Ready
            where archive.Architecture == SystemImage.ArchitectureOf(node.Description.Platform.Architecture)
            select (Node: node, Archive: archive)).ToList();
        if (copies.Count == 0)
            return;
        using var ssh = new Ssh();
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelCopies, CancellationToken = cancellation };
        await Parallel.ForEachAsync(copies, options, async (copy, stop) => await CopyAsync(ssh, copy.Node, copy.Archive, stop));
    }

    private async Task CopyAsync(Ssh ssh, Types.Node node, SystemImageArchive archive, CancellationToken cancellation)
    {
        try
        {
            var target = SshTarget.Parse(node.Spec.Labels?.GetValueOrDefault(DockerLabels.Host) ?? node.Status.Addr);
            using var engine = DockerApi.Connect(ssh, target, "/var/run/docker.sock");
            if (await HasAsync(engine, archive.Name, cancellation))
                return;
            log($"loading the system image {archive.Tag} on {node.Description.Hostname} over ssh");
            await archive.LoadAsync(engine, cancellation);
        }
        catch (CommandException e)
        {
            log($"note: cannot check over ssh that {node.Description.Hostname} has the system image: {e.Message}");
        }
    }

    /// <summary>Hosts that skep up or the packages set up have the image, whatever this machine's architecture is.</summary>
    private async Task<string?> FindOnManagerAsync(CancellationToken cancellation)
    {
        var pattern = SystemImage.NameOf($"{SystemImage.Version}-*");
        var found = await api.Images.ListAsync(cancellation, Filter.Reference(pattern));
        return found.SelectMany(summary => summary.RepoTags ?? []).Select(SystemImage.TagOf).OfType<string>()
            .Where(tag => tag.StartsWith($"{SystemImage.Version}-", StringComparison.Ordinal))
            .OrderByDescending(tag => image.WithTag(tag).Count > 0)
            .ThenBy(tag => tag, StringComparer.Ordinal)
            .FirstOrDefault();
    }
}
