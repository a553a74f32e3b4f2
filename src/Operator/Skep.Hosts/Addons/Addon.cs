using Skep.Planning.Specs;
using Skep.Routes;
using Skep.Stacks;

namespace Skep.Hosts.Addons;

/// <summary>One of Skep's own stacks.</summary>
/// <param name="Key">Its name in cluster.yaml.</param>
/// <param name="Up">The command that starts, changes and upgrades it.</param>
/// <param name="Down">The command that stops it; null if there is none.</param>
public sealed record Addon(string Key, string Title, string Up, string? Down)
{
    public static Addon Registry { get; } = new("registry", "the built-in registry", "image up", null);

    public static Addon Edge { get; } = new("edge", "the reverse proxy", "edge up", "edge down");

    public static Addon Backups { get; } = new("backups", "the backup scheduler", "volume enable-backups", "volume disable-backups");

    public static Addon Monitor { get; } = new("monitor", "the monitoring agents", "monitor up", "monitor down");

    /// <summary>The registry is first, because the others may get their image from it.</summary>
    public static IReadOnlyList<Addon> All { get; } = [Registry, Edge, Backups, Monitor];

    /// <summary>The cluster's label with the <see cref="AddonSpec.Hash"/> that was applied last.</summary>
    public string Label => $"skep.addons.{Key}";
}

/// <param name="Namespace">Empty, except for the reverse proxy of a namespace.</param>
public sealed record RunningAddon(Addon Addon, string Namespace, string Image)
{
    public string Title => Namespace.Length == 0 ? Addon.Title : $"{Addon.Title} of {Namespace}";

    /// <summary>Null for an image that the user has named.</summary>
    public string? Version => SystemImage.VersionOf(Image);

    /// <summary>One for each service that runs the system image, so an add-on can have several.</summary>
    public static IReadOnlyList<RunningAddon> In(IEnumerable<(string Name, string Image)> services)
    {
        var all = services.Select(service => (Name: service.Name.Split('@'), Image: ServiceSpecs.WithoutDigest(service.Image))).ToList();
        // Upgrading the storage server would enable the scheduler again.
        var hasScheduler = all.Exists(service => service.Name is [VolumeLabels.Scheduler]);
        return
        [
            .. from service in all
            let found = Identify(service.Name, hasScheduler)
            where found.Addon is not null
            select new RunningAddon(found.Addon!, found.Namespace, service.Image),
        ];
    }

    private static (Addon? Addon, string Namespace) Identify(string[] name, bool hasScheduler) => name switch
    {
        [BuiltInRegistry.Service] => (Addon.Registry, ""),
        [EdgeNames.Edge or EdgeNames.Control] => (Addon.Edge, ""),
        [EdgeNames.Edge, var space] => (Addon.Edge, space),
        [VolumeLabels.Scheduler] => (Addon.Backups, ""),
        [var server] when hasScheduler && server.StartsWith($"{VolumeLabels.Stack}_storage-", StringComparison.Ordinal) => (Addon.Backups, ""),
        [View.UsageNotes.Service] => (Addon.Monitor, ""),
        _ => (null, ""),
    };
}
