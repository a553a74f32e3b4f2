using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts;
using Skep.Hosts.Rotation;
using Skep.Planning.Nodes;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Operations.Clusters;

public sealed record RotateKeysRequest(HostRequest Options, RotatedKeys Keys = RotatedKeys.All)
{
    /// <inheritdoc cref="KeyRotation.StartsOver"/>
    public bool StartsOver { get; init; }

    /// <summary>A host whose node was expelled just now. It is taken out of the cluster file.</summary>
    public SshTarget? Expelled { get; init; }
}

/// <param name="Keys">Those that were rotated, or in a dry run would be.</param>
/// <param name="Users">Those who need a new credential.</param>
public sealed record RotateKeysResult(
    RotatedKeys Keys, IReadOnlyList<PlannedChange> Changes, IReadOnlyList<ApiUser> Users, TimeSpan Elapsed);

/// <summary>Replaces the CA of the Docker API and the WireGuard keys on all hosts of a cluster file.</summary>
public static class RotateKeysOperation
{
    public const string Command = "skep cluster rotate-keys";

    public static async Task<RotateKeysResult> RunAsync(OperationContext context, RotateKeysRequest request, CancellationToken cancellation)
    {
        var options = request.Options;
        var text = ClusterFile.Read(options.File);
        var edited = request.Expelled is { } expelled ? ClusterFile.Remove(text, new HashSet<SshTarget> { expelled }) : text;
        var file = ClusterFile.Parse(edited, options.File, Environment.GetEnvironmentVariable);
        if (file.ClusterId is null)
            throw new CommandException("the cluster does not exist yet. To create it: skep apply");
        using var hosts = await ClusterHosts.OpenAsync(context, file, options.File, cancellation);
        var spec = hosts.Spec with { Hosts = [.. hosts.Spec.Hosts.Where(host => host.Target != request.Expelled)] };
        var (guard, steps) = (DataGuards.Create(hosts.Ssh, options.AbandonedVolumes), new ApplyReport(context, spec));
        using var rotation = new KeyRotation(spec, request.Keys, hosts.Ssh, context.Clock, guard, steps.Line)
        {
            StartsOver = request.StartsOver,
        };
        context.Report($"Inspecting {Amounts.Say((spec.Hosts.Count, "host"))} …");
        await rotation.ConnectAsync(options.IsDryRun, cancellation);

        // The plan that the user confirms must not be one that a colleague is carrying out.
        await using var leases = new Leases(new(rotation.Api, context.Clock, new LineProgress(context.Report)), Command);
        if (!options.IsDryRun)
            await leases.LockClusterKeysAsync(cancellation);
        await using var renewal = leases.Renew(cancellation);
        if (!options.IsDryRun)
            await rotation.StartEnginesAsync(renewal.Token);
        var plan = await rotation.PlanAsync(renewal.Token);
        if (plan.Keys == 0)
        {
            context.Report($"Nothing to rotate: the cluster {spec.Name} has {Lacking(request.Keys)}.");
            return new(0, [], [], steps.Elapsed);
        }
        var costs = await rotation.CostsAsync(plan, renewal.Token);
        var changes = ChangesOf(spec, plan).ToList();
        if (edited != text)
            changes.Insert(0, new($"{request.Expelled}", $"remove the host from {options.File}"));
        var users = UsersOf(plan, rotation.Users, context.Clock.GetUtcNow());
        ReportPlan(context, steps, plan, changes, costs, users);
        DataGuards.Report(guard, costs, options.IsDryRun, context.Output);
        if (!context.Proceed(options.IsDryRun))
            return new(plan.Keys, changes, users, steps.Elapsed);

        if (edited != text)
            TextFile.Write(options.File, edited);
        var retry = $"{Command}{OptionOf(request.Keys)}{options.RetryOptions}";
        try
        {
            await rotation.RunAsync(renewal.Token);
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            throw new CommandException($"the rotation is not complete, so former keys may still work. To complete it: {retry}")
            {
                Details = e is CommandException failure ? [failure.Message, .. failure.Details] : [],
            };
        }
        users = [.. rotation.Users.Where(user => plan.Keys.HasFlag(RotatedKeys.ApiAuthority) && user.Expires <= context.Clock.GetUtcNow())];
        ReportResult(context, plan, users, options.RetryOptions);
        return new(plan.Keys, changes, users, steps.Elapsed);
    }

    /// <summary>Whether the cluster file gives the cluster any of these keys.</summary>
    public static bool HasKeys(ClusterSpec spec) => spec.Tls != TlsPlaces.None || spec.Mesh is not null;

    private static IEnumerable<PlannedChange> ChangesOf(ClusterSpec spec, RotationPlan plan)
    {
        foreach (var change in plan.Peers)
            yield return new($"{change.Host.Target}", change.Text);
        foreach (var drain in plan.Drains)
            yield return new($"{drain.Host.Target}", "end the interrupted maintenance");
        if (plan.ReplacesAuthority)
            yield return new(spec.Name, "create a new CA for the Docker API, and end all users' credentials");
        foreach (var change in plan.Certificates)
        {
            yield return new($"{change.Host.Target}", change is HostChange.ChangeEngineTls
                ? "drain the node, restart its engine with a new certificate, and restore the node's availability"
                : "give skepd a new certificate, without a restart");
        }
        foreach (var host in plan.MeshHosts)
            yield return new($"{host.Target}", "replace the WireGuard key");
    }

    /// <summary>When a rotation is continued, some may have a new credential already.</summary>
    private static List<ApiUser> UsersOf(RotationPlan plan, IReadOnlyList<ApiUser> users, DateTimeOffset now) =>
        [.. users.Where(user => plan.ReplacesAuthority || (plan.Keys.HasFlag(RotatedKeys.ApiAuthority) && user.Expires <= now))];

    private static void ReportPlan(
        OperationContext context, ApplyReport steps, RotationPlan plan, List<PlannedChange> changes, IReadOnlyList<NodeCost> costs,
        List<ApiUser> users)
    {
        if (plan.Began is { } began)
            context.Report($"This continues the rotation of {TimeOf(began)}. Keys that it has replaced are kept.");
        if (changes.Count > 0)
            steps.Changes("These changes are made one host at a time:", changes);
        if (plan.MeshHosts.Count > 0)
            context.Report("While a host's WireGuard key changes, its traffic with the other hosts pauses for about a second.");
        context.Report(costs.Count == 0
            ? "No container restarts."
            : "The containers on these hosts restart, and no others: "
                + string.Join(", ", costs.Select(cost => cost.Hostname).Order(StringComparer.Ordinal)));
        foreach (var cost in costs.Where(cost => cost.WaitingServices.Any()))
        {
            context.Report($"While {cost.Hostname} is drained, these services are down, because their data is there: "
                + string.Join(", ", cost.WaitingServices));
        }
        if (users.Count > 0)
        {
            ReportUsers(context, users, options: "", plan.ReplacesAuthority
                ? "These credentials stop working. SSH access stays, so you can issue them again afterwards:"
                : "These credentials have stopped working. Issue them again afterwards:");
        }
        if (costs.Count > 0 && users.Exists(user => user.Permit == Permit.All && !user.HasToken))
            context.Report("Those engines restart again for each admin's new certificate.");
    }

    private static void ReportResult(OperationContext context, RotationPlan plan, List<ApiUser> users, string options)
    {
        context.Report(plan.Keys switch
        {
            RotatedKeys.ApiAuthority => "\nRotated the CA of the Docker API.",
            RotatedKeys.WireGuard => "\nRotated the WireGuard keys.",
            _ => "\nRotated the CA of the Docker API and the WireGuard keys.",
        });
        if (plan.Began is { } began)
            context.Report($"Whoever had access after {TimeOf(began)} may know the new keys. To replace those, run this command again.");
        if (users.Count > 0)
        {
            ReportUsers(context, users, options, "Issue new credentials, and send them to their users. For PEM files, add --pem DIR:");
            context.Report("Revoke the users that you do not know instead. To see who has added them: skep history --kind user");
        }
        if (plan.Keys.HasFlag(RotatedKeys.ApiAuthority))
            context.Report("Older backups of the cluster have the former CA. Make a new one, and rotate again if you restore an old one.");
    }

    private static void ReportUsers(OperationContext context, List<ApiUser> users, string options, string heading)
    {
        context.Report(heading);
        var width = users.Max(user => user.Name.Length);
        foreach (var user in users)
        {
            var padding = new string(' ', width - user.Name.Length);
            context.Report($"  skep access grant {user.Name}{options}{padding}   # {user.Permit}{(user.HasToken ? ", by token" : "")}");
        }
    }

    private static string TimeOf(DateTimeOffset time) => FormattableString.Invariant($"{time.UtcDateTime:yyyy-MM-dd HH:mm} UTC");

    private static string OptionOf(RotatedKeys keys) => keys switch
    {
        RotatedKeys.ApiAuthority => " --only api-ca",
        RotatedKeys.WireGuard => " --only wireguard",
        _ => "",
    };

    private static string Lacking(RotatedKeys keys) => keys switch
    {
        RotatedKeys.ApiAuthority => "no TLS access",
        RotatedKeys.WireGuard => "no WireGuard mesh",
        _ => "neither TLS access nor a WireGuard mesh",
    };
}
