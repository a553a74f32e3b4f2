using Skep.Docker;
using Skep.Planning.Releases;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Checks;

/// <summary>
/// Knows what each release must contain: what its command was asked to deploy. Only numbers and outcomes are read from
/// the records, because a killed client tells nobody how far it came.
/// </summary>
internal sealed class ReleaseLog(SimulatedCluster cluster, IReadOnlyList<Command> commands)
{
    private readonly Dictionary<int, Entry> _entries = [];

    /// <summary>The successful releases that the cluster still has, oldest first.</summary>
    public List<int> Successful =>
    [
        .. cluster.State.Configs.Values.Select(Parse).OfType<Release>()
            .Where(release => release.Outcome == Release.Succeeded)
            .Select(release => release.Number)
            .Order(),
    ];

    /// <summary>The last successful release; null if there is none.</summary>
    public ComposeFile? Current => Successful is [.., var number] ? FileOf(number) : null;

    /// <summary>The command that recorded <see cref="Current"/>; null for an adopted release.</summary>
    public Command? CurrentCommand => Successful is [.., var number] ? _entries[number].Command : null;

    public ComposeFile FileOf(int number) => _entries[number].File;

    /// <summary>
    /// What skep rollback must restore: the current release after a failed deploy or a removal, else the one before it
    /// that no rollback has undone.
    /// </summary>
    public int? DefaultRollback()
    {
        if (Successful is not [.., var current] successful)
            return null;
        var hasFailedDeploy = _entries.Any(entry => entry.Key > current && entry.Value.Command?.IsRollback == false);
        var number = hasFailedDeploy || !cluster.ServicesOf(ComposeFile.Stack).Any() ? current : _entries[current].Previous;
        var undone = new HashSet<int>();
        foreach (var (former, next) in successful.Zip(successful.Skip(1), (one, other) => (_entries[one].Origin, _entries[other].Origin)))
        {
            undone.Remove(next);
            if (next < former)
                undone.Add(former);
        }
        while (successful.Contains(number) && undone.Contains(_entries[number].Origin))
            number = _entries[number].Previous;
        return successful.Contains(number) ? number : null;
    }

    public void ConfigCreated(Wire.Config config)
    {
        if (Parse(config) is not { } release)
            return;
        var previous = Successful.LastOrDefault(number => number < release.Number);
        if (release.Action == Release.Adopt)
        {
            _entries[release.Number] = new(new Snapshot(cluster).Specs, null, previous, release.Number);
            return;
        }
        var command = commands.Single(command => command.Name == release.User);
        if (command.IsRollback)
            previous = _entries[release.Restored].Previous;
        else if (previous > 0 && FileOf(previous).HasSameServices(command.Target))
            previous = _entries[previous].Previous;
        var origin = command.IsRollback ? _entries[release.Restored].Origin : release.Number;
        _entries[release.Number] = new(command.Target, command, previous, origin);
    }

    /// <summary>Without the registry a deploy may choose a digest or none. Later commands must keep its choice.</summary>
    public void AdoptDigests(Command command, ComposeFile running)
    {
        if (Successful is not [.., var number] || _entries[number].Command != command)
            return;
        ServiceShape WithDigest(ServiceShape service) =>
            running.Find(service.Name) is { } actual && service.Accepts(actual) ? actual : service;
        _entries[number] = _entries[number] with { File = new(command.Target.Services.ConvertAll(WithDigest)) };
    }

    private static Release? Parse(Wire.Config config) => Release.Parse(new()
    {
        Labels = config.Spec.Annotations.Labels.ToDictionary(
            label => label.Key.Replace(InMemoryApi.UnenforcedPrefix, RecordLabels.Prefix, StringComparison.Ordinal),
            label => label.Value),
    });

    private sealed record Entry(ComposeFile File, Command? Command, int Previous, int Origin);
}
