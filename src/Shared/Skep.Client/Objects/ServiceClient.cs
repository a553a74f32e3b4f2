namespace Skep.Client.Objects;

public sealed class ServiceClient(DockerApi api)
    : ObjectClient<Types.Service, Types.ServiceSpec>(api, "/services", service => service.Spec)
{
    /// <summary>Lists services with their numbers of running and desired tasks.</summary>
    public Task<IReadOnlyList<Types.Service>> ListWithStatusAsync(CancellationToken cancellation, params Filter[] filters) =>
        Api.ListAsync<Types.Service>($"{Path}?status=true", cancellation, filters);
}
