using System.Text.Json.Nodes;

namespace Skep.Hosts;

/// <summary>Log rotation for the engines of new hosts. By default, Docker keeps a container's whole log.</summary>
internal static class EngineLogs
{
    public const string MaxSize = "20m";
    public const string MaxFiles = "3";

    /// <summary>Standard input is the new daemon.json.</summary>
    public const string Script = """
        set -e
        file=/etc/docker/daemon.json
        restart() { systemctl reset-failed docker 2>/dev/null || true; systemctl restart docker; }
        mkdir -p /etc/docker
        rm -f $file.new $file.old
        [ ! -e $file ] || { cp -p $file $file.old; cp -p $file $file.new; }
        cat >$file.new
        [ "$(tail -n 1 $file.new)" = "}" ] || { echo "the engine's settings arrived incomplete" >&2; exit 1; }
        sync $file.new
        mv $file.new $file
        if restart 2>/dev/null; then rm -f $file.old; exit; fi
        if [ -e $file.old ]; then mv $file.old $file; else rm $file; fi
        restart || true
        echo "Docker Engine failed to start with log rotation, so its settings were restored. See: journalctl -u docker" >&2; exit 1
        """;

    public static void AddTo(JsonObject settings)
    {
        if (settings["log-opts"] is not JsonObject options)
            settings["log-opts"] = options = [];
        options["max-size"] = MaxSize;
        options.TryAdd("max-file", MaxFiles);
    }
}
