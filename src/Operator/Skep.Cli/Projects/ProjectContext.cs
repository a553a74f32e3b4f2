using Skep.Client;
using Skep.Docker;
using Skep.Images;
using Skep.Stacks.Engine;

namespace Skep.Cli.Projects;

internal static class ProjectContext
{
    /// <summary>For commands that start tasks. It takes the built-in registry's credentials from the cluster.</summary>
    public static DeployContext Of(DockerApi api, StoreService store, IDeployProgress progress) =>
        new(api, TimeProvider.System, progress)
        {
            FindCredentials = (registry, cancellation) => registry == BuiltInRegistry.Address
                ? store.CredentialsAsync(cancellation)
                : RegistryCredentials.FindAsync(registry, cancellation),
        };
}
