using Skep.View;

namespace Skep.Api.Swarm.Figures;

/// <summary>When the registry credentials of services end. Each is read once.</summary>
internal sealed class CredentialEnds
{
    /// <summary>Metrics name no more registries than this, those whose credentials end first.</summary>
    private const int MaxRegistries = 20;

    private Dictionary<string, DateTimeOffset?> _known = [];

    /// <summary>Returns the first end at each registry, where it is known, and forgets the credentials that no service has any more.</summary>
    public IEnumerable<(string Registry, DateTimeOffset End)> Of(IReadOnlyCollection<Wire.Service> services)
    {
        var present = new Dictionary<string, DateTimeOffset?>();
        var first = new Dictionary<string, DateTimeOffset>();
        foreach (var container in services.Select(service => service.Spec.Task?.Container))
        {
            if (container?.PullOptions?.RegistryAuth is not { Length: > 0 } header)
                continue;
            present[header] = _known.TryGetValue(header, out var known) ? known : RegistryToken.EndOfHeader(header);
            var registry = ImageName.RegistryOf(container.Image);
            if (present[header] is { } end && (!first.TryGetValue(registry, out var other) || end < other))
                first[registry] = end;
        }
        _known = present;
        return first.OrderBy(registry => registry.Value).Take(MaxRegistries).Select(registry => (registry.Key, registry.Value));
    }
}
