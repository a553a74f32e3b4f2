using Google.Protobuf;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader.Allocation;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>Keeps a limited user from using up the address pool, or the managers' memory with configs and secrets.</summary>
public static class SharedLimits
{
    public const int MaxNetworks = 100;

    /// <summary>Of configs, and of secrets.</summary>
    public const int MaxFiles = 1000;

    /// <summary>Of configs, and of secrets.</summary>
    public const long MaxBytes = 256 << 20;

    /// <summary>The parts of the address pool that one network, and one project or namespace, may take.</summary>
    private const int NetworkDivisor = 64, TenantDivisor = 8;

    /// <summary>In a small pool, a project or namespace still gets this many subnets of the default size.</summary>
    private const int MinSubnets = 16;

    /// <param name="created">The spec of a new network, config or secret.</param>
    /// <returns>Null if the limits allow it.</returns>
    public static string? RefusalOf(ClusterState state, Permit writer, IMessage? created) => created switch
    {
        _ when writer.Role == Role.Admin => null,
        NetworkSpec network => OfNetwork(state, writer, network),
        ConfigSpec config when writer.Project.Length > 0 =>
            OfFile("configs", state.Configs.Values, writer, config.Annotations, config.Data),
        SecretSpec secret when writer.Project.Length > 0 =>
            OfFile("secrets", state.Secrets.Values, writer, secret.Annotations, secret.Data),
        _ => null,
    };

    private static string? OfNetwork(ClusterState state, Permit writer, NetworkSpec spec)
    {
        var pool = new AddressPool(state.Cluster);
        var asked = pool.TakenBy(spec.Ipam);
        if (asked > Math.Max(pool.Size / NetworkDivisor, pool.SubnetSize))
            return $"only admins can create a network that takes more than 1/{NetworkDivisor} of the address pool {pool}. "
                + "Choose a smaller subnet, or one outside the pool";
        if (!writer.IsConfined)
            return null;
        var own = state.Networks.Values.Where(network => Owns(writer, network.Spec.Annotations)).ToList();
        var held = own.Sum(network => pool.TakenBy(network.Ipam ?? network.Spec.Ipam));
        if (asked > 0 && held + asked > Math.Max(pool.Size / TenantDivisor, MinSubnets * pool.SubnetSize))
            return $"the networks of {NameOf(writer)} would take more than 1/{TenantDivisor} of the address pool {pool}. "
                + "Remove some, or ask an admin to create this one";
        return writer.Project.Length > 0 && own.Count >= MaxNetworks
            ? $"{NameOf(writer)} has {own.Count} networks, and a deployer can create {MaxNetworks}. Remove some"
            : null;
    }

    private static string? OfFile(string kind, IEnumerable<IContent> all, Permit writer, Annotations? created, ByteString data)
    {
        // A project at its limit still needs leases and releases, to deploy a change that removes some files.
        var factor = created?.Labels.ContainsKey(RecordLabels.Kind) == true ? 2 : 1;
        var own = all.Where(file => Owns(writer, file.Annotations!)).ToList();
        var bytes = own.Sum(file => (long)file.Data.Length);
        return own.Count >= MaxFiles * factor || bytes + data.Length > MaxBytes * factor
            ? $"{NameOf(writer)} has {own.Count} {kind} with {bytes >> 20} MiB, and a deployer can create {MaxFiles} with "
                + $"{MaxBytes >> 20} MiB. Remove some, or keep fewer releases: skep deploy --keep-releases COUNT"
            : null;
    }

    /// <summary>Leases and volume records have no label of their project, and begin with its name.</summary>
    private static bool Owns(Permit writer, Annotations owned) => owned.Namespace == writer.Namespace && (writer.Project.Length == 0
        || ((owned.Label(DockerLabels.Stack) ?? owned.Label(RecordLabels.RunProject) ?? owned.Label(RecordLabels.Project)) is { } project
            ? FullName.Short(project) == writer.Project
            : owned.Name.StartsWith($"{writer.Project}_", StringComparison.Ordinal)));

    private static string NameOf(Permit writer) =>
        writer.Project.Length > 0 ? $"the project {writer.Project}" : $"the namespace {writer.Namespace}";
}
