using Google.Protobuf;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader.Allocation;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>Keeps a limited user from using up the address pool, or the managers' memory with configs and secrets.</summary>
public static class SharedLimits
{
    /// <summary>Of a deployer's project.</summary>
    public const int MaxNetworks = 100;

    /// <summary>Of a deployer's configs, and of its secrets.</summary>
    public const int MaxFiles = 1000;

    /// <summary>The part of the address pool that one network may take.</summary>
    private const int NetworkDivisor = 64;

    /// <summary>In a small pool, a project or namespace still gets this many subnets of the default size.</summary>
    private const int MinSubnets = 16;

    /// <param name="write">The spec of a new network, config or secret, or a request that updates one of the last two.</param>
    /// <returns>Null if the limits allow it.</returns>
    public static string? RefusalOf(ClusterState state, Permit writer, IMessage? write) =>
        QuotasOf(writer).Select(quota => RefusalOf(state, quota, write)).FirstOrDefault(refusal => refusal is not null);

    /// <summary>Finds what an admin or an earlier release has let grow beyond the limits.</summary>
    /// <param name="hasRoles">False if nobody can log in as a deployer or an operator.</param>
    /// <returns>The reasons, by subject: such as "project shop", "namespace red" or "network shop_back".</returns>
    public static Dictionary<string, string> Audit(ClusterState state, bool hasRoles)
    {
        var pool = new AddressPool(state.Cluster);
        var networks = state.Networks.Values.ToLookup(network => ProjectLabel.Of(network.Spec.Annotations));
        var configs = state.Configs.Values.ToLookup<IContent, string?>(config => ProjectLabel.Of(config.Annotations!));
        var secrets = state.Secrets.Values.ToLookup<IContent, string?>(secret => ProjectLabel.Of(secret.Annotations!));
        var deployers = state.Networks.Values.Select(network => network.Spec.Annotations)
            .Concat(configs.Concat(secrets).SelectMany(files => files).Select(file => file.Annotations!))
            .Select(owned => (Project: ProjectLabel.Of(owned), owned.Namespace)).Distinct()
            .Select(owner => Permit.OfDeployer(owner.Project, owner.Namespace)).OfType<Permit>();
        var writers = state.Namespaces.Keys.Select(space => Permit.Of(role: null, space))
            .Concat(hasRoles ? deployers.Append(Permit.Of(Permit.NameOf(Role.Operator), space: null)) : []);

        var found = new Dictionary<string, string>();
        foreach (var writer in writers)
        {
            // A cluster may have thousands of projects, so each one reads only the objects that can be its own.
            IEnumerable<T> Candidates<T>(ILookup<string?, T> all) =>
                writer.Project.Length > 0 ? all[writer.Project].Concat(all[null]) : all.SelectMany(objects => objects);
            var quota = QuotaOf(writer);
            string?[] excesses =
            [
                quota.ExcessOf(pool, Candidates(networks), added: null),
                quota.ExcessOf("configs", Candidates(configs), addedFiles: 0, addedBytes: 0),
                quota.ExcessOf("secrets", Candidates(secrets), addedFiles: 0, addedBytes: 0),
            ];
            if (excesses.OfType<string>().ToList() is [_, ..] reasons)
                found[quota.Subject] = string.Join("; ", reasons);
        }
        foreach (var network in state.Networks.Values.Where(network => IsTooLarge(pool, network)))
        {
            var annotations = network.Spec.Annotations;
            var isSkeps = NetworkKinds.IsIngress(network) || VolumeLabels.IsSkeps(annotations.Labels);
            if (!isSkeps && (hasRoles || annotations.Namespace.Length > 0))
                found[$"network {annotations.Name}"] = LargeNetworkRule(pool);
        }
        return found;
    }

    private static string? RefusalOf(ClusterState state, Quota quota, IMessage? write) => write switch
    {
        NetworkSpec network => OfNetwork(state, quota, network),
        ConfigSpec config => OfFile("configs", state.Configs, quota, new Config { Spec = config }),
        SecretSpec secret => OfFile("secrets", state.Secrets, quota, new Secret { Spec = secret }),
        UpdateConfigRequest { Spec: not null } update =>
            OfFile("configs", state.Configs, quota, new Config { Id = update.ConfigId, Spec = update.Spec }),
        UpdateSecretRequest { Spec: not null } update =>
            OfFile("secrets", state.Secrets, quota, new Secret { Id = update.SecretId, Spec = update.Spec }),
        _ => null,
    };

    /// <summary>The projects of a namespace share its limits.</summary>
    private static Quota[] QuotasOf(Permit writer) => writer switch
    {
        { Role: Role.Admin } => [],
        { Project: not "", Namespace: not "" } => [QuotaOf(writer), QuotaOf(Permit.Of(role: null, writer.Namespace))],
        _ => [QuotaOf(writer)],
    };

    private static Quota QuotaOf(Permit writer) =>
        writer.Project.Length > 0 ? new(writer, MaxNetworks, MaxFiles, Bytes: 256L << 20, PoolShare: (1, 8))
        : writer.Namespace.Length > 0 ? new(writer, Networks: 2_000, Files: 20_000, Bytes: 1L << 30, PoolShare: (1, 8))
        : new(writer, Networks: 20_000, Files: 100_000, Bytes: 2L << 30, PoolShare: (3, 4));

    private static bool IsTooLarge(AddressPool pool, Network network) =>
        pool.TakenBy([network]) > Math.Max(pool.Size / NetworkDivisor, pool.SubnetSize);

    private static string LargeNetworkRule(AddressPool pool) =>
        $"only admins can create a network that takes more than 1/{NetworkDivisor} of the address pool {pool}";

    private static string? OfNetwork(ClusterState state, Quota quota, NetworkSpec spec)
    {
        var (pool, added) = (new AddressPool(state.Cluster), new Network { Spec = spec });
        if (IsTooLarge(pool, added))
            return $"{LargeNetworkRule(pool)}. Choose a smaller subnet, or one outside the pool";
        return quota.ExcessOf(pool, state.Networks.Values, added) is { } excess
            ? $"{excess}. Remove some, or ask an admin to create this one"
            : null;
    }

    /// <param name="written">With the ID of the object that it updates, if any.</param>
    private static string? OfFile<T>(string kind, IReadOnlyDictionary<string, T> all, Quota quota, T written)
        where T : class, IContent
    {
        // New content counts as another object, because services and their rollbacks keep the former one.
        var present = all.GetValueOrDefault(written.Id);
        var (files, bytes) = present is not null && (written.Data.IsEmpty || written.Data == present.Data)
            ? ((int?)null, MetadataSize(written) - MetadataSize(present))
            : (1, SizeOf(written));
        if (bytes <= 0)
            return null;
        // A project at its limit still needs leases and releases, to deploy a change that removes some files.
        if (written.Annotations?.Labels.ContainsKey(RecordLabels.Kind) == true)
            quota = quota with { Files = 2 * quota.Files, Bytes = 2 * quota.Bytes };
        return quota.ExcessOf(kind, all.Values, files, bytes) is { } excess
            ? $"{excess}. Remove some, or keep fewer releases: skep deploy --keep-releases COUNT"
            : null;
    }

    private static long MetadataSize(IContent file) => file.Annotations?.CalculateSize() ?? 0;

    private static long SizeOf(IContent file) => file.Data.Length + MetadataSize(file);

    /// <summary>The limits of one writer. An operator has no objects of its own, so those of the whole cluster count.</summary>
    /// <param name="Files">The most configs, and the most secrets.</param>
    /// <param name="Bytes">Of the configs, and of the secrets.</param>
    private sealed record Quota(Permit Writer, int Networks, int Files, long Bytes, (int Parts, int Of) PoolShare)
    {
        public string Subject => Writer.Project.Length > 0 ? $"project {FullName.Of(Writer.Project, Writer.Namespace)}"
            : Writer.Namespace.Length > 0 ? $"namespace {Writer.Namespace}"
            : "cluster";

        private string User => Writer.Project.Length > 0 ? "a deployer" : Writer.IsConfined ? "a namespace's user" : "an operator";

        /// <param name="added">Null to judge the present networks.</param>
        public string? ExcessOf(AddressPool pool, IEnumerable<Network> all, Network? added)
        {
            var own = all.Where(network => Owns(network.Spec.Annotations)).ToList();
            var after = added is null ? own : [.. own, added];
            var most = Math.Max(pool.Size * PoolShare.Parts / PoolShare.Of, Writer.IsConfined ? MinSubnets * pool.SubnetSize : 0);
            if (pool.TakenBy(after) > most && (added is null || pool.TakenBy([added]) > 0))
            {
                return $"the networks of the {Subject} {(added is null ? "take" : "would take")} more than "
                    + $"{PoolShare.Parts}/{PoolShare.Of} of the address pool {pool}, which is the limit of {User}"
                    + (Writer.IsConfined || own.Count == 0 ? "" : $": {pool.HoldersFor(new(), own)}");
            }
            return after.Count > Networks ? $"the {Subject} has {own.Count} networks, and {User} can create {Networks}" : null;
        }

        /// <param name="addedFiles">Null for a change of labels, which the number of files does not limit.</param>
        public string? ExcessOf(string kind, IEnumerable<IContent> all, int? addedFiles, long addedBytes)
        {
            var own = all.Where(file => Owns(file.Annotations!)).ToList();
            var bytes = own.Sum(SizeOf);
            return own.Count + addedFiles > Files || bytes + addedBytes > Bytes
                ? $"the {Subject} has {own.Count} {kind} with {bytes >> 20} MiB, and {User} can create {Files} with {Bytes >> 20} MiB"
                : null;
        }

        /// <summary>Leases and volume records have no label of their project, and begin with its name.</summary>
        private bool Owns(Annotations owned) => !Writer.IsConfined
            || (owned.Namespace == Writer.Namespace && (Writer.Project.Length == 0 || (ProjectLabel.Of(owned) is { } project
                ? project == Writer.Project
                : owned.Name.StartsWith($"{Writer.Project}_", StringComparison.Ordinal))));
    }
}
