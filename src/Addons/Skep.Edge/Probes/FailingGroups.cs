using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Http;
using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>Counts a service's requests by task and by kind, for those tasks and kinds that have failed lately.</summary>
internal sealed class FailingGroups
{
    /// <summary>Of the tasks, and of the kinds. Clients choose the paths.</summary>
    private const int MaxGroups = 16;

    private const int MaxWordLength = 20;

    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(2);

    private readonly Dictionary<(string By, string Value), (RequestCounts Counts, long FailedAt)> _groups = [];
    private readonly Lock _lock = new();
    private volatile bool _hasFailed;

    /// <param name="outcome">The counts of one request.</param>
    public void Add(HttpContext http, RequestCounts outcome)
    {
        if (!_hasFailed && outcome.Failed == 0)
            return;
        var (task, kind) = (http.Features.Get<IPAddress>()?.ToString(), KindOf(http.Request));
        lock (_lock)
        {
            _hasFailed = true;
            Add(RequestGroup.Kind, kind, outcome);
            if (task is not null)
                Add(RequestGroup.Task, task, outcome);
        }
    }

    public List<RequestGroup> Take()
    {
        lock (_lock)
        {
            var taken = _groups.Select(group => new RequestGroup(group.Key.By, group.Key.Value, group.Value.Counts)).ToList();
            foreach (var (key, (_, failedAt)) in _groups.ToList())
            {
                if (Stopwatch.GetElapsedTime(failedAt) < s_memory)
                    _groups[key] = (default, failedAt);
                else
                    _groups.Remove(key);
            }
            _hasFailed = _groups.Count > 0;
            return taken;
        }
    }

    /// <summary>Viewers see it, so it keeps only short lowercase words of the path, and no ID or token.</summary>
    private static string KindOf(HttpRequest request)
    {
        static string Word(string part) =>
            part.Length <= MaxWordLength && part.All(letter => char.IsAsciiLetterLower(letter) || letter is '-' or '_' or '.')
                || part is ['v', >= '0' and <= '9'] ? part : "*";
        var method = request.Method is "GET" or "HEAD" or "POST" or "PUT" or "PATCH" or "DELETE" ? request.Method : "*";
        return $"{method}:/{string.Join('/', (request.Path.Value ?? "").Split('/', 4).Skip(1).Take(2).Select(Word))}";
    }

    private void Add(string by, string value, RequestCounts outcome)
    {
        if (_groups.TryGetValue((by, value), out var known)
            || (outcome.Failed > 0 && _groups.Keys.Count(key => key.By == by) < MaxGroups))
            _groups[(by, value)] =
                (RequestCounts.Sum([known.Counts, outcome]), outcome.Failed > 0 ? Stopwatch.GetTimestamp() : known.FailedAt);
    }
}
