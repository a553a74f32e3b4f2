using Skep.Docker;
using Skep.Stacks;

namespace Skep.Images;

/// <summary>
/// A namespace's own nodes are not in the common routing mesh, and get no replica with everybody's images. A relay on each
/// of them passes the registry's port on.
/// </summary>
internal sealed class StoreRelays(DockerApi api, Action<string> log)
{
    private const string Stack = $"{StoreService.Stack}-relays";

    /// <summary>Starts those that are missing, and removes those of namespaces that are gone.</summary>
    public async Task UpAsync(string image, StoreKey key, CancellationToken cancellation)
    {
        if (!await api.IsSkepAsync(cancellation))
            return;
        var spaces = (await api.Namespaces.ListAsync(cancellation)).Where(space => space.Spec.OwnNodes).Select(space => space.ID).ToList();
        var stack = new AddonStack(api, Stack, log);
        var gone = (await api.Services.ListAsync(cancellation, Filter.Stack(Stack)))
            .ExceptBy(spaces.Select(stack.FullName), service => service.Spec.Name);
        foreach (var service in gone)
            await api.Services.EnsureDeletedAsync(service.ID, cancellation);
        spaces.ForEach(space => stack.AddService(space, SpecOf(image, space)));
        if (spaces.Count > 0)
            await stack.DeployAsync(new(StoreService.Registry, StoreKey.User, key.ReadPassword), isDryRun: false, cancellation);
    }

    private static Types.ServiceSpec SpecOf(string image, string space) => new()
    {
        Labels = new() { ["skep.everywhere"] = "true" },
        TaskTemplate = new()
        {
            ContainerSpec = new() { Image = image, Args = ["image", "relay"], ReadOnly = true, CapabilityDrop = ["ALL"] },
            Resources = new() { Limits = new() { MemoryBytes = 128 << 20 } },
            Networks = [new() { Target = StoreService.Stack }],
            Placement = new() { Constraints = [DockerLabels.OnNodesOf(space)], Platforms = new ServiceImage(image).Platforms },
        },
        Mode = new() { Global = new() },
        EndpointSpec = new() { Mode = "dnsrr", Ports = [new() { TargetPort = StoreService.Port, PublishedPort = StoreService.Port, PublishMode = "host" }] },
    };
}
