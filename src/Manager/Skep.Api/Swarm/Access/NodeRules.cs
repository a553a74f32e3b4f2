using System.Text.RegularExpressions;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>What projects and namespaces share on a node: its images and its ports.</summary>
internal sealed partial class NodeRules(Tenant tenant)
{
    public IEnumerable<Denial> DenialsOf(ServiceSpec spec) => ImageOf(spec).Concat(PortsOf(spec));

    /// <summary>An engine that cannot pull an image runs its local copy, and asks for no credentials.</summary>
    private IEnumerable<Denial> ImageOf(ServiceSpec spec)
    {
        var image = spec.Task?.Container?.Image ?? "";
        var repository = RegistryAccess.RepositoryOf(image);
        if (ImageId().IsMatch(image))
            yield return new(AccessRule.Image, $"the image {image} may be the ID of another project's image. Use NAME:TAG");
        else if (RegistryAccess.IsBelow("", image) && repository != BuiltInRegistry.SystemImage
            && !RegistryAccess.IsBelow(RegistryAccess.PrefixOf(tenant.Permit)!, image))
            yield return new(AccessRule.Image, tenant.Foreign($"the image {repository}"));
    }

    /// <summary>A task that waits for a host port gets it as soon as the other service restarts there.</summary>
    private IEnumerable<Denial> PortsOf(ServiceSpec spec) =>
        from port in HostPortsOf(spec)
        from other in tenant.Others
        where HostPortsOf(other).Contains(port)
        from node in NodesOf(spec).Intersect(NodesOf(other))
        let owner = other.Annotations.Namespace == tenant.Permit.Namespace
            ? Tenant.Short(other.Annotations)
            : "another namespace"
        select new Denial(AccessRule.Port, $"the host port {port.Number} is published by {owner} on the same nodes", node);

    private IEnumerable<string> NodesOf(ServiceSpec spec) => Eligibility.NodesOf(tenant.State, spec).Select(node => node.Id);

    private static IEnumerable<(uint Number, PortConfig.Types.Protocol)> HostPortsOf(ServiceSpec spec) =>
        from port in spec.Endpoint?.Ports ?? []
        where port is { PublishMode: PortConfig.Types.PublishMode.Host, PublishedPort: > 0 }
        select (port.PublishedPort, port.Protocol);

    /// <summary>Engines also accept the beginning of an ID.</summary>
    [GeneratedRegex(@"^(sha256:)?[0-9a-f]+\z")]
    private static partial Regex ImageId();
}
