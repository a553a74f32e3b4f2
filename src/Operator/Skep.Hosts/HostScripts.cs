using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;

namespace Skep.Hosts;

/// <summary>
/// A shell function in the folder Scripts, which has this name in snake case. It can be interrupted and run again, and its
/// last line on standard error says why it failed.
/// </summary>
public enum HostScript
{
    InspectFacts, InspectFaults, InspectAll, InspectInstallation, CollectEvidence,
    TryConnections, CountPackets, FindSharedMounts, FindData,
    InstallEngine, StartEngine, RotateLogs, ServeEngine, HideEngine,
    InstallSkepd, CertifySkepd, ConfigureSkepd, ShowManagers, SocketTakenAt,
    ReadRecoveryMark, ReadBackup, RestoreCluster, CreateFolders, FinishRecovery,
    InstallMesh, InstallMeshWatchdog, SetPeers, ReachManagers,
    MarkRotation, FinishRotation, CreateMeshKey, ExpectMeshKey,
    LoadFirewall, RemoveFirewall, EditHostFirewall, RaiseNeighbourLimit,
    InstallWrapperProgram, InstallWrapperScript, ReloadEngine, RemoveWrapperProgram, RemoveWrapperFolder,
    InstallReplicaAgent, RemoveReplicaAgent,
    Leave, HoldVolumes, StopManager, RemoveSkep, DeleteData,
}

/// <summary>Runs the embedded scripts. Values reach them only as arguments, which <see cref="Ssh"/> quotes, or as input.</summary>
internal static class HostScripts
{
    /// <summary>Begins a line that includes another file. Hosts have no such files, so the line is replaced by the text.</summary>
    private const string Include = ". ./";

    private static readonly ConcurrentDictionary<HostScript, string> s_texts = new();

    /// <summary>Standard input is the archive of the system image. The packages run the same script.</summary>
    public static string InstallSystemImage { get; } = Resource("install-system-image");

    /// <param name="input">Secrets belong here, because every user of a host sees the arguments of its processes.</param>
    public static Task<string> RunAsync(
        this ISsh ssh, SshTarget host, HostScript script, IReadOnlyList<string>? arguments = null, Stream? input = null,
        CancellationToken cancellation = default) => ssh.RunAsync(host, script.Text(), arguments, input, cancellation);

    public static async Task<string> SendAsync(
        this ISsh ssh, SshTarget host, HostScript script, IReadOnlyList<string> arguments, string input, CancellationToken cancellation)
    {
        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(input));
        return await ssh.RunAsync(host, script, arguments, stream, cancellation);
    }

    /// <param name="sections">A script that prints KEY=VALUE, such as <see cref="HostScript.InspectFacts"/>.</param>
    public static async Task<HostOutput> InspectAsync(this ISsh ssh, SshTarget host, HostScript sections, CancellationToken cancellation) =>
        new(await ssh.RunAsync(host, sections, cancellation: cancellation));

    public static string Text(this HostScript script) =>
        s_texts.GetOrAdd(script, key => Calling(JsonNamingPolicy.SnakeCaseLower.ConvertName($"{key}")));

    /// <summary>For simulated hosts. Null if the text is another command.</summary>
    public static HostScript? Identify(string text) =>
        Enum.GetValues<HostScript>().Cast<HostScript?>().FirstOrDefault(script => script!.Value.Text() == text);

    /// <summary>The file that defines a function, with its includes, and then a call of the function.</summary>
    public static string Calling(string function)
    {
        var included = new HashSet<string>();
        string Expand(string file) => !included.Add(file) ? "" : string.Join('\n', Resource(file).Split('\n')
            .Select(line => line.StartsWith(Include, StringComparison.Ordinal) ? Expand(line[Include.Length..]) : line));
        var files = typeof(HostScripts).Assembly.GetManifestResourceNames();
        var home = files.Single(file => Resource(file).Contains($"\n{function}() ", StringComparison.Ordinal));
        return $"{Expand(home)}{function} \"$@\"";
    }

    public static string Resource(string name) => EmbeddedText.Read(typeof(HostScripts), name);
}
