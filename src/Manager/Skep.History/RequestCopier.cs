using System.Text.Json;

namespace Skep.History;

/// <summary>The next requests of one manager's history.</summary>
/// <param name="History">Identifies that history.</param>
/// <param name="Position">How far it has been read.</param>
public sealed record RequestPage(string History, long Position, IReadOnlyList<HistoryEntry> Entries);

/// <summary>Asks another manager for its requests. It gives null if that one does not answer.</summary>
/// <param name="positions">By history: how far this manager has copied it.</param>
public delegate Task<RequestPage?> RequestSource(IReadOnlyDictionary<string, long> positions, CancellationToken cancellation);

/// <summary>
/// Copies the requests that other managers received into this one's history, so that each has the whole audit log, and
/// keeps it when another is lost.
/// </summary>
public sealed class RequestCopier(string directory, ClusterHistory history)
{
    private const int PageSize = 2_000;

    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;
    private Task? _next;

    /// <summary>The other managers.</summary>
    public Func<IEnumerable<RequestSource>> Sources { get; set; } = () => [];

    private string PositionsFile => Path.Combine(directory, "copied.json");

    /// <summary>Answers another manager with the requests that this one received itself.</summary>
    public async Task<RequestPage> ReadOwnAsync(IReadOnlyDictionary<string, long> positions)
    {
        await history.AppendAsync([]).ConfigureAwait(false);
        var id = ReadId();
        var after = positions.GetValueOrDefault(id, -1);
        var (own, last) = (new List<HistoryEntry>(), after);
        foreach (var entry in history.ReadAfter(Math.Max(after, 0)))
        {
            last = Math.Max(last, entry.Position ?? 0);
            if (entry is { By: not null, IsCopy: not true })
                own.Add(entry);
        }
        var page = own.AsEnumerable().Reverse().Take(PageSize).ToList();
        return new(id, own.Count > PageSize ? page[^1].Position!.Value : last, page);
    }

    /// <summary>Copies what the others have now. Callers share one run, and the runs do not overlap.</summary>
    public Task CopyAsync()
    {
        lock (_lock)
        {
            return _next ??= _running.ContinueWith(_ =>
            {
                lock (_lock)
                    (_running, _next) = (_next!, null);
                return CopyAllAsync();
            }, TaskScheduler.Default).Unwrap();
        }
    }

    private async Task CopyAllAsync()
    {
        try
        {
            for (var sources = Sources().ToList(); sources.Count > 0;)
            {
                var positions = ReadPositions();
                var pages = await Task.WhenAll(sources.Select(source => source(positions, CancellationToken.None))).ConfigureAwait(false);
                var advanced = pages.OfType<RequestPage>().Where(page => page.Position != positions.GetValueOrDefault(page.History, -1)).ToList();
                var copies = advanced.SelectMany(page => page.Entries).OrderBy(entry => entry.At)
                    .Select(entry => entry with { Position = null, IsCopy = true });
                if (advanced.Count == 0 || !await history.AppendAsync([.. copies]).ConfigureAwait(false))
                    return;
                advanced.ForEach(page => positions[page.History] = page.Position);
                Replace(PositionsFile, JsonSerializer.Serialize(positions, HistoryJson.Default.DictionaryStringInt64));
                sources = [.. sources.Where((_, index) => pages[index]?.Entries.Count == PageSize)];
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The history logs a failing disk itself, and the next run tries again.
        }
    }

    private Dictionary<string, long> ReadPositions()
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllText(PositionsFile), HistoryJson.Default.DictionaryStringInt64) ?? [];
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or JsonException)
        {
            return [];
        }
    }

    /// <summary>Positions start again when the folder is deleted, so the ID is kept there.</summary>
    private string ReadId()
    {
        var file = Path.Combine(directory, "id");
        lock (_lock)
        {
            if (!File.Exists(file))
                Replace(file, Guid.NewGuid().ToString("N"));
            return File.ReadAllText(file);
        }
    }

    private void Replace(string file, string text)
    {
        Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        File.WriteAllText($"{file}.new", text);
        File.Move($"{file}.new", file, overwrite: true);
    }
}
