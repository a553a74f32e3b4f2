using Skep.View;

namespace Skep.Hosts.Faults;

/// <summary>The settings and programs of a host that were changed last, and together. They are a clue, and prove nothing.</summary>
/// <param name="Paths">The newest first.</param>
public sealed record ChangedFiles(TimeSpan Age, IReadOnlyList<string> Paths)
{
    private const int MaxShown = 4;
    private const int TogetherSeconds = 20;

    /// <returns>Null if nothing was changed.</returns>
    internal static ChangedFiles? Parse(HostOutput output)
    {
        var files = output.List("changes").Select(line => line.Split(' ', 2))
            .Select(parts => (Age: HostOutput.Number(parts[0]), Path: parts[^1]))
            .Where(file => file.Age is >= 0 and < int.MaxValue).ToList();
        return files is [var (newest, _), ..]
            ? new(TimeSpan.FromSeconds(newest), [.. files.Where(file => file.Age - newest <= TogetherSeconds).Select(file => file.Path)])
            : null;
    }

    internal string Describe(string host) => $"Changed on {host} {ServiceProblems.Ago(Age)} ago: "
        + $"{string.Join(", ", Paths.Take(MaxShown))}{(Paths.Count > MaxShown ? " and more" : "")}.";
}
