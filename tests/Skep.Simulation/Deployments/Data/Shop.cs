using System.Globalization;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;

namespace Skep.Simulation.Deployments.Data;

/// <summary>The programs of <see cref="ShopFile"/>. The database behaves like the official PostgreSQL image.</summary>
internal sealed class Shop(VolumeWorld world, DataReferee referee)
{
    public const string Initialised = "initialised";
    public const string Format = "format:";
    public const string Schema = "schema:";

    private const double FirstStartSeconds = 25;

    private readonly SimulatedCluster _cluster = world.Cluster;

    /// <summary>Whether the database's init script fails.</summary>
    public bool HasBrokenScript { get; set; }

    /// <summary>The database crashes on data without these writes.</summary>
    public IReadOnlyList<string> NeededWrites { get; set; } = [];

    /// <summary>The copy on which the database runs; null while it does not.</summary>
    public VolumeCopy? Data => Running("db")?.Volumes[0];

    /// <param name="kind"><see cref="Format"/> or <see cref="Schema"/>.</param>
    public static int VersionIn(IEnumerable<string> writes, string kind) => writes
        .Where(write => write.StartsWith(kind, StringComparison.Ordinal))
        .Select(write => int.Parse(write[kind.Length..], CultureInfo.InvariantCulture)).DefaultIfEmpty().Max();

    public static int VersionOf(string image) => int.Parse(image.Split('@')[0].Split(':')[1], CultureInfo.InvariantCulture);

    public static int VersionOf(Container container) => VersionOf(container.Task.Spec.Spec.Container.Image);

    public Container? Running(string key) =>
        _cluster.Containers.FindLast(container => container.IsRunning && container.Service == $"{ShopFile.Name}_{key}");

    public void Start()
    {
        _cluster.SharedVolumes[ShopFile.Media] = new(ShopFile.Media, _cluster.Hosts[0]);
        _cluster.StartupOf = StartupOf;
        _cluster.ContainerStarting += referee.CheckSingleWriter;
        _cluster.Loop.Start(async () =>
        {
            while (true)
            {
                await _cluster.Loop.Delay(_cluster.Between(0.5, 6));
                var mounts = new[] { Running("db"), Running("web") }.SelectMany(container => container?.Volumes ?? []);
                foreach (var copy in mounts.Concat(world.PlainMounts))
                    referee.Write(copy);
            }
        });
    }

    private Startup? StartupOf(Container container) => container.Service switch
    {
        "app_db" => StartDatabase(container.Volumes[0].Writes, VersionOf(container)),
        "app_migrate" => new(0, () => Data is { } data && Add(data.Writes, Schema + VersionOf(container))),
        _ => null,
    };

    private Startup StartDatabase(List<string> data, int major)
    {
        if (VersionIn(data, Format) is > 0 and var format)
            return new(0.5, () => format <= major && !NeededWrites.Except(data).Any() && Add(data, Format + major));
        data.Add(Format + major);
        return new(FirstStartSeconds, () => !HasBrokenScript && Add(data, Initialised));
    }

    private static bool Add(List<string> data, string write)
    {
        data.Add(write);
        return true;
    }
}
