using Skep.Stacks.Records;
using Skep.Volumes.Helpers;
using Skep.Volumes.Importing;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;

namespace Skep.Volumes.Restoring;

/// <summary>Finds the snapshots or kept copies of a restore, from the node that will need them. It changes nothing.</summary>
public sealed class RestorePlanner(VolumeContext context)
{
    /// <returns>A plan for each group of volumes that are used together.</returns>
    /// <exception cref="CommandException">A volume has nothing that fits, or cannot go there.</exception>
    public async Task<IReadOnlyList<RestorePlan>> PlanAsync(RestoreRequest request, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        var places = PlacesOf(request, map);
        string SourceOf(string volume) => request.As is null ? volume : request.Volumes[0];
        foreach (var reason in places.SelectMany(place => place.Names, (place, volume) => request.WhyLeftOut(volume, place))
            .OfType<string>())
            context.Report($"note: {reason}, so it is restored only if you name it");
        return KeptCopy.IsName(request.Choice.Id)
            ? await FromKeptAsync(places, SourceOf, request, cancellation)
            : await FromBackupsAsync(places, SourceOf, request, cancellation);
    }

    /// <summary>The volumes of a project that have backups. If it is not deployed, those that it owned last.</summary>
    /// <exception cref="CommandException">There is none.</exception>
    public async Task<IReadOnlyList<string>> VolumesOfAsync(string project, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        var saved = await SavedAsync(map, cancellation);
        var (used, owners) = (map.MountedBy(project), map.Owners);
        bool IsOwn(string volume) => owners.Of(volume) == project;
        foreach (var volume in used.Where(volume => !IsOwn(volume) || !saved.Contains(volume)))
        {
            context.Report(IsOwn(volume) ? $"note: {volume} has no backups"
                : $"note: {volume} {VolumeOwners.Describe(owners.Of(volume))}, so it is restored only if you name it");
        }
        bool WasOwn(string volume) => owners.Of(volume) is { } owner ? owner == project
            : volume.StartsWith($"{project}_", StringComparison.Ordinal) && !owners.IsUsed(volume);
        List<string> volumes =
            [.. (used.Count > 0 ? used.Intersect(saved).Where(IsOwn) : saved.Where(WasOwn)).Order(StringComparer.Ordinal)];
        return volumes.Count > 0 ? volumes
            : throw new CommandException($"no volume of a project {project} has backups in this cluster. "
                + $"For those of another cluster, name each volume: skep volume restore {project}_data");
    }

    /// <summary>Those of a release's volumes that a rollback can restore. Their services may have been removed since.</summary>
    /// <param name="named">Those that the user has chosen; empty for all that the project owns.</param>
    /// <exception cref="CommandException">A named one cannot be restored.</exception>
    internal async Task<IReadOnlyList<string>> RestorableAsync(
        string project, IReadOnlySet<string> written, IReadOnlyList<string> named, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        var (saved, used, owners) = (await SavedAsync(map, cancellation), map.MountedBy(project), map.Owners);
        string? ObstacleOf(string volume) =>
            !written.Contains(volume) && !used.Contains(volume) ? $"is no volume of {project}"
            : !saved.Contains(volume) ? "has no backups"
            : !used.Contains(volume) && owners.IsUsed(volume) ? "is used by another project now"
            : !used.Contains(volume) && map.NodeOf(volume)?.TakesTasks() != true ? "is on no active node"
            : null;
        if (named.FirstOrDefault(volume => ObstacleOf(volume) is not null) is { } wrong)
        {
            throw new CommandException($"{wrong} {ObstacleOf(wrong)}, and cannot be restored. "
                + (used.Contains($"{project}_{wrong}") ? $"Use its name in the cluster: {project}_{wrong}" : "See: skep volume ls"));
        }

        var volumes = named.Distinct().ToList();
        foreach (var volume in written.Intersect([.. used, .. saved, .. map.Records.Keys]).Except(named).Order(StringComparer.Ordinal))
        {
            var owner = owners.Of(volume) ?? (owners.IsUsed(volume) ? null : project);
            if (ObstacleOf(volume) is { } obstacle)
                context.Report($"note: {volume} {obstacle}, and is not restored");
            else if (owner != project)
                context.Report($"note: {volume} {VolumeOwners.Describe(owner)}, so it is restored only if you name it with --volume");
            else if (named.Count > 0)
                context.Report($"note: {volume} is not named, and stays as it is");
            else
                volumes.Add(volume);
        }
        return volumes;
    }

    internal static List<MovePlan> PlacesOf(RestoreRequest request, VolumeMap map)
    {
        var only = map.Nodes.Where(node => node.TakesTasks()).ToList() is [var single] ? single.ID : null;
        if (request.As is { } name)
        {
            ImportPlan.CheckName(name);
            if (request.Volumes is not [var source])
                throw new CommandException("--as takes one volume");
            if (name == source || VolumeUse.Together(name, map.Services) is [_, ..])
                throw new CommandException($"{name} is in use. Choose another name for --as");
            var home = map.NodeOf(name) ?? map.NodeOf(source);
            return [map.Plan(name, request.Node ?? (home?.TakesTasks() == true ? home.ID : only), isSaved: true)];
        }
        var places = new List<MovePlan>();
        foreach (var volume in request.Volumes.Where(volume => !places.Exists(place => place.Names.Contains(volume))))
        {
            ImportPlan.CheckName(volume);
            var isNew = !map.Records.ContainsKey(volume) && VolumeUse.Together(volume, map.Services).Count == 0;
            places.Add(map.Plan(volume, request.Node ?? (isNew ? only : null), isSaved: true));
        }
        foreach (var place in places.Where(place => !place.Stays))
        {
            if (place.Group.OnNode.FirstOrDefault(volume => request.IsForeign(volume, place)) is not { } foreign)
                continue;
            throw new CommandException($"{foreign} {VolumeOwners.Describe(map.Owners.Of(foreign))}, and must be on the node of "
                + $"{place.Group.Volume}. Move both first, and then restore without --to: "
                + $"skep volume move {place.Group.Volume} {place.To.Description.Hostname}");
        }
        var moved = places.Where(place => !place.Stays).SelectMany(place => place.Users).ToList();
        if (places.Find(place => place.Stays && place.Users.Intersect(moved).Any()) is { } shared)
        {
            throw new CommandException($"{shared.VolumeNames} is shared storage, and cannot be moved to another node. "
                + "Restore the other volumes by name first. "
                + $"Then, if its data is lost too: skep volume restore {shared.Group.Volume}");
        }
        return places;
    }

    private async Task<HashSet<string>> SavedAsync(VolumeMap map, CancellationToken cancellation) =>
        [.. (await BackupRecord.ListAsync(context.Api, cancellation)).Keys, .. VolumeUse.Scheduled(map.Services)];

    private async Task<IReadOnlyList<RestorePlan>> FromKeptAsync(
        List<MovePlan> places, Func<string, string> sourceOf, RestoreRequest request, CancellationToken cancellation)
    {
        var (plans, name) = (new List<RestorePlan>(), request.Choice.Id);
        foreach (var place in places)
        {
            await using var browser = await BackupBrowser.OpenAsync(context, place.To, new Dictionary<string, BackupLocation>(), cancellation);
            var copies = (await browser.KeptAsync(cancellation)).Where(copy => copy.Name == name).ToDictionary(copy => copy.Volume);
            var sources = request.TargetsIn(place).Where(volume => copies.ContainsKey(sourceOf(volume)))
                .ToDictionary(volume => volume, RestoreSource (volume) => new RestoreSource.Kept(copies[sourceOf(volume)]));
            if (sources.Count > 0)
                plans.Add(new(place, sources));
        }
        foreach (var place in places.Except(plans.Select(plan => plan.Place)))
        {
            var volume = sourceOf(place.Volumes[0].Source);
            if (plans.Count == 0 || !place.Names.All(one => KeptCopy.IsUntouchedSince(name, place.Records.GetValueOrDefault(one))))
            {
                throw new CommandException($"{place.To.Description.Hostname} has no copy {name} of {volume}. If 'skep volume ls' shows it "
                    + $"on another node, add --to NODE to a restore, or before a rollback run: skep volume move {volume} NODE");
            }
            context.Report($"note: {place.VolumeNames} was not replaced when the copy {name} was made, and stays as it is");
        }
        return plans;
    }

    private async Task<IReadOnlyList<RestorePlan>> FromBackupsAsync(
        List<MovePlan> places, Func<string, string> sourceOf, RestoreRequest request, CancellationToken cancellation)
    {
        IEnumerable<string> SourcesOf(MovePlan place) => request.TargetsIn(place).Select(sourceOf);
        var volumes = places.SelectMany(SourcesOf).ToList();
        var locations = await ClusterStorage.LocateAsync(context, volumes, cancellation);
        var browsers = new Dictionary<string, BackupBrowser>();
        try
        {
            var repositories = new Dictionary<string, RepositoryReport>();
            foreach (var place in places.Where(place => SourcesOf(place).Any(locations.ContainsKey)))
            {
                var own = SourcesOf(place).Where(locations.ContainsKey).ToDictionary(volume => volume, volume => locations[volume]);
                var browser = await BackupBrowser.OpenAsync(context, place.To, own, cancellation);
                own.Keys.ToList().ForEach(volume => browsers[volume] = browser);
                foreach (var volume in own.Keys)
                {
                    if (await browser.FindAsync(volume, cancellation) is { Snapshots.Count: > 0 } repository)
                        repositories[volume] = repository;
                }
            }
            // A volume that was added since the last backup must not block the others, unless its data would be left behind.
            bool IsNeeded(MovePlan place, string volume) =>
                request.NeedsAll || repositories.Count == 0 || request.Volumes.SequenceEqual([volume]) || !(place.Stays || place.IsSourceLost);
            foreach (var (place, volume) in places.SelectMany(SourcesOf, (place, volume) => (place, volume)))
            {
                if (repositories.ContainsKey(volume))
                    continue;
                if (IsNeeded(place, volume))
                    throw new NoBackupException(volume, locations.GetValueOrDefault(volume)?.Place);
                context.Report($"note: {volume} has no backup, and {(place.Stays ? "stays as it is" : "may start empty")}");
            }

            var groups = places.ConvertAll(place => SourcesOf(place).Where(repositories.ContainsKey).ToList());
            var chosen = Choose(request.Choice, groups.Where(group => group.Count > 0), repositories);
            foreach (var volume in repositories.Keys)
                chosen[volume] = await browsers[volume].MeasureAsync(volume, chosen[volume], cancellation);
            var present = request.As is null ? await PresentSizes.ReadAsync(context, places, cancellation) : [];
            var plans = new List<RestorePlan>();
            foreach (var place in places.Where(place => SourcesOf(place).Any(chosen.ContainsKey)))
                plans.Add(PlanOf(place, request.IsRollback ? null : await RunningReleaseAsync(place, cancellation)));
            return plans;

            RestorePlan PlanOf(MovePlan place, int? release)
            {
                var (sources, notes, warnings) = (new Dictionary<string, RestoreSource>(), new List<string>(), new List<string?>());
                var isExcluding = BackupPolicy.Of(place.Users).Any(one => one.Policy.Exclude.Count > 0);
                string? refusal = null;
                foreach (var target in place.Names.Where(name => chosen.ContainsKey(sourceOf(name))))
                {
                    var volume = sourceOf(target);
                    var (location, repository, snapshot) = (locations[volume], repositories[volume], chosen[volume]);
                    var checks = new ContentChecks(volume, snapshot);
                    refusal ??= checks.Refusal(place, chosen.Keys);
                    if (refusal is not null && !request.IsRollback)
                        throw new CommandException(refusal);
                    sources[target] = new RestoreSource.Backup(location, snapshot) { History = repository.Snapshots };
                    notes.AddRange(RestoreNotes.Of(location, repository, request.Choice, snapshot).Concat(checks.Notes(chosen.Keys)));
                    warnings.Add(checks.SizeWarning(present.TryGetValue(volume, out var bytes) ? bytes
                        : request.As is null ? repository.Newest?.Tags.Bytes : null, isExcluding));
                    warnings.Add(release is null ? null : checks.MigrationWarning(release.Value, repository.Snapshots));
                }
                if (chosen.Values.DistinctBy(snapshot => snapshot.Time).Count() > 1)
                    notes.Add("the backups of these volumes are from different times, so their data may not match");
                return new(place, sources) { Notes = notes, Warnings = [.. warnings.OfType<string>()], Refusal = refusal };
            }
        }
        finally
        {
            foreach (var browser in browsers.Values.Distinct())
                await browser.DisposeAsync();
        }
    }

    /// <returns>The number of the deployment whose code the services run; null if that is not known.</returns>
    private async Task<int?> RunningReleaseAsync(MovePlan place, CancellationToken cancellation) =>
        place is { Users.Count: > 0, Project: { } project }
        && await new ReleaseStore(context.Api).OfStackAsync(project, cancellation) is { Current: { } current } history
            ? history.OriginOf(current)
            : null;

    /// <summary>Volumes that are used together come from one moment, even if not all groups have a common one.</summary>
    private static Dictionary<string, Snapshot> Choose(
        SnapshotChoice choice, IEnumerable<IEnumerable<string>> groups, Dictionary<string, RepositoryReport> repositories)
    {
        Dictionary<string, Snapshot> Among(SnapshotChoice some, IEnumerable<string> volumes) =>
            some.Choose(volumes.ToDictionary(volume => volume, volume => repositories[volume].Snapshots));
        var all = Among(choice, repositories.Keys);
        return choice.Id is not null || all.Values.DistinctBy(snapshot => snapshot.Time).Count() == 1 ? all
            : groups.SelectMany(volumes => Among(choice, volumes)).ToDictionary();
    }
}
