namespace Skep.Routes;

/// <summary>The routes whose tasks accept no connections from an edge. The controller keeps them in the labels of a config.</summary>
/// <param name="Version">All services up to this version index have been probed.</param>
public sealed record RouteProbes(ulong Version, IReadOnlyList<ProbeFailure> Failures)
{
    private const string VersionLabel = "skep.edge.probed";
    private const string FailurePrefix = "skep.edge.unreachable.";

    /// <returns>Null for any other config.</returns>
    public static RouteProbes? Read(IReadOnlyDictionary<string, string>? labels)
    {
        if (labels is null || !ulong.TryParse(labels.GetValueOrDefault(VersionLabel), CultureInfo.InvariantCulture, out var version))
            return null;
        var failures = new List<ProbeFailure>();
        foreach (var (name, value) in labels.Where(label => label.Key.StartsWith(FailurePrefix, StringComparison.Ordinal)))
        {
            if (name[FailurePrefix.Length..].Split(':') is [var service, var port] && value.Split(' ') is [var cause, var since]
                && int.TryParse(port, CultureInfo.InvariantCulture, out var number)
                && DateTimeOffset.TryParse(since, CultureInfo.InvariantCulture, out var time))
                failures.Add(new(service, number, cause, time));
        }
        return new(version, failures);
    }

    public Dictionary<string, string> ToLabels() => new(Failures.Select(failure => KeyValuePair.Create(
        $"{FailurePrefix}{failure.Service}:{failure.Port}", $"{failure.Cause} {TimeLabel.Write(failure.Since)}")))
    {
        [VersionLabel] = Version.ToString(CultureInfo.InvariantCulture),
    };
}

/// <param name="Cause">Such as connection_refused.</param>
public sealed record ProbeFailure(string Service, int Port, string Cause, DateTimeOffset Since)
{
    public const string NoTasks = "no_tasks";

    public string Text => Cause == NoTasks ? "no task is ready" : $"{Cause.Replace('_', ' ')} on port {Port}";
}
