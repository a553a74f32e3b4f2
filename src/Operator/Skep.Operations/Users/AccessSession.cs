using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts;
using Skep.Hosts.Access;
using Skep.Operations.Clusters;

namespace Skep.Operations.Users;

/// <summary>The connection of one skep access command: over ssh if there is a cluster.yaml, and else that of the docker command.</summary>
public sealed class AccessSession(OperationContext context, HostRequest options) : IDisposable
{
    private readonly long _began = context.Clock.GetTimestamp();
    private ClusterHosts? _hosts;
    private DockerApi? _api;

    internal OperationContext Context => context;

    internal bool IsDryRun => options.IsDryRun;

    internal TimeSpan Elapsed => context.Clock.GetElapsedTime(_began);

    /// <summary>Null without a cluster.yaml.</summary>
    public ClusterSpec? Spec { get; private set; }

    public DockerApi Api => _api!;

    public ClusterUsers Users => new(Api);

    /// <summary>For the user's Docker context.</summary>
    public string Name => Spec?.Name ?? "swarm";

    public bool ServesTls => Spec?.Tls != TlsPlaces.None;

    /// <param name="needsFile">Whether the user has named the cluster file, so that it must exist.</param>
    public static async Task<AccessSession> OpenAsync(
        OperationContext context, HostRequest options, bool needsFile, CancellationToken cancellation)
    {
        var session = new AccessSession(context, options);
        try
        {
            await session.ConnectAsync(needsFile, cancellation);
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
            TextFile.Write(options.File, ClusterFile.Set(TextFile.Read(options.File), "tls", "managers"));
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

    public void Dispose()
    {
        _api?.Dispose();
        _hosts?.Dispose();
    }

    private AccessHosts Hosts() => new(Spec!, _hosts!.Ssh, DataGuards.Create(_hosts.Ssh, options.AbandonedVolumes), (host, text) =>
    {
        lock (context.Output)
            context.Report(host is null ? text : $"{host}: {text}");
    });

    private async Task ConnectAsync(bool needsFile, CancellationToken cancellation)
    {
        if (!File.Exists(options.File) && !needsFile)
        {
            _api = context.ConnectToCluster();
            return;
        }
        Spec = ClusterFile.Open(options.File);
        if (Spec.ClusterId is null)
            throw new CommandException("the cluster does not exist yet. To create it: skep apply");
        _hosts = await ClusterHosts.OpenAsync(context, Spec, options.File, cancellation);
        Spec = _hosts.Spec;
        try
        {
            _api = (await _hosts.ConnectAsync(cancellation)).Api;
        }
        catch (CommandException)
        {
            // An admin may have the file from the team's repository, and only a certificate.
            _api = context.ConnectToCluster();
            if (!await IsClusterAsync(Spec.ClusterId!, cancellation))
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
