using Skep.Client;
using static Skep.Wire.FollowedRepository;

namespace Skep.Operations.GitOps;

public enum FollowChange
{
    Unfollow,
    Pause,
    Resume,
}

/// <summary>The repositories that GitOps deploys. Each is a secret.</summary>
public static class FollowedRepositories
{
    /// <param name="name">That of the repository.</param>
    public static async Task ChangeAsync(
        OperationContext context, string name, FollowChange change, bool isDryRun, CancellationToken cancellation)
    {
        using var api = context.Connect();
        // Stock managers keep the repositories, and the next adoption would deploy them again. So they can be stopped there.
        if (change == FollowChange.Resume)
            await ClusterSettings.RequireSkepAsync(api, cancellation);
        if ((await ListAsync(api, cancellation)).All(other => other.Name != name))
            throw new CommandException($"no GitOps project is named '{name}'. See: skep status");
        if (!isDryRun)
        {
            await (change == FollowChange.Unfollow
                ? api.Secrets.DeleteAsync($"{Prefix}{name}", cancellation)
                : PauseAsync(api, name, isPaused: change == FollowChange.Pause, cancellation));
        }
        context.Report($"{name} {(isDryRun ? "would be" : "is")} " + change switch
        {
            FollowChange.Unfollow => "no longer deployed from Git. Its services keep running.",
            FollowChange.Pause => $"paused. To deploy new commits again: skep deploy --resume {name}",
            _ => "resumed. If the branch has new commits, its head is deployed.",
        });
    }

    /// <returns>Null if GitOps does not deploy the project.</returns>
    public static async Task<Wire.FollowedRepository?> OfProjectAsync(DockerApi api, string project, CancellationToken cancellation) =>
        (await ListAsync(api, cancellation)).FirstOrDefault(repository => repository.Project == project);

    public static async Task<IReadOnlyList<Wire.FollowedRepository>> ListAsync(DockerApi api, CancellationToken cancellation) =>
        [.. (await api.Secrets.ListAsync(cancellation, Filter.Label(AddressLabel)))
            .Select(secret => Of(new() { Name = secret.Spec.Name, Labels = { secret.Spec.Labels ?? [] } }))
            .OfType<Wire.FollowedRepository>()];

    /// <summary>The repositories, compared with what their projects run now.</summary>
    public static async Task<IReadOnlyList<Wire.FollowedRepository>> ObserveAsync(
        DockerApi api, IReadOnlyList<Types.Service> services, CancellationToken cancellation)
    {
        // An admin also sees the objects of namespaces, whose names have a suffix.
        static IEnumerable<Dictionary<string, string>?> LabelsOf(IEnumerable<Types.AnnotatedSpec> specs) =>
            specs.Where(spec => Wire.FullName.NamespaceOf(spec.Name).Length == 0).Select(spec => spec.Labels);

        var stacks = LabelsOf(services.Select(service => service.Spec))
            .Select(labels => labels?.GetValueOrDefault(Docker.DockerLabels.Stack));
        List<Wire.FollowedRepository> observed = [];
        foreach (var followed in await ListAsync(api, cancellation))
        {
            var records = await api.Configs.ListAsync(cancellation, Filter.Label(Docker.RecordLabels.Project, followed.Project));
            observed.Add(followed.Observe(stacks.Contains(followed.Project), LabelsOf(records.Select(config => config.Spec))));
        }
        return observed;
    }

    internal static Task PauseAsync(DockerApi api, string name, bool isPaused, CancellationToken cancellation) =>
        api.SecretRecords.UpdateAsync($"{Prefix}{name}", spec =>
        {
            if (isPaused)
                spec.Labels![PausedLabel] = "true";
            else
                spec.Labels!.Remove(PausedLabel);
        }, cancellation);
}
