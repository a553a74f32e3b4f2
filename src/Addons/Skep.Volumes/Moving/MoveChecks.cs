using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Volumes.Moving;

/// <summary>Refuses the volumes and services that a <see cref="MovePlan"/> cannot move, back up or restore.</summary>
internal static class MoveChecks
{
    /// <summary>On the target, the same options could name the very folder that is being copied.</summary>
    public static void CheckDrivers(VolumeGroup group, Types.Node source)
    {
        if (group.Mounts.Find(mount => MountStorage.HasDriver(mount) || group.StorageOf(mount.Source) != StorageKind.Local)
            is not { } other)
            return;
        throw new CommandException($"{other.Source} is not a plain local volume, so Skep does not move it. "
            + $"If every node reaches its data, list it under {MountStorage.ComposeKey}. "
            + $"If only {source.Description.Hostname} does, stop its services, back up the volume, and run: "
            + $"skep volume restore {other.Source} --to NODE");
    }

    public static void CheckFolders(VolumeGroup group, Types.Node target, IReadOnlyList<Types.Service> services, bool isMove)
    {
        foreach (var folder in group.Folders)
        {
            if (FolderRules.PathFault(folder) is { } fault)
                throw new CommandException(fault);
            if (isMove)
                throw new CommandException($"{folder.Path} is a host folder, which Skep does not move. Stop its services, "
                    + $"back it up, and run: skep volume restore {folder.Volume} --to {target.Description.Hostname}");
            if (FolderRules.Conflict(folder, target, services.Select(service => service.Spec)) is not { } conflict)
                continue;
            var ifRenamed = services.Any(service => service.Spec.Stack() == folder.Project) ? ""
                : $". If {folder.Project} was renamed, run skep down for its new name, restore, and deploy again";
            throw new NodeRefusalException($"on {target.Description.Hostname}, {conflict}{ifRenamed}");
        }
    }

    public static void CheckMounts(Types.Service service, Types.Node source, bool stays)
    {
        var name = service.Spec.Name;
        if (VolumeUse.Volumes(service).FirstOrDefault(mount => mount.Source.Contains("{{", StringComparison.Ordinal)) is { } template)
            throw new CommandException($"{name} has a volume for each task ({template.Source}), which cannot be moved or backed up");
        if (!stays && WrittenFolder(service) is { } folder)
            throw new CommandException($"{name} also writes to the folder {folder.Source} of "
                + $"{source.Description.Hostname}, which is a bind mount and would stay there. "
                + (source.Status.State == NodeState.Ready ? "First replace it with a volume: skep volume import VOLUME FOLDER"
                    : "To continue without that folder, first run: "
                        + $"docker service update -d --mount-rm {ShellWord.Quote(folder.Target)} {name}"));
    }

    public static void CheckFit(Types.Service service, Types.Node source, Types.Node target)
    {
        if (service.Spec.HasSubpath() && target.IgnoresSubpaths() && !source.IgnoresSubpaths())
            throw new NodeRefusalException($"{target.Description.Hostname} cannot run {service.Spec.Name}: it needs "
                + $"Docker {Subpaths.FirstEngine} to mount a single file or a subpath of a volume");
        var constraints = MovePlan.ConstraintsOn(target.ID, service.Spec.TaskTemplate.Placement?.Constraints ?? []);
        if (constraints.Find(constraint => !Constraint.Match(Constraint.Of([constraint]), NodeTraits.Of(target))) is { } unmet)
            throw new NodeRefusalException(
                $"{target.Description.Hostname} cannot run {service.Spec.Name}: it "
                + (Constraint.Of([unmet])[0].Label?.HostLabel is { } label
                    ? $"lacks {label.Subject}"
                    : $"does not meet the constraint {unmet}"));
    }

    public static Types.Mount? WrittenFolder(Types.Service service) => service.Spec.TaskTemplate.ContainerSpec!.Mounts!.Find(mount =>
        mount is { Type: "bind", ReadOnly: false } && !mount.Source.EndsWith(".sock", StringComparison.Ordinal)
        && MountStorage.Of(mount, service.Spec.Labels) != StorageKind.Shared && SavedFolder.Of(service.Spec, mount) is null);
}
