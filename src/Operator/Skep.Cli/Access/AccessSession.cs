using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts;
using Skep.Hosts.Access;

namespace Skep.Cli.Access;

/// <summary>The connection of one skep access command: over ssh if there is a cluster.yaml, and else that of the docker command.</summary>
internal sealed class AccessSession(ParseResult arguments, HostOptions options) : IDisposable
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private ClusterMachines? _machines;
    private Ssh? _ssh;
    private DockerApi? _api;
    private string _file = "";

    /// <summary>Null without a cluster.yaml.</summary>
    public ClusterSpec? Spec { get; private set; }

    public DockerApi Api => _api!;

    public ClusterUsers Users => new(Api);

    /// <summary>For the user's Docker context.</summary>
    public string Name => Spec?.Name ?? "swarm";

    public bool ServesTls => Spec?.Tls != TlsPlaces.None;

    public TextWriter Output { get; } = CommonOptions.TextOutput(arguments.GetValue(options.Json));

    /// <param name="host">The value of -H.</param>
    public static async Task<AccessSession> OpenAsync(ParseResult arguments, HostOptions options, string? host, CancellationToken cancellation)
    {
        var session = new AccessSession(arguments, options);
        try
        {
            await session.ConnectAsync(host, cancellation);
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    /// <param name="migrates">Whether the cluster takes over the users of release 0.2.0, if it has not yet.</param>
    public async Task<UserList> ReadAsync(bool migrates, CancellationToken cancellation)
    {
        if (await Api.NamespaceAsync(cancellation) is not "" || await Api.PermitAsync(cancellation) != Permit.All)
        {
            // Without a quorum an admin counts as a viewer, and this call says so.
            await Api.Nodes.ListAsync(cancellation, Filter.Managers);
            throw new CommandException("only admins can manage access");
        }
        if (await Users.ReadAsync(cancellation) is { } stored)
            return stored.List;
        if (!ServesTls)
            return new(null);
        if (Spec is null)
        {
            throw new CommandException("the cluster has no list of users yet. The first 'skep access grant' creates it, and takes over the "
                + "users of release 0.2.0. That needs ssh and cluster.yaml: name the file with -f");
        }
        return await Hosts().ReadUsersAsync(isDryRun: !migrates, cancellation);
    }

    /// <summary>Makes the cluster keep a list of users, and notes in cluster.yaml that it serves TLS.</summary>
    public async Task<StoredUsers> EnableTlsAsync(CancellationToken cancellation)
    {
        if (!ServesTls)
        {
            Spec = Spec! with { Tls = TlsPlaces.Managers };
            await Hosts().ReadUsersAsync(isDryRun: false, cancellation);
            TextFile.Write(_file, ClusterFile.Set(TextFile.Read(_file), "tls", "managers"));
        }
        await ReadAsync(migrates: true, cancellation);
        return (await Users.ReadAsync(cancellation))!;
    }

    /// <summary>Where users reach the managers: as ssh does, and first one that is up.</summary>
    public async Task<List<string>> ManagersAsync(CancellationToken cancellation) =>
    [
        .. (await Api.Nodes.ListAsync(cancellation, Filter.Managers)).Select(NodeFacts.From)
            .OrderByDescending(node => node.Reachability == "reachable").ThenBy(node => node.Hostname, StringComparer.Ordinal)
            .Select(node => node.Host is { } target ? SshTarget.Parse(target).Host : node.Address),
    ];

    /// <summary>Gives the hosts that go by their CA file a new one.</summary>
    public async Task<AccessOutcome> UpdateHostsAsync(UserList users, CancellationToken cancellation) =>
        users.FileHosts.Count == 0 || !ServesTls ? AccessOutcome.Unchanged
        : Spec is null ? new(false, users.FileHosts.ToDictionary(host => host, _ => "it has its own list of users, and updating that needs ssh and cluster.yaml"))
        : await Hosts().UpdateAsync(users.FileHosts, cancellation);

    /// <summary>The fields of --json that all commands on hosts have.</summary>
    public async Task<JsonObject> SummaryAsync(CancellationToken cancellation)
    {
        var swarm = arguments.GetValue(options.Json) ? (await Api.InfoAsync(cancellation)).Swarm : new();
        return new() { ["cluster"] = swarm.Cluster?.ID, ["managers"] = swarm.Managers, ["workers"] = swarm.Nodes - swarm.Managers, ["differences"] = new JsonArray() };
    }

    public void Report(JsonObject summary, JsonObject user, AccessOutcome hosts)
    {
        summary["seconds"] = Math.Round(_clock.Elapsed.TotalSeconds, 1);
        summary["failures"] = new JsonObject(hosts.Failures.Select(failure => KeyValuePair.Create(failure.Key, (JsonNode?)failure.Value)));
        summary["user"] = user;
        if (arguments.GetValue(options.Json))
            Console.WriteLine(summary.ToJsonString());
    }

    public void ReportDryRun(string change)
    {
        Console.WriteLine(arguments.GetValue(options.Json) ? ChangeList.ToJson([change]) : change);
        Confirmation.ReportDryRun();
    }

    public void Dispose()
    {
        _api?.Dispose();
        _ssh?.Dispose();
        _machines?.Dispose();
    }

    private AccessHosts Hosts() => new(Spec!, _ssh!, options.Data.GuardOf(arguments, _ssh), (host, text) =>
    {
        lock (Output)
            Output.WriteLine(host is null ? text : $"{host}: {text}");
    });

    private async Task ConnectAsync(string? host, CancellationToken cancellation)
    {
        _file = options.ExistingFile(arguments);
        if (!File.Exists(_file) && !arguments.IsGiven(options.File))
        {
            _api = DockerApi.Connect(host, leavesNamespace: true);
            return;
        }
        Spec = ClusterFile.Open(_file);
        if (Spec.ClusterId is null)
            throw new CommandException("the cluster does not exist yet. To create it: skep apply");
        _machines = Spec is { Groups.Count: > 0, MachineTag: not null } ? await GroupMachines.FindAsync(Spec, _file, cancellation) : null;
        Spec = Spec with { Hosts = [.. Spec.Hosts, .. _machines?.Hosts ?? []] };
        _ssh = options.Ssh.Connect(arguments, _machines?.Identity, acceptsNewHosts: _machines is not null);
        try
        {
            _api = (await ManagerLink.AnyAsync(Spec, _ssh, cancellation)).Api;
        }
        catch (CommandException)
        {
            // An admin may have the file from the team's repository, and only a certificate.
            _api = DockerApi.Connect(host, leavesNamespace: true);
            if (!await IsClusterAsync(Spec.ClusterId, cancellation))
                throw;
        }
    }

    private async Task<bool> IsClusterAsync(string id, CancellationToken cancellation)
    {
        try
        {
            return (await Api.Swarm.GetAsync(cancellation)).ID == id;
        }
        catch (CommandException)
        {
            return false;
        }
    }
}
