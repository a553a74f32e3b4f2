using System.Net;
using Skep.Planning.Databases;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Databases;

/// <summary>A single file of a service, and the journals that its containers keep beside it.</summary>
/// <param name="Paths">Null if the containers could not be read.</param>
public sealed record JournalFinding(Types.Service Service, Types.Mount Mount, IReadOnlyList<string>? Paths)
{
    /// <summary>Where nobody can look, the file's name decides.</summary>
    public bool IsAtRisk => Paths is null ? DatabaseFiles.IsNamedAsDatabase(Mount) : Paths.Count > 0;

    public override string ToString() => $"{Service.Spec.Name} has the database {Mount.Target} as a single file, and " + (Paths is null
        ? "may keep journals beside it, which could not be checked"
        : $"keeps {string.Join(", ", Paths.Select(Path.GetFileName))} in its container");
}

/// <summary>Looks into running containers for the journals of single files. See <see cref="DatabaseFiles"/>.</summary>
public static class Journals
{
    /// <param name="find">Tells which of some paths a container of a service has; null if that cannot be told.</param>
    /// <returns>The files that would lose journals with their tasks.</returns>
    public static async Task<List<JournalFinding>> FindAsync(
        IEnumerable<Types.Service> services, Func<Types.Service, string[], Task<string[]?>> find)
    {
        var findings = new List<JournalFinding>();
        foreach (var service in services)
        {
            var mounted = service.Spec.TaskTemplate.ContainerSpec?.Mounts?.Select(mount => mount.Target) ?? [];
            foreach (var mount in DatabaseFiles.Suspects(service.Spec))
                findings.Add(new(service, mount, await find(service, [.. DatabaseFiles.JournalsOf(mount.Target).Except(mounted)])));
        }
        return findings.FindAll(finding => finding.IsAtRisk);
    }

    /// <summary>Asks a helper, for a node whose engine this process cannot reach.</summary>
    public static async Task<List<JournalFinding>> FindAsync(
        VolumeContext context, Types.Node node, IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        await using var helper = await StartHelperAsync(context, node, cancellation);
        return await FindAsync(helper, services, cancellation);
    }

    /// <summary>The paths that any running container of a service has, on one engine.</summary>
    public static async Task<string[]> InContainersAsync(
        DockerApi engine, string serviceId, IReadOnlyList<string> paths, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(engine);
        ArgumentNullException.ThrowIfNull(paths);
        var found = new List<string>();
        var label = Filter.Label("com.docker.swarm.service.id", serviceId);
        foreach (var container in await engine.Containers.ListRunningAsync(cancellation, label))
        {
            foreach (var path in paths.Except(found).ToList())
            {
                if (await HasAsync(engine, container.Id, path, cancellation))
                    found.Add(path);
            }
        }
        return [.. found];
    }

    internal static string ArchiveOf(string container, string path) => $"/containers/{container}/archive?path={Uri.EscapeDataString(path)}";

    internal static async Task<bool> HasAsync(DockerApi engine, string container, string path, CancellationToken cancellation)
    {
        using var answer = await engine.ForwardAsync(HttpMethod.Head, ArchiveOf(container, path), body: null, cancellation);
        return answer.IsSuccessStatusCode || (answer.StatusCode == HttpStatusCode.NotFound ? false
            : throw new CommandException($"the engine cannot look for {path} in a container (HTTP {(int)answer.StatusCode})"));
    }

    internal static Task<List<JournalFinding>> FindAsync(
        Helper? helper, IEnumerable<Types.Service> services, CancellationToken cancellation) =>
        FindAsync(services, async (service, paths) =>
            helper is null ? null : await helper.AskAsync(new HelperRequest.FindFiles(service.ID, paths), cancellation));

    /// <returns>Null if the node takes no tasks, or has its Docker socket elsewhere.</returns>
    internal static async Task<Helper?> StartHelperAsync(VolumeContext context, Types.Node node, CancellationToken cancellation)
    {
        try
        {
            return node.TakesTasks() ? await Helper.StartAsync(context, new(node) { HasEngine = true }, cancellation) : null;
        }
        catch (TaskStartException e) when (e.Error.Kind == TaskError.MissingBindSource)
        {
            return null;
        }
    }
}
