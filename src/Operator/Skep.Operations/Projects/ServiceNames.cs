using Skep.Client;
using Skep.Operations.Sources;
using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Stacks.Projects;

namespace Skep.Operations.Projects;

/// <summary>Finds the services that a user means by the names in a Compose file, or by full names.</summary>
public sealed class ServiceNames(OperationContext context, DockerApi api, ProjectChoice choice)
{
    private Task<string?>? _project;

    /// <summary>The project and its services, or those of them that are named.</summary>
    /// <exception cref="CommandException">There is no project, or it lacks one of the services.</exception>
    public async Task<(string Project, IReadOnlyList<Types.Service> Services)> SelectAsync(
        IReadOnlyList<string> names, CancellationToken cancellation)
    {
        var project = await ProjectAsync(cancellation);
        if (project is null && names.Count > 0)
            project = (await FindAsync(names[0], cancellation))?.Spec.Stack();
        if (project is null)
            throw ProjectChoice.NoProject();
        var services = await new ProjectReader(api, project).ServicesAsync(cancellation);
        if (services.Count == 0)
            throw new CommandException($"the project {project} is not deployed. See: docker stack ls");
        if (names.Count == 0)
            return (project, services);
        if (names.FirstOrDefault(name => Match(project, name, services) is null) is { } missing)
            throw await NotFoundAsync(project, missing, services, cancellation);
        return (project, [.. names.Select(name => Match(project, name, services)!).Distinct()]);
    }

    /// <summary>
    /// Turns web or web.2 into shop_web or shop_web.2. Without -p or --file, a name that a service or a project has in the
    /// cluster keeps that meaning.
    /// </summary>
    /// <param name="allowsProject">Whether the name may be that of a project.</param>
    /// <returns>The same name if it is no short one.</returns>
    public async Task<string> ExpandAsync(string name, bool allowsProject, CancellationToken cancellation)
    {
        var isChosen = choice.IsExplicit;
        if (!isChosen && (await FindAsync(name.Split('.')[0], cancellation) is not null
            || (allowsProject && (await new ProjectReader(api, name).ServicesAsync(cancellation)).Count > 0)
            || await IsTaskAsync(name, cancellation)))
            return name;
        string? project;
        try
        {
            project = await ProjectAsync(cancellation);
        }
        catch (CommandException) when (!isChosen)
        {
            // A broken Compose file must not get in the way of a shortened task ID.
            if ((await api.Tasks.ListAsync(cancellation, Filter.Id(name))).Count == 0)
                throw;
            return name;
        }
        if (project is null)
            return name;

        var services = await new ProjectReader(api, project).ServicesAsync(cancellation);
        // A Compose service may have dots in its name too.
        var parts = name.Split('.');
        for (var count = parts.Length; count > 0; count--)
        {
            if (Match(project, string.Join('.', parts[..count]), services) is { } service)
                return string.Join('.', [service.Spec.Name, .. parts[count..]]);
        }
        var isMeant = isChosen || await choice.FindServiceAsync(project, name, cancellation) is not null;
        return isMeant && !await IsTaskAsync(name, cancellation)
            ? throw await NotFoundAsync(project, name, services, cancellation)
            : name;
    }

    internal static Types.Service? Match(string project, string name, IReadOnlyList<Types.Service> services) =>
        services.FirstOrDefault(service => service.Spec.Name == ClusterName.Of(project, name))
        ?? services.FirstOrDefault(service => service.Spec.Name == name);

    private async Task<CommandException> NotFoundAsync(
        string project, string name, IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        if (await choice.FindServiceAsync(project, name, cancellation) is { } service)
        {
            var profile = service.Profiles?.EnumerateArray().Select(profile => $"{profile}").FirstOrDefault();
            return new($"{name}{(profile is null ? "" : $" (profile {profile})")} is in the Compose file, but is not deployed. "
                + $"Deploy it first: skep deploy {name}")
            {
                Details = profile is null ? [] : ["For a service that only skep run starts, set deploy.replicas to 0"],
            };
        }
        var names = services.Select(service => service.Spec).Where(spec => !spec.IsFileService() && !spec.IsOneOff())
            .Select(spec => ProjectServices.ShortName(project, spec.Name))
            .Order(StringComparer.Ordinal);
        return new($"no service {name} is deployed in {project}. It has: {string.Join(", ", names.DefaultIfEmpty("none"))}");
    }

    private Task<string?> ProjectAsync(CancellationToken cancellation) =>
        _project ??= choice.FindNameAsync(context, cancellation);

    private async Task<Types.Service?> FindAsync(string name, CancellationToken cancellation) =>
        await api.Services.FindByNameAsync(name, cancellation);

    /// <summary>Only an ID as docker prints it counts here. A name such as db may happen to begin one.</summary>
    private async Task<bool> IsTaskAsync(string name, CancellationToken cancellation)
    {
        const int ShortIdLength = 12;
        return name.Length >= ShortIdLength
            && (await api.Tasks.ListAsync(cancellation, Filter.Id(name))).Count > 0;
    }
}
