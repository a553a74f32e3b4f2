using System.Text;
using Skep.Docker;
using Skep.Planning.Specs;

namespace Skep.Compose.Folders;

/// <summary>The services of the system image that fill a <see cref="FileVolume"/>: skep volume fill.</summary>
internal static class FileService
{
    public const string NoSystemImage =
        "a full copy needs Skep's system image, which only an admin can deploy, and not in a namespace";

    private const long Second = 1_000_000_000;

    public static string NameOf(string service) => ClusterName.Of($"{service}-skep-files");

    /// <summary>Keeps a service's shipped folders on each node that may run it, also on those that join later.</summary>
    public static WantedService Of(ServiceContext context, Placement? placement)
    {
        var (name, volumes) = (NameOf(context.Name), context.FileVolumes.DistinctBy(volume => volume.Name).ToList());
        var running = context.State.Running.GetValueOrDefault(name);
        // Another version of skep alone is no reason to change it.
        var keepsImage = volumes.TrueForAll(volume => volume.IsDeployed) || context.State.SystemImage is null;
        var (spec, layer) = SpecOf(context, name, volumes, keepsImage ? running!.Image() : null, volume => volume.MountAt);
        spec.Mode = new() { Global = new() };
        spec.TaskTemplate.Placement!.Constraints = placement?.Constraints?.ToList();
        spec.TaskTemplate.RestartPolicy = new() { Condition = "any" };
        spec.TaskTemplate.ContainerSpec!.Args!.Add("--stay");
        spec.TaskTemplate.ContainerSpec.Healthcheck = new()
        {
            Test = ["CMD", "skep", "volume", "fill", "--check"],
            Interval = 5 * Second,
            StartPeriod = 600 * Second,
            Retries = 100,
        };
        spec.UpdateConfig = new() { Parallelism = 0, Monitor = Second, FailureAction = "pause", Order = "stop-first" };
        return new($"{context.Key}-skep-files", ServiceTranslation.Versioned(spec), new Dictionary<string, Readiness>(), [])
        {
            Layer = layer,
            RestartsAlways = true,
        };
    }

    /// <summary>The job that gives a new data volume the owner or the files of its folder.</summary>
    /// <returns>Null if Docker's own start is as good.</returns>
    public static VolumeSeed? SeedOf(ServiceContext context, DataFolder folder, Mount mount)
    {
        if (folder.Seed is not { } seed || seed.VolumeEntries is [{ Uid: 0, Gid: 0, Mode: ProjectEntry.UsualFolderMode }])
            return null;
        var volume = new FileVolume(context.Project.Name, folder.Volume, folder.Name, seed.VolumeEntries);
        context.WantsSystemImage = true;
        if ((context.State.SystemImage is null ? NoSystemImage : volume.Obstacle) is { } obstacle)
        {
            var lacks = seed.VolumeEntries.Count > 1 ? "files" : "owner and mode";
            // Only the plan knows whether the volume of a data file is new, and then refuses it.
            if (folder is not DataFile || context.State.SystemImage is not null)
                context.Warn("volumes", $"a new volume {folder.Volume} starts without the {lacks} of {folder.Name}: {obstacle}");
            return null;
        }
        var first = context.Secrets.Count;
        var (spec, layer) = SpecOf(context, ClusterName.Of($"{context.Name}-skep-seed"), [volume], image: null, _ => target => new()
        {
            Type = "volume",
            Source = mount.Source,
            Target = target,
            VolumeOptions = new() { NoCopy = true, Labels = mount.VolumeOptions?.Labels },
        });
        spec.Mode = new() { ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 } };
        spec.TaskTemplate.RestartPolicy = new() { Condition = "on-failure", MaxAttempts = 3 };
        spec.TaskTemplate.ContainerSpec!.Args!.Add("--if-empty");
        var secrets = context.Secrets[first..];
        context.Secrets.RemoveRange(first, secrets.Count);
        return new(folder.Volume, spec, secrets, layer);
    }

    /// <param name="image">Null for the system image, with a layer if one is needed.</param>
    private static (ServiceSpec, FileLayer?) SpecOf(
        ServiceContext context, string name, List<FileVolume> volumes, string? image, Func<FileVolume, Func<string, Mount>> mount)
    {
        var layer = image is null ? LayerOf(context, volumes.FindAll(volume => volume.HasLayer)) : null;
        var container = new ContainerSpec
        {
            Image = image ?? layer?.Image ?? context.State.SystemImage!,
            Labels = Labels.Of(context.Project.Name),
            Args = ["volume", "fill", .. volumes.Select(volume => $"{volume.Name}/{volume.LastPath}")],
            CapabilityDrop = ["ALL"],
            CapabilityAdd = ["CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID"],
            Mounts = [.. volumes.Select(volume => mount(volume)($"{FilePlaces.Volumes}/{volume.Name}"))],
            Secrets = [],
        };
        foreach (var (volume, secret, index) in volumes.SelectMany(volume => volume.Secrets().Select((secret, index) => (volume, secret, index))))
        {
            context.Secrets.Add(secret);
            container.Secrets.Add(new()
            {
                SecretName = secret.Name,
                File = new() { Name = FilePlaces.SecretOf(volume.Name, index), UID = "0", GID = "0", Mode = 0b100_000_000 },
            });
        }
        var labels = Labels.Of(context.Project.Name);
        (labels[VolumeLabels.FilesFor], labels[Labels.Image]) = (context.Name, container.Image);
        var placement = new Placement { Platforms = [new() { OS = "linux", Architecture = "x86_64" }, new() { OS = "linux", Architecture = "aarch64" }] };
        return (new() { Name = name, Labels = labels, TaskTemplate = new() { ContainerSpec = container, Placement = placement } }, layer);
    }

    private static FileLayer? LayerOf(ServiceContext context, List<FileVolume> volumes)
    {
        if (volumes.Count == 0)
            return null;
        var content = $"{context.State.SystemImage} {string.Join(' ', volumes.Select(volume => volume.Hash))}";
        return new(
            $"{context.Project.Name}/skep-files",
            ContentName.OfConfig("files", Encoding.UTF8.GetBytes(content)),
            volumes.ToDictionary(volume => FilePlaces.LayerOf(volume.Name), volume => (Action<Stream>)volume.WriteLayer));
    }
}
