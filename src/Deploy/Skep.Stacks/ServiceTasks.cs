namespace Skep.Stacks;

public static class ServiceTasks
{
    /// <summary>The tasks of those services that still exist. Managers refuse the whole list if one has been removed.</summary>
    public static async Task<IReadOnlyList<Types.Task>> TasksOfAsync(
        this DockerApi api, IReadOnlyList<string> serviceIds, CancellationToken cancellation)
    {
        try
        {
            return await api.Tasks.ListAnyAsync(Filter.Service, serviceIds, cancellation);
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            var left = await api.Services.ListAnyAsync(Filter.Id, serviceIds, cancellation);
            return await api.Tasks.ListAnyAsync(Filter.Service, left.Select(service => service.ID), cancellation);
        }
    }
}
