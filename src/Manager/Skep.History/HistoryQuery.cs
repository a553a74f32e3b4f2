using System.Globalization;
using Skep.View;

namespace Skep.History;

/// <summary>Which entries of the history are wanted. Of those that pass, the newest.</summary>
public sealed record HistoryQuery
{
    /// <summary>No answer has more entries than this.</summary>
    public const int MostEntries = 10_000;

    /// <summary>The kind of all that people asked for, whatever it was about.</summary>
    public const string Requests = "request";

    /// <summary>What <see cref="Kind"/> may be.</summary>
    public static readonly IReadOnlyList<string> Kinds =
    [
        Requests, "service", "task", "node", "manager", "network", "secret", "config", "namespace", "user", "image", "swarm",
        "repository", "project",
    ];

    /// <summary>Words that must all stand in the entry's sentence; a word with a "-" in front must not. Empty for every entry.</summary>
    public string Filter { get; init; } = "";

    /// <summary>The name of the service that it concerns; empty for all.</summary>
    public string Service { get; init; } = "";

    /// <summary>The project whose services, networks, secrets and configs it concerns; empty for all.</summary>
    public string Project { get; init; } = "";

    /// <summary>The name of the node where it happened, or that it is about; empty for all.</summary>
    public string Node { get; init; } = "";

    /// <summary>Who asked for it; empty for all, also for what nobody asked for.</summary>
    public string By { get; init; } = "";

    /// <summary>One of <see cref="Kinds"/>; empty for all.</summary>
    public string Kind { get; init; } = "";

    public DateTimeOffset Since { get; init; } = DateTimeOffset.MinValue;

    public DateTimeOffset Until { get; init; } = DateTimeOffset.MaxValue;

    /// <summary>Only what was written before the entry with this <see cref="HistoryEntry.Position"/>; 0 for all. So long lists are read in parts.</summary>
    public long Before { get; init; }

    /// <summary>Only what was written after the entry with this position.</summary>
    public long After { get; init; }

    public int Limit { get; init; } = 1000;

    /// <returns>The entries that are wanted, oldest first. A request stands before what it caused, though it ended later.</returns>
    public IReadOnlyList<HistoryEntry> Choose(IEnumerable<HistoryEntry> newestFirst)
    {
        var filter = new RowFilter(Filter);
        return [.. newestFirst.Where(entry => Passes(entry) && (filter.IsEmpty || filter.Passes(entry.Describe()))).Take(Math.Min(Limit, MostEntries)).Reverse().OrderBy(entry => entry.At)];
    }

    /// <summary>Where a manager answers it.</summary>
    public string ToPath()
    {
        (string Name, string Value)[] parts =
        [
            ("filter", Filter), ("service", Service), ("project", Project), ("node", Node), ("by", By), ("kind", Kind),
            ("since", Since == DateTimeOffset.MinValue ? "" : Number(Since.ToUnixTimeSeconds())), ("until", Until == DateTimeOffset.MaxValue ? "" : Number(Until.ToUnixTimeSeconds())),
            ("before", Before == 0 ? "" : Number(Before)), ("after", After == 0 ? "" : Number(After)),
        ];
        return $"/skep/history?limit={Number(Limit)}{string.Concat(parts.Where(part => part.Value.Length > 0).Select(part => $"&{part.Name}={Uri.EscapeDataString(part.Value)}"))}";

        static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>For an admin, the project wiki@team has the service wiki_web@team.</summary>
    public bool IsOfProject(HistoryEntry entry)
    {
        var (name, at) = (entry.Service ?? entry.Name, Project.Contains('@') ? Project.IndexOf('@') : Project.Length);
        return Project.Length == 0 || (entry.Kind == "project" && name == Project)
            || (name.StartsWith($"{Project[..at]}_", StringComparison.Ordinal) && name.EndsWith(Project[at..], StringComparison.Ordinal));
    }

    private bool Passes(HistoryEntry entry) => entry.At >= Since && entry.At <= Until
        && (Before == 0 || entry.Position < Before)
        && (After == 0 || entry.Position > After)
        && (Service.Length == 0 || entry.Service == Service)
        && IsOfProject(entry)
        && (Node.Length == 0 || entry.Node == Node || entry.To == Node || (entry.Kind is "node" or "manager" && entry.Name == Node))
        && (By.Length == 0 || string.Equals(entry.By, By, StringComparison.OrdinalIgnoreCase))
        && (Kind.Length == 0 || (Kind == Requests ? entry.By is not null : entry.Kind == Kind || (Kind == "service" && entry.Kind == HistoryEntry.UpdateOf)));
}
