using System.Text.RegularExpressions;
using Skep.Planning.Nodes;

namespace Skep.Hosts.Nodes;

/// <summary>Asks hosts over ssh what data they have. Managers know nothing of a service without tasks.</summary>
public static partial class HostDisks
{
    /// <summary>
    /// The arguments are paths. A volume with options is not mounted while it is unused, so it looks empty. A move marks
    /// the copy that it leaves with an extended attribute, which tar can read where getfattr is not installed. The mark
    /// ends with its time, and a copy that has changed since counts as data.
    /// </summary>
    internal const string Script = """
        set -e
        engine=/run/docker-engine.sock; [ -S $engine ] || engine=/var/run/docker.sock
        filled() { [ -s "$1" ] && [ ! -d "$1" ] || [ -n "$(find "$1/" -mindepth 1 -print -quit 2>/dev/null)" ]; }
        moved() {
            mark=$(tar --xattrs --no-recursion -cf - -C "$1" . 2>/dev/null | grep -a 'xattr.user.skep.copy=') || return
            case $mark in *@*) [ -z "$(find "$1/" -mindepth 1 -newerct "@${mark##*@}" -print -quit 2>&1)" ] ;; esac
        }
        names=$(docker -H unix://$engine volume ls -q --filter driver=local)
        format='{{.Name}} {{if .Options}}type={{index .Options "type"}}{{else}}-{{end}} {{.Mountpoint}}'
        volumes=$(echo "$names" | xargs -r docker -H unix://$engine volume inspect --format "$format")
        echo "$volumes" | while read -r name type folder; do
            if [ "$name" = skep-volumes_kept ] && ! ls -d "$folder"/*/kept-* >/dev/null 2>&1; then continue; fi
            if [ -n "$name" ] && { [ "$type" != - ] || filled "$folder"; } && ! moved "$folder"; then echo "volume $name ${type#type=}"; fi
        done
        for path; do if filled "$path"; then echo "path $path"; fi; done
        """;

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
            return Parse(await ssh.RunAsync(SshTarget.Parse(host), Script, paths, cancellation: timeout.Token));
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
