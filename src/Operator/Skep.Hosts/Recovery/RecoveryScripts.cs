namespace Skep.Hosts.Recovery;

/// <summary>The scripts that bring a backup of a cluster onto its first new manager. They can be interrupted and run again.</summary>
internal static class RecoveryScripts
{
    /// <summary>As long as it has the file backup.json, the recovery is unfinished.</summary>
    private const string Folder = "/var/lib/skep-recovery";

    public const string ReadMark = $"cat {Folder}/backup.json 2>/dev/null || true";

    public const string CreateFolders = """for folder; do [ -e "$folder" ] || mkdir -p -- "$folder" || exit; done""";

    public const string Finish = $"rm -rf {Folder}";

    /// <summary>
    /// Standard input has the repository's settings. The arguments are the system image, the storage's folder or nothing,
    /// the snapshot or nothing, and "fetch" to unpack the state and the images. It prints what the backup has.
    /// </summary>
    public const string ReadBackup = $$"""
        set -e
        socket=/run/docker-engine.sock; [ -S $socket ] || socket={{HostFacts.EngineSocket}}
        image=$1 storage=$2 snapshot=$3 fetch=$4
        [ -z "$storage" ] || [ -d "$storage" ] || { echo "it has no folder $storage. Mount the storage on all hosts" >&2; exit 1; }
        # That of an interrupted run may still be downloading.
        docker -H unix://$socket rm -f -v skep-recovery >/dev/null 2>&1 || true
        set -- "$image" cluster read-backup ${snapshot:+--snapshot "$snapshot"}
        if [ -n "$fetch" ]; then
            mkdir -p -m 700 {{Folder}}
            set -- -v {{Folder}}:/state -v {{BuiltInRegistry.Stack}}:/images "$@" --state /state --images /images
        fi
        read=$(docker -H unix://$socket run -i --rm --name skep-recovery --network host --userns host --security-opt label=disable \
            --log-driver none --tmpfs /tmp -v /cache ${storage:+-v "$storage:$storage:ro"} "$@")
        [ -z "$fetch" ] || { printf '%s\n' "$read" >{{Folder}}/backup.json; sync -f {{Folder}}; }
        printf '%s\n' "$read"
        """;

    /// <summary>
    /// The arguments are the advertise address, the data directory, and the value of <see cref="VolumeLabels.Recovery"/>.
    /// Standard input has the unlock key, if one is needed.
    /// </summary>
    public const string Restore = $$"""
        set -e
        PATH=$PATH:/usr/local/bin
        if [ ! -e "$2/swarm.json" ]; then
            # An interrupted run or a former cluster has left it.
            if [ -n "$(ls -A "$2" 2>/dev/null)" ]; then
                find "$2" -mindepth 1 -maxdepth 1 -exec mv -t "$(mktemp -d "$2.before-recovery.XXXXXX")" {} +
            fi
            skep cluster restore {{Folder}}/cluster.skep --data-dir "$2" --advertise-addr "$1" --recovery "$3" >/dev/null
        fi
        rm -f {{Folder}}/cluster.skep
        """;
}
