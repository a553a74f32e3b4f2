using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Network;

namespace Skep.Operations.Clusters;

public sealed record UpRequest(HostRequest Options, IReadOnlyList<SshTarget> Hosts)
{
    /// <summary>That of a new cluster.</summary>
    public string Name { get; init; } = "swarm";

    /// <summary>Null for the default number.</summary>
    public int? Managers { get; init; }

    public bool HasStockManagers { get; init; }

    /// <summary>The value for that key of cluster.yaml; null leaves it as it is.</summary>
    public string? EngineSource { get; init; }

    public NetworkKeys Network { get; init; } = new();

    /// <summary>Gets the reason for a WireGuard mesh, and asks whether to create one. Null only warns.</summary>
    public Func<string, bool>? OfferMesh { get; init; }
}

/// <summary>Makes hosts a new cluster, or adds them to the one in the cluster file.</summary>
public static class UpOperation
{
    public const int UsualManagers = 3;

    private const int MaxRetriedHosts = 50;

    /// <inheritdoc cref="ApplyOperation.RunAsync"/>
    public static async Task<ApplyResult> RunAsync(OperationContext context, UpRequest request, CancellationToken cancellation)
    {
        var (targets, file, network) = (request.Hosts.ToHashSet(), request.Options.File, request.Network);
        if (request.EngineSource is not null)
            _ = EngineSource.UrlOf(request.EngineSource);
        var present = File.Exists(file) ? ClusterFile.Open(file) : null;
        var added = Roles(present, targets, request.Managers);
        if (present is null)
        {
            using var ssh = context.OpenSsh(context.Ssh);
            if (request.Managers is null)
                added = await PresentRoles.KeepAsync(added, ssh, context.Clock, cancellation);
            if (network.WireGuard is null
                && await PublicAddresses.FindInNewClusterAsync(added, ssh, context.Clock, cancellation) is { } exposed)
                network = network with { WireGuard = OfferMesh(context, request, exposed) };
        }
        string WithKeys(string text) =>
            network.SetIn(request.EngineSource is { } source ? ClusterFile.Set(text, EngineSource.Key, source) : text);
        var empty = ClusterFile.Write(new ClusterSpec { Name = request.Name, HasStockManagers = request.HasStockManagers });
        var spec = ClusterFile.Parse(
            WithKeys(present is null ? empty : ClusterFile.Read(file)), file, Environment.GetEnvironmentVariable);
        spec = spec with { Hosts = [.. spec.Hosts, .. added] };
        return await ApplyOperation.RunAsync(context, new(request.Options, spec)
        {
            Scope = _ => targets,
            EditFile = (text, answered) =>
                ClusterFile.Add(WithKeys(text ?? empty), added.Where(host => answered.Contains(host.Target))),
            // Without a cluster there is no file either, and the next run needs all hosts.
            RetryCommand = failed => File.Exists(file)
                ? Command(spec, [.. failed])
                : $"{Command(spec, targets)} --name {spec.Name}{(spec.HasStockManagers ? " --stock" : "")}{network.Options}"
                    + (request.EngineSource is null ? "" : $" --engine-source {request.EngineSource}"),
        }, cancellation);
    }

    /// <summary>The hosts that are not in the file yet, with their roles.</summary>
    internal static List<HostSpec> Roles(ClusterSpec? present, IEnumerable<SshTarget> targets, int? wanted)
    {
        var known = present?.Hosts.Select(host => host.Target).ToHashSet() ?? [];
        var added = targets.Where(target => !known.Contains(target)).ToList();
        if (wanted is { } count && (count < 1 || count > known.Count + added.Count))
            throw new CommandException(
                $"invalid --managers {count}: it must be between 1 and the number of hosts ({known.Count + added.Count})");
        var managers = present?.Managers.Count() ?? 0;
        // A cluster to which hosts are added keeps its managers. Who names all hosts again wants what these hosts would have become together.
        var isWhole = known.IsSubsetOf(targets);
        var usual = known.Count + added.Count >= UsualManagers ? UsualManagers : 1;
        var missing = (wanted ?? (isWhole ? Math.Max(usual, managers) : managers)) - managers;
        if (wanted is not null && (missing < 0 || missing > added.Count))
            throw new CommandException(
                $"cluster.yaml has {managers} manager{(managers == 1 ? "" : "s")}, and the new hosts cannot bring that "
                + $"to {wanted}. Edit the roles there, then run: skep apply");
        return [.. added.Select((target, index) => new HostSpec(target, index < missing ? HostRole.Manager : HostRole.Worker))];
    }

    private static bool? OfferMesh(OperationContext context, UpRequest request, SshTarget exposed)
    {
        var problem = $"{exposed.Host} has a public address, so traffic between containers would cross the internet unencrypted";
        if (request.OfferMesh is null)
            context.Warn(
                $"{problem}. Only a new cluster can get a WireGuard mesh: add --wireguard, or --wireguard=false to silence this");
        return request.OfferMesh?.Invoke(problem);
    }

    private static string Command(ClusterSpec spec, HashSet<SshTarget> hosts) =>
        $"skep up {string.Join(' ', hosts.Take(MaxRetriedHosts))}"
        + (spec.Managers.Any(host => hosts.Contains(host.Target)) ? $" --managers {spec.Managers.Count()}" : "");
}
