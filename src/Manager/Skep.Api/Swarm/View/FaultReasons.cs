using Skep.View;
using Skep.View.Health;

namespace Skep.Api.Swarm.View;

/// <summary>The sentences of skep why, for reports that go out of the cluster.</summary>
public static class FaultReasons
{
    /// <summary>More would make a message that nobody reads.</summary>
    private const int MaxServices = 3;

    /// <summary>How long a report waits for what tasks said.</summary>
    private static readonly TimeSpan Listening = TimeSpan.FromSeconds(3);

    /// <param name="names">Services (web) and tasks (web.2).</param>
    /// <param name="status">Of this manager, which leads.</param>
    public static async Task<IReadOnlyList<string>> OfAsync(StateStore store, LastWords words, IReadOnlyList<string> names, DateTimeOffset now, CancellationToken cancellation,
        SwarmStatus? status = null)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(words);
        var picture = new StatePicture(store.Read(state => state.Clone()), status ?? SwarmStatus.Inactive, now);
        var ids = names.Select(name => name.Split('.')[0]).Distinct().Take(MaxServices).Select(name => picture.Services.FirstOrDefault(service => service.Name == name)?.Id).OfType<string>();
        // The first sentence only counts tasks, which the report does too.
        var problems = await words.AddToAsync(
            [.. ids.SelectMany(id => picture.Why(id).Skip(1)).Select(problem => problem.WhileItLasted()).Where(problem =>
            problem is { IsAboutData: false, Severity: not Severity.Good })], Listening, cancellation).ConfigureAwait(false);
        return [.. problems.SelectMany(problem => (string[])[problem.TextAt(now), .. problem.LastWords
            ?? [], .. !problem.Remedy.IsEmpty ? [$"→ {problem.Remedy}"] : Array.Empty<string>()])];
    }
}
