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

    /// <summary>A deployer sees only an outline of other projects, from which a command would draw wrong conclusions.</summary>
    /// <param name="project">Null for all that the user sees.</param>
    public static async Task RequireAccessAsync(DockerApi api, string? project, CancellationToken cancellation)
    {
        if (project is not null && (await api.PermitAsync(cancellation)).Project is [_, ..] own && own != project)
            throw new CommandException($"this credential is for the project {own}, not {project}. To name the project: -p {own}");
    }
}
