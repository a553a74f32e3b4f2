using Skep.Client;
using Skep.Docker;
using Skep.Stacks.Engine;

namespace Skep.Operations.Projects;

public static class ProjectContext
{
    /// <summary>For commands that start tasks. It takes the built-in registry's credentials from the cluster.</summary>
    public static DeployContext Of(OperationContext context, DockerApi api, IDeployProgress progress) =>
        new(api, context.Clock, progress)
        {
            OpenEngines = () => new Containers.NodeEngines(context, api),
            FindCredentials = (registry, cancellation) => registry == BuiltInRegistry.Address
                ? context.RegistryOf(api).CredentialsAsync(cancellation)
                : RegistryCredentials.FindAsync(registry, cancellation),
        };

    internal static async Task<DeployEngine> EngineOfAsync(
        OperationContext context, DockerApi api, IDeployProgress progress, CancellationToken cancellation) =>
        new(await WithUserAsync(Of(context, api, progress), cancellation));

    /// <summary>Its releases name the user of the certificate or token, if there is one.</summary>
    internal static async Task<DeployContext> WithUserAsync(DeployContext deploy, CancellationToken cancellation)
    {
        var user = (await deploy.Api.FindSkepdAsync(cancellation))?.Details?.GetValueOrDefault("User");
        return user is null ? deploy : deploy with { User = $"{user}@{Environment.MachineName}" };
    }

    /// <summary>A deployer sees only an outline of other projects, from which a command would draw wrong conclusions.</summary>
    /// <param name="project">Null for all that the user sees.</param>
    public static async Task RequireAccessAsync(DockerApi api, string? project, CancellationToken cancellation)
    {
        if (project is not null && (await api.PermitAsync(cancellation)).Project is [_, ..] own && own != project)
            throw new CommandException($"this credential is for the project {own}, not {project}. To name the project: -p {own}");
    }
}
