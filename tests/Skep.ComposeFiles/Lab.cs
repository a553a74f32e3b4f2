namespace Skep.ComposeFiles;

/// <summary>Three hosts with engines of a version that people install today, and skepd on the first.</summary>
internal sealed class Lab : IAsyncDisposable
{
    private static readonly string[] s_hosts = ["h1", "h2", "h3"];

    private readonly Hosts _hosts;

    private Lab(Hosts hosts) => _hosts = hosts;

    public static string Skep => Path.Combine(Hosts.Repository, "artifacts/bin/skep");

    public string Manager => SkepdPeer.SocketOn(_hosts, s_hosts[0]);

    public IReadOnlyList<string> Engines => [.. s_hosts.Select(_hosts.EngineSocket)];

    public static async Task<Lab> UpAsync()
    {
        var hosts = await Hosts.Up(s_hosts.Length);
        var lab = new Lab(hosts);
        try
        {
            foreach (var host in s_hosts)
            {
                // Folders of the host that projects name are made in memory: the hosts share this machine's disk.
                (await hosts.Exec(host, "sh", "-c", "for folder in /mnt /srv /media /root; do mount -t tmpfs tmpfs $folder; done")).OrFail();
                await hosts.StartEngine(host, "28");
                // Where every host has it, and projects look for it.
                (await hosts.Exec(host, "ln", "-s", hosts.EngineSocket(host)["unix://".Length..], "/run/docker.sock")).OrFail();
            }
            await lab.LoadSystemImageAsync();
            await SkepdPeer.StartBeside(hosts, s_hosts[0]);
            (await Docker(lab.Manager, "swarm", "init", "--advertise-addr", hosts.Address(s_hosts[0]))).OrFail();
            var token = (await Docker(lab.Manager, "swarm", "join-token", "-q", "worker")).OrFail().Out.Trim();
            foreach (var host in s_hosts[1..])
                (await Docker(hosts.EngineSocket(host), "swarm", "join", "--token", token, $"{hosts.Address(s_hosts[0])}:2377")).OrFail();
            return lab;
        }
        catch
        {
            await lab.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    /// <summary>As skep up does. The first project that needs the built-in registry starts it.</summary>
    private async Task LoadSystemImageAsync()
    {
        const string Script = """for engine; do "$0" volume image | /usr/bin/docker -H "$engine" load -q; done""";
        (await Command.Run("bash", ["-eo", "pipefail", "-c", Script, Skep, .. Engines], TimeSpan.FromMinutes(3))).OrFail();
    }

    private static Task<CommandResult> Docker(string socket, params string[] arguments) => Command.Run("/usr/bin/docker", ["-H", socket, .. arguments], TimeSpan.FromSeconds(60));
}
