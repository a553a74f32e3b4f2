using Skep.Docker;
using Skep.Planning.Releases;

namespace Skep.Stacks.Records;

/// <summary>Reads and writes releases. Only the holder of the project's lease writes.</summary>
public sealed class ReleaseStore(DockerApi api)
{
    private static readonly Filter IsRelease = Filter.Label(RecordLabels.Kind, RecordLabels.Release);

    public Task<ReleaseHistory> ReadAsync(string project, CancellationToken cancellation) => ReadAsync(project, "", cancellation);

    /// <summary>For reading only: an admin sees a namespace's stacks and configs with @NAMESPACE at their end.</summary>
    public Task<ReleaseHistory> OfStackAsync(string stack, CancellationToken cancellation) =>
        stack.Split('@') is [var project, var space] ? ReadAsync(project, $"@{space}", cancellation) : ReadAsync(stack, cancellation);

    /// <summary>The releases of all projects.</summary>
    public async Task<IReadOnlyList<Release>> ReadAllAsync(CancellationToken cancellation)
    {
        var configs = await api.Configs.ListAsync(cancellation, IsRelease);
        return [.. configs.Select(config => Release.Parse(config.Spec)).OfType<Release>()];
    }

    /// <summary>The names of the projects that have releases.</summary>
    public async Task<IReadOnlyList<string>> ProjectsAsync(CancellationToken cancellation) =>
        [.. (await ReadAllAsync(cancellation)).Select(release => release.Project).Distinct().Order(StringComparer.Ordinal)];

    /// <returns>Null if the release's data is not that of the digest. See <see cref="LeaseLabels.Release"/>.</returns>
    internal async Task<(Release Release, ReleaseJournal? Journal)?> FindAsync(
        string name, string digest, CancellationToken cancellation) =>
        await api.ConfigRecords.FindAsync(name, cancellation) is { Spec: { Data: { } data } config } && LeaseLabels.DigestOf(data) == digest
        && Release.Parse(config) is { Content: not null } release
            ? (release, ReleaseContent.ReadJournal(data))
            : null;

    internal async Task CreateAsync(Release release, byte[] data, CancellationToken cancellation)
    {
        if (await RecordConfigs.TryWriteAsync(api, present: null, release.ConfigName, release.ToLabels(), data, cancellation) is null)
            throw new CommandException(
                $"cannot record release {release.Number} of {release.Project}: a config named {release.ConfigName} exists. "
                + $"See: docker config inspect {release.ConfigName}");
    }

    /// <summary>Writes all but the content.</summary>
    internal async Task UpdateAsync(Release release, CancellationToken cancellation)
    {
        var present = await api.ConfigRecords.FindAsync(release.ConfigName, cancellation);
        if (present is null
            || await RecordConfigs.TryWriteAsync(api, present, release.ConfigName, release.ToLabels(), [], cancellation) is null)
            throw new CommandException(
                $"cannot record release {release.Number} of {release.Project}: somebody has changed the config {release.ConfigName}");
    }

    internal async Task DeleteAsync(Release release, CancellationToken cancellation)
    {
        if (await api.ConfigRecords.FindAsync(release.ConfigName, cancellation) is { } config)
            await api.Configs.EnsureDeletedAsync(config.ID, cancellation);
    }

    private async Task<ReleaseHistory> ReadAsync(string project, string suffix, CancellationToken cancellation)
    {
        var configs = await api.Configs.ListAsync(cancellation, IsRelease, Filter.Label(RecordLabels.Project, project));
        return new(configs.Select(api.ConfigRecords.Checked).Select(config => Release.Parse(config.Spec) is { } release
            && release.ConfigName + suffix == config.Spec.Name ? release : null).OfType<Release>());
    }
}
