using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning.Databases;

/// <summary>Finds the data files whose services now mount a folder instead, and refuses what would lose their rows.</summary>
internal sealed class FileMoves
{
    public FileMoves(Deployment deployment, ClusterFacts cluster, PlanOptions options)
    {
        if (deployment.IsAddon || options.Restores is not null)
            return;
        // After skep down, only the release says what a service had.
        var released = (cluster.Releases.Current?.Content?.Services ?? []).Select(service => service.Spec);
        var formers = cluster.Services.Select(service => service.Spec).Concat(cluster.Services.Count == 0 ? released
            : released.Where(spec => deployment.Services.Any(wanted => wanted.Name == spec.Name))).DistinctBy(spec => spec.Name);
        var files =
            from former in formers
            from file in former.Mounts()
            where DatabaseFiles.IsDataFile(file) && !options.AbandonedVolumes.Contains(file.Source)
            group (Former: former, File: file) by file.Source;
        foreach (var uses in files.Where(uses => cluster.VolumeRecords.ContainsKey(uses.Key)))
            Add(uses, deployment, cluster);
    }

    public List<FileMove> All { get; } = [];

    public List<Finding> Refusals { get; } = [];

    /// <summary>The project, with each service that gets a file tied to that file's node.</summary>
    public Deployment Placed(Deployment deployment) => deployment with
    {
        Services = [.. deployment.Services.Select(service =>
            All.Find(move => move.Users.Contains(service.Name)) is { } move ? service with { Home = move.Node.Id } : service)],
    };

    /// <summary>The options, with the files' volumes as data that the services may leave.</summary>
    public PlanOptions Leaving(PlanOptions options) =>
        options with { AbandonedVolumes = options.AbandonedVolumes.Union(All.Select(move => move.From.Source)).ToHashSet() };

    public bool Fills(VolumeStep volume) => All.Exists(move => move.Folder.Source == volume.Name);

    private static WantedService? SuccessorOf(ServiceSpec former, Deployment deployment, ClusterFacts cluster) =>
        deployment.Services.FirstOrDefault(service => service.Name == former.Name)
        ?? deployment.Services.FirstOrDefault(service => !deployment.Inactive.Contains(former.Name)
            && cluster.FindService(service.Name) is null && service.Spec.Repository() == former.Repository());

    private void Add(IGrouping<string, (ServiceSpec Former, Mount File)> uses, Deployment deployment, ClusterFacts cluster)
    {
        var location = VolumeLocation.Of(uses.Key, canHaveRecord: true, cluster);
        var moves = (
            from use in uses
            let successor = SuccessorOf(use.Former, deployment, cluster)
            where successor is not null && !successor.Spec.TaskTemplate.Sources().Contains(uses.Key)
            let place = FileDestination.Of(use.File, use.Former, successor.Spec)
            where place is not null
            orderby use.File.ReadOnly
            select new FileMove(use.Former, use.File, place.Value.Folder, place.Value.Target, successor, location.Home!.Value)).ToList();
        if (moves is not [var move, ..])
            return;
        var staying = deployment.Services.Select(service => service.Spec)
            .Concat(cluster.Services.Select(service => service.Spec).Where(spec => deployment.Inactive.Contains(spec.Name)))
            .Concat(cluster.Others.Select(service => service.Spec).Where(spec => spec.Stack() != VolumeLabels.Stack))
            .FirstOrDefault(spec => spec.TaskTemplate.Sources().Contains(uses.Key));
        var obstacle = staying is not null ? $"{staying.Name} still mounts it as a single file. Change all its services in one deployment"
            : moves.Find(other => !IsSamePlace(move, other)) is { } rival
                ? $"{rival.Service.Key} expects it at another place, {rival.PathInVolume} in {rival.Folder.Source}. Give both the same"
            : All.Find(other => IsSamePlace(move, other)) is { } twin ? $"{twin.From.Target} would get the same path. Change one of them"
            : uses.Any(use => DatabaseFiles.FolderAround(use.Former, use.File.Target) is { Type: "tmpfs", ReadOnly: false })
                ? "its journals are in a tmpfs, which Docker does not let Skep read"
            : location.Doubt ?? ObstacleOf(move, cluster);
        if (obstacle is not null)
        {
            Refusals.Add(new($"services.{move.Service.Key}.volumes", $"cannot copy {move}: {obstacle.TrimEnd('.')}. "
                + $"To continue without its data: {PlanOptions.AbandonOption} {uses.Key}", IsRefusal: true));
        }
        All.Add(move with { Users = [.. uses.Select(use => use.Former.Name).Union(moves.Select(other => other.Service.Name))] });
    }

    private static bool IsSamePlace(FileMove first, FileMove second) =>
        (first.Folder.Source, first.PathInVolume) == (second.Folder.Source, second.PathInVolume);

    private static string? ObstacleOf(FileMove move, ClusterFacts cluster)
    {
        var (volume, node) = (move.From.Source, move.Node.Hostname);
        if (cluster.Permit != Docker.Access.Permit.All)
            return "that needs a helper container, so an admin must make this deployment";
        if (ClusterFacts.WhyUnavailable(cluster.FindNode(move.Node.Id)) is { } state)
            return $"its node {node} is {state}. Bring the node back";
        if (move.Service.Spec.IsPerNode())
            return $"{move.Service.Key} would run on several nodes, and only {node} has the file";
        return cluster.VolumeRecords.GetValueOrDefault(move.Folder.Source) is { } other && other.NodeId != move.Node.Id
            ? $"{volume} is on {node}, and {other.Volume} on {other.Hostname}. First run: skep volume move {other.Volume} {node}"
            : null;
    }
}
