using System.Text.RegularExpressions;
using Skep.Planning.Nodes;

namespace Skep.Hosts.Nodes;

/// <summary>Asks hosts over ssh what data they have. Managers know nothing of a service without tasks.</summary>
public static partial class HostDisks
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <returns>Null if the node is not in cluster.yaml, or its host does not answer.</returns>
    public static async Task<DiskContents?> ReadAsync(ISsh ssh, Types.Node node, IReadOnlyList<string> paths,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(ssh);
        if (NodeFacts.From(node).Host is not { } host)
            return null;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Timeout);
        try
        {
            return Parse(await ssh.RunAsync(SshTarget.Parse(host), HostScript.FindData, paths, cancellation: timeout.Token));
        }
        catch (Exception e) when (e is CommandException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return null;
        }
    }

    internal static DiskContents Parse(string output)
    {
        var lines = output.Split('\n').Select(line => line.Split(' ', 2)).Where(line => line.Length == 2).ToLookup(line => line[0], line => line[1]);
        var volumes = lines["volume"].Select(line => line.Split(' '))
            .Where(words => !Anonymous().IsMatch(words[0]) && !Docker.VolumeLabels.IsFiles(words[0]))
            .Where(words => words.ElementAtOrDefault(1) is var type and not "tmpfs"
                && MountStorage.OfVolume(driver: null, type, labels: null) != StorageKind.Shared);
        return new(volumes.Select(words => words[0]).ToHashSet(), lines["path"].ToHashSet());
    }

    [GeneratedRegex("^[0-9a-f]{64}$")]
    private static partial Regex Anonymous();
}
