namespace Skep.Hosts.Faults;

/// <summary>The settings of hosts and services while the cluster was healthy. The operator's machine keeps the last two.</summary>
/// <param name="Items">By the ID of a node or a service.</param>
public sealed record HealthyState(DateTimeOffset At, ILookup<string, Item> Items)
{
    private const string Outside = "outside";

    /// <summary>A fault shows within this time, so a state from just before a problem may have the fault already.</summary>
    private static readonly TimeSpan s_detection = TimeSpan.FromMinutes(1);

    /// <param name="reached">The keys of the <see cref="OutsideProbe"/>s that work.</param>
    public static HealthyState Of(
        DateTimeOffset now, IReadOnlyList<HostReport> hosts, IEnumerable<string> reached,
        params IEnumerable<(string Owner, Item Item)> more)
    {
        IEnumerable<(string Owner, IEnumerable<Item> Items)> owners =
        [
            .. hosts.Select(host => (host.NodeId ?? "", host.Evidence.Scopes.GetValueOrDefault(HostEvidence.Host, []))),
            .. hosts.SelectMany(host => host.Evidence.Containers).Select(box => (box.ServiceId, box.Items)),
            (Outside, reached.Select(key => new Item(Outside, key))),
        ];
        return new(now, owners.SelectMany(one => one.Items, (one, item) => (one.Owner, Item: item)).Concat(more)
            .Where(one => one.Item.Section is not ("counter" or "log"))
            .DistinctBy(one => (one.Owner, one.Item.Key)).ToLookup(one => one.Owner, one => one.Item));
    }

    /// <param name="began">When the first problem began; null for the newest state.</param>
    /// <returns>Null if none is known.</returns>
    public static HealthyState? Read(string cluster, DateTimeOffset? began = null)
    {
        try
        {
            var file = Array.Find<FileInfo>([new(PathOf(cluster)), new($"{PathOf(cluster)}.former")],
                one => one.Exists && !(began - one.LastWriteTimeUtc < s_detection));
            return file is null ? null : new(file.LastWriteTimeUtc, File.ReadAllLines(file.FullName)
                .Select(line => line.Split(' ', 3))
                .Where(words => words.Length == 3).ToLookup(words => words[0], words => new Item(words[1], words[2])));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public bool HasReached(string key) => Items[Outside].Any(item => item.Text == key);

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
