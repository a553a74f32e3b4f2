using Skep.Client;
using Skep.View;

namespace Skep.Operations.Clusters;

/// <param name="Renewed">The services that have the new credentials.</param>
/// <param name="Skipped">Those that do not, with the reasons.</param>
public sealed record LoginResult(IReadOnlyList<string> Renewed, IReadOnlyList<(string Name, string Reason)> Skipped);

/// <summary>Gives all services of a registry new credentials. A task that is rescheduled after months needs them for its image.</summary>
public static class RegistryLogin
{
    public static async Task<LoginResult> RunAsync(DockerApi api, RegistryCredentials credentials, CancellationToken cancellation)
    {
        await api.LogInAsync(credentials, cancellation);
        var isStock = !await api.IsSkepAsync(cancellation);
        var services = (await api.Services.ListAsync(cancellation))
            .Where(service => ImageName.RegistryOf(service.Spec.TaskTemplate.ContainerSpec?.Image ?? "") == credentials.Registry);
        var (renewed, left) = (new List<string>(), new List<(string Name, string Reason)>());
        foreach (var service in services)
        {
            if (isStock && WhyNot(service) is { } reason)
            {
                left.Add((service.Spec.Name, reason));
                continue;
            }
            await api.Services.UpdateAsync(service.ID, _ => { }, cancellation, credentials);
            renewed.Add(service.Spec.Name);
        }
        return new(renewed, left);
    }

    /// <summary>Why an update by a stock manager would do more than renew credentials; null if it does not.</summary>
    private static string? WhyNot(Types.Service service) =>
        service.JobStatus is not null
            ? "Docker's built-in managers would run the job again. "
                + "To accept that: docker service update --with-registry-auth SERVICE"
        : service.UpdateStatus?.State is "updating" or "paused" or "rollback_started" or "rollback_paused"
            ? "an update is in progress. Run this command again afterwards"
        : null;
}
