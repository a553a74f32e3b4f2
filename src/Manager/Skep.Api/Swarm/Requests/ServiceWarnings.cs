using Skep.View;

namespace Skep.Api.Swarm.Requests;

/// <summary>What is accepted, and probably not meant so.</summary>
internal static class ServiceWarnings
{
    /// <summary>From this API version on, clients look up image digests themselves.</summary>
    private static readonly ApiVersion ClientResolvesImages = new(1, 30);

    public static IEnumerable<string> Of(ApiVersion version, Wire.ServiceSpec spec)
    {
        foreach (var constraint in spec.Task.Placement?.Constraints ?? [])
        {
            if (PlacementKeys.Meant(constraint) is { } meant)
                yield return $"no node can ever meet the constraint {constraint}. Did you mean {meant}?";
        }
        var image = spec.Task.Container.Image;
        if (version < ClientResolvesImages && !image.Contains('@'))
            yield return $"image {image} could not be accessed on a registry to record\nits digest. Each node will access {image} independently,\npossibly leading to different nodes running different\nversions of the image.\n";
    }
}
