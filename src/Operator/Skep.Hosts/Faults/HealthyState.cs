namespace Skep.Hosts.Faults;

/// <summary>The settings of hosts and services while the cluster was healthy. The operator's machine keeps the last two.</summary>
/// <param name="Items">By the ID of a node or a service, or under <see cref="Outside"/>.</param>
public sealed record HealthyState(DateTimeOffset At, ILookup<string, Item> Items)
{
    /// <summary>Has the addresses at which this machine has reached the proxy.</summary>
    public const string Outside = "outside";

    /// <summary>A fault shows within this time, so a state from just before a problem may have the fault already.</summary>
    private static readonly TimeSpan s_detection = TimeSpan.FromMinutes(1);

    public static HealthyState Of(DateTimeOffset now, IEnumerable<HostReport> hosts, IEnumerable<string> reached) => new(now, hosts
        .SelectMany(host => host.Evidence.Scopes.GetValueOrDefault(HostEvidence.Host, [])
        .Select(item => (Owner: host.NodeId ?? "", Item: item))
            .Concat(host.Evidence.Containers.SelectMany(one => one.Items, (one, item) => (Owner: one.ServiceId, Item: item))))
        .Where(one => one.Item.Section is not ("counter" or "log"))
        .Concat(reached.Select(address => (Owner: Outside, Item: new Item(Outside, address))))
        .DistinctBy(one => (one.Owner, one.Item.Key)).ToLookup(one => one.Owner, one => one.Item));

    /// <param name="began">When the first problem began; null for the newest state.</param>
    /// <returns>Null if none is known.</returns>
    public static HealthyState? Read(string cluster, DateTimeOffset? began = null)
    {
        try
        {
            return (
                from file in (FileInfo[])[new(PathOf(cluster)), new($"{PathOf(cluster)}.former")]
                where file.Exists && !(began - file.LastWriteTimeUtc < s_detection)
                select new HealthyState(file.LastWriteTimeUtc, File.ReadAllLines(file.FullName).Select(line => line.Split(' ', 3))
                    .Where(words => words.Length == 3).ToLookup(words => words[0], words => new Item(words[1], words[2]))))
                    .FirstOrDefault();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <returns>Null if its state is not known.</returns>
    public IReadOnlyList<Item>? Of(string? owner) => owner is not null && Items.Contains(owner) ? [.. Items[owner]] : null;

    /// <summary>An update changes what is normal for a service.</summary>
    public IReadOnlyList<Item>? Of(Types.Service service) => service.UpdatedAt?.ToDateTimeOffset() > At ? null : Of(service.ID);

    public void Write(string cluster)
    {
        var (path, draft) = (PathOf(cluster), $"{PathOf(cluster)}.{Environment.ProcessId}");
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            File.WriteAllLines(draft, Items.SelectMany(items => items, (items, item) => $"{items.Key} {item.Key}"));
            if (File.Exists(path))
                File.Move(path, $"{path}.former", overwrite: true);
            File.Move(draft, path, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without it, hosts are compared with each other.
        }
    }

    private static string PathOf(string cluster) => Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify),
        "skep", "healthy", Uri.EscapeDataString(cluster));
}
